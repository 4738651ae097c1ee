/**
 * Which state update to make of what is proven and what is checkpointed (ST-1, ST-2). Pure: the settler acts on it.
 */
import { Result, Schema } from "effect"
import { BlockNumber } from "../Amount.ts"
import type { BlockRef } from "../Block.ts"
import type { Checkpoint } from "../Checkpoint.ts"
import type { BlockHash } from "../Hash.ts"
import type { Proof } from "../Proof.ts"
import type { Unit } from "../BatchWords.ts"

/**
 * How large updates should be. Every update has a fixed cost on L1, so that small ones waste gas and large ones wait.
 */
export interface UpdatePolicy {
  /**
   * An update covers a multiple of this many blocks, so that its gas per block is known beforehand. Merged proofs may
   * also end elsewhere.
   */
  readonly blocksPerUpdate: number
  /** Blocks of one update at most. */
  readonly maxBlocks: number
  /**
   * The most blocks from an update's last block to its checkpoint, by what its proof can show (ST-2). Undefined: any
   * number.
   */
  readonly maxHeaders?: number | undefined
}

/** Why there is no update to make. */
export const NoUpdate = Schema.TaggedUnion({
  /** No live checkpoint lies beyond the tip. */
  NoCheckpoint: { tip: BlockNumber },
  /** No proof begins at the tip. */
  NoProof: { tip: BlockNumber },
  /** The heaviest tree does not begin at L1's tip: the planner hears of the tip a moment later. */
  TipUnseen: {},
  /** The first piece ends beyond the newest checkpoint. */
  NotCheckpointed: { block: BlockNumber },
  /** The first piece alone has more blocks than an update may have. */
  PieceTooLarge: { most: Schema.Int },
  /** The checkpoint after this block is too far away for a proof that it continues the block. */
  CheckpointTooFar: { block: BlockNumber, checkpoint: BlockNumber, most: Schema.Int },
  /** Fewer blocks than the operator wants in an update. */
  TooFewBlocks: { ready: Schema.Int, wanted: Schema.Int },
  /** The provers still merge the proofs up to this block. */
  NotMerged: { block: BlockNumber }
})
export type NoUpdate = typeof NoUpdate.Type

/** Says in a phrase why there is no update to make (ND-5). */
export const explainNoUpdate = (reason: NoUpdate, unit: Unit): string => {
  switch (reason._tag) {
    case "NoCheckpoint":
      return `no checkpoint beyond ${unit.one} ${reason.tip}`
    case "NoProof":
      return `no proof continues ${unit.one} ${reason.tip}`
    case "TipUnseen":
      return "the planner has not seen the newest update yet"
    case "NotCheckpointed":
      return `no checkpoint continues ${unit.one} ${reason.block}`
    case "PieceTooLarge":
      return `the first proof covers more than ${reason.most} ${unit.many}`
    case "CheckpointTooFar":
      return `the checkpoint after ${unit.one} ${reason.block} is that of ${unit.one} ${reason.checkpoint}, and a proof reaches at most ${reason.most} ${unit.many} ahead: the rollup has to register checkpoints more often`
    case "TooFewBlocks":
      return `${reason.ready} of ${reason.wanted} ${unit.many} for an update`
    case "NotMerged":
      return `the proofs up to ${unit.one} ${reason.block} are being merged`
  }
}

export interface UpdatePlan {
  /** The pieces of the heaviest tree that the update is made of, from the tip to `end`. */
  readonly pieces: ReadonlyArray<Proof>
  readonly end: BlockRef
  /** Every checkpoint beyond the tip up to the one that continues `end`, oldest first. */
  readonly checkpoints: ReadonlyArray<Checkpoint>
  readonly continuedBy: Checkpoint
  /** Whether `end` is the checkpoint's own block; else the update carries an ancestry proof (ST-2). */
  readonly endIsCheckpoint: boolean
}

/** The hash of the tip that a plan continues. */
export const startBlockHash = ({ pieces }: UpdatePlan): BlockHash => pieces[0]!.statement.from.hash

