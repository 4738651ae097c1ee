/**
 * The checkpoints that a validator signs after L1's head.
 *
 * Anyone may ask for a signature, and anyone may register a certificate. If the caller chose parent
 * and number, a stranger could register a checkpoint that no update reaches, or ask for signatures
 * without end. So the head decides: each number has one parent, and the numbers are few.
 *
 * With an interval of 2 and updates of 6 batches, the head 10 is the parent of 12, 14 and 16, and
 * 16 is that of 18, 20 and 22. To catch up to 20, a poster registers 16 and 20. Other numbers
 * are offered only for blocks that are overdue (`Pause.ts`).
 */
import { Array, Schema } from "effect"
import { ChainTotal } from "../Amount.ts"
import { Checkpoint, nextCheckpoint } from "../Checkpoint.ts"
import { CheckpointId, HexBytes } from "../Hash.ts"
import { ValidatorKey } from "../QuorumCertificate.ts"
import type { Batch } from "./Batch.ts"
import { Height } from "./SourceChain.ts"
import { TermChanges } from "./Terms.ts"

/** The most checkpoints in a row, and the most intervals that one of them covers. */
const most = { steps: 8, intervals: 32 }

export const mostTaken = 1_024

/** An early end of a batch: its number, and the height of its last block. */
export const Cut = Schema.Struct({ number: Schema.Int, height: Height })
export type Cut = typeof Cut.Type

/** A validator's answer to the poster: the checkpoints that it would sign after L1's head, and its state. */
export const Offer = Schema.Struct({
  publicKey: ValidatorKey,
  /** L1's newest checkpoint, as the validator sees it. */
  head: CheckpointId,
  checkpoints: Schema.Array(Checkpoint).check(Schema.isMaxLength(most.steps * most.intervals + 3)),
  /** The number of its newest batch. */
  newest: Schema.optionalKey(Schema.Int),
  /** The height of its node's newest final block. */
  finalHeight: Schema.optionalKey(Height),
  /** Its node's final block and newest block, if the newest one has grown while the final one stood. */
  unfinal: Schema.optionalKey(Schema.Struct({ final: Height, head: Height })),
  /** Set if final blocks have waited too long for a multiple of the interval. */
  isOverdue: Schema.optionalKey(Schema.Boolean),
  /** A cut after the head that it has signed, and has not abandoned. */
  signedCut: Schema.optionalKey(Cut),
  /** The numbers after the head for which it has signed a batch that its chain has dropped (`Detour.ts`). */
  taken: Schema.optionalKey(Schema.Array(Schema.Int).check(Schema.isMaxLength(mostTaken))),
  /** The numbers after the head for which it has signed a batch that it no longer has, or that its node contradicts. */
  withdrawn: Schema.optionalKey(Schema.Array(Schema.Int).check(Schema.isMaxLength(mostTaken))),
  /** If its ledger has restarted: the total of prover fees before the newest restart, in wei. */
  inheritedFees: Schema.optionalKey(ChainTotal),
  /** The changes of terms that it runs with, if there are any. */
  terms: Schema.optionalKey(TermChanges),
  /** Its signature of `terms` (LK-6). Versions up to 0.11.0 give none. */
  termsSignature: Schema.optionalKey(HexBytes),
  /** Why the validator signs no further batches. */
  trouble: Schema.optionalKey(Schema.String)
})
export type Offer = typeof Offer.Type

export const Signed = Schema.Struct({
  checkpoint: Checkpoint,
  signature: HexBytes,
  /** The validators' epoch that the signature holds in. */
  epoch: Schema.BigIntFromString
})
export type Signed = typeof Signed.Type

export interface Pace {
  readonly checkpointInterval: number
  /** The most batches in an update. */
  readonly maxBlocks: number
}

/**
 * How far a checkpoint may be from its parent: as many intervals as fit into `settling.maxBlocks` and the registry's
 * limit, but at least one and at most 32. An update that cannot end at a checkpoint must also prove the headers up to
 * the next one (ST-2), and the settlement fund does not refund that gas.
 */
const spanOf = ({ checkpointInterval: interval, maxBlocks }: Pace): number => {
  const registryLimit = 2_048
  return interval * Math.max(1, Math.min(Math.floor(Math.min(maxBlocks, registryLimit) / interval), most.intervals))
}

/**
 * The numbers of the batches that may get a checkpoint after the head's.
 *
 * @param overdue batches that need not wait for a multiple
 */
export const offeredNumbers = (
  pace: Pace,
  head: number,
  overdue: ReadonlyArray<number> = []
): ReadonlyArray<number> => {
  const { checkpointInterval: interval } = pace
  const length = most.steps * spanOf(pace) / interval
  const multiples = Array.makeBy(length, (i) => interval * (Math.floor(head / interval) + 1 + i))
  const others = overdue.filter((number) => head < number && number < multiples.at(-1)!)
  return [...new Set([...multiples, ...others])].sort((one, other) => one - other)
}

/**
 * Builds the checkpoints that a validator offers after L1's head.
 *
 * @param batches those of {@link offeredNumbers}, as far as they exist
 */
export const offeredCheckpoints = (
  pace: Pace,
  head: Checkpoint,
  batches: ReadonlyArray<Batch>
): ReadonlyArray<Checkpoint> => {
  const offered: Array<Checkpoint> = []
  let parent = head
  for (const { header, totals } of batches) {
    if (header.number - parent.number > spanOf(pace)) parent = offered.at(-1)!
    offered.push(nextCheckpoint(parent.id, header, totals))
  }
  return offered
}
