/**
 * Decides whether and where a ledger restarts.
 *
 * A restart is the last resort, so it needs only L1 and a sound node. A thief who made the batches before it may never
 * publish their headers. The restart's batch therefore takes no more from its parent than L1 has: an {@link Anchor}.
 */
import { max } from "effect/BigInt"
import { noTotals, type ProverTotals } from "../Checkpoint.ts"
import type { Anchor, Batch } from "./Batch.ts"
import type { Restart } from "./SourceChain.ts"
import type { SyncStatus } from "./SyncStatus.ts"

export interface RestartFacts {
  /** The operator's `--restart-at`. */
  readonly flag: Restart | undefined
  readonly syncStatus: SyncStatus
  /** The number of the newest stored batch that L1 has checkpointed or settled. */
  readonly fixed: number
  /** The first number that L1 has neither checkpointed nor settled. */
  readonly next: number
  /** The stored batch with the flag's number. */
  readonly stored: Batch | undefined
  /** The batch before that number as the store has it, and as L1 has it. */
  readonly storedParent: Batch | undefined
  readonly parentOnL1: Anchor | undefined
}

export type RestartPlan =
  /** There is no restart, or L1 has fixed it, or the ledger has not reached it. */
  | { readonly _tag: "None" }
  | { readonly _tag: "Due"; readonly anchor: Anchor; readonly height: number }
  /** The restart's batch is stored, and L1 has not fixed it. */
  | { readonly _tag: "Made"; readonly anchor: Anchor; readonly height: number }
  /** The stored restart is no longer wanted, or L1 no longer has its parent. */
  | { readonly _tag: "Withdrawn"; readonly batch: number }

/** Returns the batch that a restart follows: L1's, or the validator's own if the restart is beyond L1's next batch. */
const anchorFor = ({ batch }: Restart, { parentOnL1, syncStatus, storedParent }: RestartFacts): Anchor | undefined => {
  if (parentOnL1 !== undefined) return parentOnL1
  if (storedParent === undefined || (syncStatus.contradicted ?? Infinity) < batch) return undefined
  return { number: batch - 1, hash: storedParent.header.hash, totals: storedParent.totals }
}

/** Returns the number, hash and totals of a batch's parent, computed from the batch itself. */
const anchorBelow = ({ header, totals }: Batch): Anchor => ({
  number: header.number - 1,
  hash: header.parentHash,
  totals: { fees: totals.fees - header.proverFees, gas: totals.gas - header.proverGasUsed }
})

/** Whether a stored restart batch stays, given the operator's flag and L1's checkpoints. Otherwise it is withdrawn. */
const stands = ({ from, header }: Batch, anchor: Anchor | undefined, facts: RestartFacts): boolean => {
  const { flag, next, syncStatus: { contradicted = Infinity } } = facts
  const mayBeOnL1 = header.number < next
  if (flag?.batch !== header.number || flag.height !== from) return mayBeOnL1 && contradicted === Infinity
  return anchor === undefined ? mayBeOnL1 && contradicted >= header.number : anchor.hash === header.parentHash
}

/** Whether the flag's restart batch must still be made: none is stored, or another one that L1 has not adopted. */
const isDue = (flag: Restart, { next, syncStatus, stored }: RestartFacts): boolean => {
  if (stored === undefined) return true
  // A validator that has been away may not know yet that L1 has gone on with the stored batch.
  return stored.from !== flag.height && (flag.batch >= next || syncStatus.contradicted !== undefined)
}

/** Decides from `--restart-at`, the store and L1 whether a ledger restart is due, made, withdrawn or absent. */
export const planRestart = (facts: RestartFacts): RestartPlan => {
  const { fixed, flag, syncStatus: { restarted } } = facts
  const anchor = flag !== undefined && flag.batch > fixed ? anchorFor(flag, facts) : undefined
  const made = restarted !== undefined && restarted.header.number > fixed ? restarted : undefined
  if (made !== undefined && !stands(made, anchor, facts)) return { _tag: "Withdrawn", batch: made.header.number }
  if (flag && anchor && isDue(flag, facts)) return { _tag: "Due", anchor, height: flag.height }
  return made?.from === undefined ? { _tag: "None" } : { _tag: "Made", anchor: anchorBelow(made), height: made.from }
}

/** Why the flag does not do what its operator expects. */
export const whyIgnored = (facts: RestartFacts, plan: RestartPlan): string | undefined => {
  const { fixed, flag, next, syncStatus: { contradicted, oldest }, stored } = facts
  if (flag === undefined) return undefined
  if (flag.batch > next) return "the ledger keeps the batches in between, even if the chain has dropped them"
  if (plan._tag === "Due" || plan._tag === "Withdrawn") return undefined
  if (stored?.from === flag.height) {
    const isRefuted = flag.batch > fixed && contradicted !== undefined
    return isRefuted ? `the restart gives another batch ${contradicted} than L1's checkpoint` : undefined
  }
  if (stored !== undefined) return `L1 has gone on with another batch ${flag.batch}`
  if (flag.batch < oldest) return `this validator's ledger begins later, at batch ${oldest}`
  return `L1 shows no checkpoint of batch ${flag.batch - 1}`
}

/** The largest total that a restart takes over. The contracts count gas in 120 bits, and further batches need room. */
const largestTotal = 1n << 119n

/**
 * Returns the totals from which a restart goes on: those of L1's checkpoint, but at least `claimed`. A stated total
 * from `largestTotal` on counts as 0. L1 has not checked the stated totals, so they may be too low or too high for the
 * contracts, whose claims never go back (RW-8).
 *
 * @param claimed what L1 counts as claimed, unless it has settled beyond the restart
 */
export const totalsAtRestart = (stated: ProverTotals, claimed: ProverTotals = noTotals): ProverTotals => {
  const usable = (total: bigint): bigint => total < largestTotal ? total : 0n
  return { fees: max(usable(stated.fees), claimed.fees), gas: max(usable(stated.gas), claimed.gas) }
}
