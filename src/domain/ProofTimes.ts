/**
 * How long a proof system says that its proofs usually take, and what follows from that.
 *
 * A node measures its own proofs. But a zkVM's first one takes half an hour, and until it has ended,
 * the defaults would take each peer for a liar and each wait for a stall.
 */
import { Duration } from "effect"
import type { ProtocolParameters } from "./contracts/ProtocolParameters.ts"

/** Milliseconds by the kind of job. `submission` is the proof for L1. */
export type ProofTimes = Readonly<Partial<Record<"block" | "merge" | "submission", number>>>

/** A key folder may state a rate in the place of a block's time, because it does not know the rollup's `blockGas`. */
export const withBlockTime = (times: ProofTimes, gasPerSecond: number, blockGas: bigint): ProofTimes => {
  return { ...times, block: Math.max(times.block ?? 0, Math.ceil(1_000 * Number(blockGas) / gasPerSecond)) }
}

/** A single block may exceed a full batch. Its time limits are then longer by this factor. */
export const limitFactor = (proverGas: number, blockGas: number): number => Math.max(proverGas / blockGas, 1)

/** A request's deadline is this part of its time limit, so that a command can fail one request before all are lost. */
export const deadlineShare = 0.9

/** A default time limit doubles with each attempt that it has ended, but at most so often. */
export const mostDoublings = 3

/** The first attempt whose time limit bears a proof. Infinite if none does. */
export const attemptsFor = (time: number, firstLimit: number): number => {
  const doublings = Math.max(Math.ceil(Math.log2(time / firstLimit)), 0)
  return doublings > mostDoublings ? Infinity : 1 + doublings
}

/** How long a peer may take for a block or a merge before its claim can be overdue. */
export const claimTime = ({ block = 0, merge = 0 }: ProofTimes = {}): number => Math.max(block, merge)

/**
 * How long an update takes to become complete after its first block: one more block, and each level
 * of merges. A node that lost patience sooner would prove every block for L1 alone.
 */
export const completionTime = (blocksPerUpdate: number, { block = 0, merge = 0 }: ProofTimes = {}): number =>
  block + merge * Math.ceil(Math.log2(blocksPerUpdate))

/** Undefined if a prover that starts the proof for L1 with its turn can finish it in that turn. */
export const turnWarning = (
  { submission = 0 }: ProofTimes,
  { turnLength }: Pick<ProtocolParameters, "turnLength">
): { readonly problem: string; readonly cure: string } | undefined => {
  if (submission < 1_000 * turnLength) return undefined
  const [proof, turn] = [Duration.millis(submission), Duration.seconds(turnLength)].map(Duration.format)
  return {
    problem: `the final proof takes ${proof}, and a turn lasts ${turn}. ` +
      "A prover that starts with its turn finishes too late for the bounty",
    cure:
      "Raise `parameters.turnLength` in rollup.json. If provers are faster, lower `durations.encode` in the key folder's manifest"
  }
}
