/**
 * The work of a merge and of the final proof, as multiples of a block's proof.
 */
import { assumedSpeed, type ProofSpeed, provingTime } from "../../domain/source/Sizing.ts"

export interface Work {
  readonly blocks: number
  readonly isAssumed: boolean
}

export interface WorkFacts {
  /** The proving-key folder's measured or stated speed. */
  readonly stated: Partial<ProofSpeed>
  /**
   * A typical block's prover gas, and the milliseconds that one worker needs for it. 0 for a service of unknown speed.
   */
  readonly gas: number
  readonly workerTime: number
  readonly hasBatches: boolean
  readonly mergeWork: boolean
}

/** Returns the work of a merge or a final proof, in block proofs. */
export const workOf = (kind: "mergeTime" | "encodeTime", facts: WorkFacts): Work => {
  const { gas, hasBatches, mergeWork, stated, workerTime } = facts
  if (kind === "mergeTime" && !mergeWork) return { blocks: 0, isAssumed: false }
  const ownTime = workerTime || provingTime({ ...assumedSpeed, ...stated }, gas)
  const time = stated[kind]
  // These times may be another machine's, so their ratio counts if both are known.
  const { fixedTime = 0, gasPerSecond = Infinity } = stated
  const statedBlockTime = fixedTime + 1_000 * gas / gasPerSecond
  if (time !== undefined && (statedBlockTime || workerTime)) {
    return { blocks: time / (statedBlockTime || workerTime), isAssumed: false }
  }
  // A sequencer's circuits are all of a similar size. An L2's batches get the times that `configure` assumes.
  if (!hasBatches) return { blocks: Number(mergeWork), isAssumed: true }
  const blocks = (time ?? assumedSpeed[kind]) / ownTime
  // A service charges a fixed part for a tiny batch, so its price says nothing about longer work.
  return { blocks: workerTime > 0 ? blocks : Math.min(blocks, 1), isAssumed: true }
}