/**
 * The largest update that the policy allows.
 *
 * @param tip the last settled block as L1 has it
 * @param checkpoints registered checkpoints beyond the tip, oldest first
 * @param heaviest the heaviest tree's pieces, from the tip on
 * @param overdue whether the oldest provable block has waited so long that any size will do
 * @param completeTo the last block up to which the provers have nothing left to merge. Merging the rest here would take
 *   as long, and twice the work.
 * @param countedFrom the block from which multiples of `blocksPerUpdate` are counted
 */
export const planUpdate = (
  tip: BlockRef,
  checkpoints: ReadonlyArray<Checkpoint>,
  heaviest: ReadonlyArray<Proof>,
  policy: UpdatePolicy,
  overdue: boolean,
  completeTo = Number.POSITIVE_INFINITY,
  countedFrom: number = tip.number
): Result.Result<UpdatePlan, NoUpdate> => {
  const count = (end: BlockRef) => end.number - tip.number
  const head = checkpoints[checkpoints.length - 1]
  if (head === undefined) return Result.fail({ _tag: "NoCheckpoint", tip: tip.number })
  if (heaviest.length === 0) return Result.fail({ _tag: "NoProof", tip: tip.number })
  if (heaviest[0]!.statement.from.hash !== tip.hash) return Result.fail({ _tag: "TipUnseen" })

  const continued = heaviest.filter(({ statement }) => statement.to.number <= head.number)
  if (continued.length === 0) return Result.fail({ _tag: "NotCheckpointed", block: heaviest[0]!.statement.to.number })
  const fitting = continued.filter(({ statement }) => count(statement.to) <= policy.maxBlocks)
  if (fitting.length === 0) return Result.fail({ _tag: "PieceTooLarge", most: policy.maxBlocks })
  /** The index of the checkpoint that continues a block. */
  const indexAfter = (end: BlockRef) => checkpoints.findIndex(({ number }) => number >= end.number)
  const { maxHeaders = Number.POSITIVE_INFINITY } = policy
  const near = fitting.filter(({ statement: { to } }) => checkpoints[indexAfter(to)]!.number - to.number <= maxHeaders)
  if (near.length === 0) {
    const { to } = fitting.at(-1)!.statement
    return Result.fail({
      _tag: "CheckpointTooFar",
      block: to.number,
      checkpoint: checkpoints[indexAfter(to)]!.number,
      most: maxHeaders
    })
  }
  const even = near.filter(({ statement }) => (statement.to.number - countedFrom) % policy.blocksPerUpdate === 0)
  const isComplete = (piece: Proof | undefined) => piece !== undefined && piece.statement.to.number <= completeTo
  // Merged proofs may end at no multiple: a rival's update can end anywhere, and the largest range of merges is a power
  // of two.
  const isLargeEnough = ({ statement }: Proof) =>
    count(statement.to) >= policy.blocksPerUpdate || isComplete(continued[fitting.length])
  const last = even.findLast(isComplete) ?? near.findLast((piece) => isComplete(piece) && isLargeEnough(piece)) ??
    // If an overdue update needs merges, the smallest one needs the fewest.
    (overdue ? even[0] ?? near[near.length - 1] : undefined)
  if (last === undefined) {
    if (even[0] !== undefined) return Result.fail({ _tag: "NotMerged", block: even[0].statement.to.number })
    return Result.fail({
      _tag: "TooFewBlocks",
      ready: count(near[near.length - 1]!.statement.to),
      wanted: policy.blocksPerUpdate
    })
  }

  const end = last.statement.to
  const continues = indexAfter(end)
  const continuedBy = checkpoints[continues]!
  return Result.succeed({
    pieces: fitting.slice(0, fitting.indexOf(last) + 1),
    end,
    checkpoints: checkpoints.slice(0, continues + 1),
    continuedBy,
    endIsCheckpoint: continuedBy.blockHash === end.hash
  })
}
