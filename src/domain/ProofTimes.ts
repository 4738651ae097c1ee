/**
 * How long a proof system says that its proofs usually take, and what follows from that.
 *
 * A node measures its own proofs. But a zkVM's first one takes half an hour, and until it has ended,
 * the defaults would take each peer for a liar and each wait for a stall.
 */
import { Duration } from "effect"
import type { ProtocolParameters } from "./contracts/ProtocolParameters.ts"

/** Milliseconds by the kind of job. `submission` is the final proof. */
export type ProofTimes = Readonly<Partial<Record<"block" | "merge" | "submission", number>>>

/**
 * Raises the block proof's time to that of a full block at a rate. A proving-key folder may state a rate, because it
 * does not know the rollup's `blockGas`.
 */
export const withBlockTime = (times: ProofTimes, gasPerSecond: number, blockGas: bigint): ProofTimes => {
  return { ...times, block: Math.max(times.block ?? 0, Math.ceil(1_000 * Number(blockGas) / gasPerSecond)) }
}

/** Returns the factor by which a block's timeouts grow if it has more gas than a full batch. */
export const limitFactor = (proverGas: number, blockGas: number): number => Math.max(proverGas / blockGas, 1)

/**
 * The share of a timeout that a request gets as its deadline, so that a command can fail one request before all are
 * lost.
 */
export const deadlineShare = 0.9

/** How often a default timeout doubles at most. It doubles with each attempt that it has ended. */
export const maxDoublings = 3

/** Returns the number of the first attempt whose timeout is long enough for a proof. Infinite if none is. */
export const attemptsFor = (time: number, firstLimit: number): number => {
  const doublings = Math.max(Math.ceil(Math.log2(time / firstLimit)), 0)
  return doublings > maxDoublings ? Infinity : 1 + doublings
}

/** How long a peer may take for a block or a merge before its claim can be overdue. */
export const claimTime = ({ block = 0, merge = 0 }: ProofTimes = {}): number => Math.max(block, merge)

/**
 * How long an update takes to become complete after its first block: one more block, and each level
 * of merges. A node that lost patience sooner would prove every block for L1 alone.
 */
export const completionTime = (blocksPerUpdate: number, { block = 0, merge = 0 }: ProofTimes = {}): number =>
  block + merge * Math.ceil(Math.log2(blocksPerUpdate))

/** Warns if a prover that starts the final proof with its turn cannot finish it in that turn. */
export const turnWarning = (
  { submission = 0 }: ProofTimes,
  { turnLength }: Pick<ProtocolParameters, "turnLength">
): { readonly problem: string; readonly cure: string } | undefined => {
  if (submission < 1_000 * turnLength) return undefined
  const [proof, turn] = [Duration.millis(submission), Duration.seconds(turnLength)].map(Duration.format)
  return {
    problem: `the final proof takes ${proof}, and a turn lasts ${turn}. ` +
      "A prover that starts with its turn finishes too late for the bounty",
    cure: "Raise `parameters.turnLength` in rollup.json. If provers are faster, measure them with `lignum check prover`"
  }
}
