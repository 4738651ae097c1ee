/**
 * The decisions about a redundancy turn (RW-4): whether a second proof of an update's blocks earns anything, and of
 * what it can be made. Pure; `prover/roles/settler/RedundancyTurns.ts` acts on it.
 *
 * Known limit: a busy fleet makes fewer redundant proofs. A node begins one only on a worker for which no new block or
 * merge waits.
 */
import { Option, Result, Schema } from "effect"
import { BlockNumber } from "../Amount.ts"
import { explainObstacle, Obstacle } from "../outbox/Obstacle.ts"
import type { Proof } from "../Proof.ts"
import { redundantEarnings, type Transition, transitionClaim } from "../contracts/Transition.ts"
import { blockUnit, runText, type Unit } from "../BatchWords.ts"

/** The blocks of the turn, both included. */
export const TurnBlocks = Schema.Struct({ first: BlockNumber, last: BlockNumber })
export type TurnBlocks = typeof TurnBlocks.Type
const { fields } = TurnBlocks

/** A state in which the turn is over for this node. */
const Over = Schema.TaggedUnion({
  /** The window has closed. */
  WindowClosed: fields,
  /**
   * L1 takes no redundant proof of these blocks: it has one, or the update was of other blocks than this ledger has.
   */
  NotClaimable: fields,
  /** Every block that pays was proven by this node already. */
  AllOwn: fields,
  /** The rollup takes only a proof of another system than the update's, and this node has no other. */
  OtherSystemNeeded: { ...fields, system: Schema.String }
})

/** What becomes of this node's redundancy turn (ND-5). */
export const TurnActivity = Schema.Union([
  Over,
  Obstacle,
  Schema.TaggedUnion({
    Gathering: fields,
    /** Neither this node nor the winner has a proof of a block here. */
    ProofMissing: { ...fields, block: BlockNumber },
    /** The proofs at hand are those that were paid for. Copies earn nothing. */
    OnlyCopies: fields,
    TurnUsed: { ...fields, confirmed: Schema.Boolean }
  })
])
export type TurnActivity = typeof TurnActivity.Type

export const isOver: (activity: TurnActivity) => boolean = Schema.is(Over)

/** Returns the transaction's name in messages, such as "the redundant proof of blocks 5 to 7". */
export const redundantSubject = ({ first, last }: TurnBlocks, unit: Unit): string => {
  return `the redundant proof of ${runText({ first, last }, unit)}`
}

/** Describes the state of this node's redundant proof in one line for the operator. */
export const explainTurn = (activity: TurnActivity, unit: Unit = blockUnit): string => {
  switch (activity._tag) {
    case "Held":
    case "Failed":
      return explainObstacle(activity)
    case "WindowClosed":
      return `${redundantSubject(activity, unit)} is not needed: its time is over`
    case "NotClaimable":
      return `${
        redundantSubject(activity, unit)
      } is not needed: L1 takes none, or the update was of other ${unit.many} than this ledger has`
    case "AllOwn":
      return `${redundantSubject(activity, unit)} would earn nothing: this node proved every ${unit.one} that pays`
    case "OtherSystemNeeded":
      return `${
        redundantSubject(activity, unit)
      } must use another proof system than ${activity.system}, and this node has no other`
    case "Gathering":
      return `gathering proofs for ${redundantSubject(activity, unit)}`
    case "ProofMissing":
      return `${
        redundantSubject(activity, unit)
      } waits: there is no proof of ${unit.one} ${activity.block}, and this node cannot make the missing ones in time`
    case "OnlyCopies":
      return `${
        redundantSubject(activity, unit)
      } waits: copied leaves earn nothing, and this node can make no proof of its own in time and at a profit`
    case "TurnUsed":
      return `${redundantSubject(activity, unit)} is ${activity.confirmed ? "done" : "on its way"}`
  }
}

/**
 * The most that a turn can earn, in wei: with a proof of this node's own for each block.
 *
 * @param claim what L1 holds a redundant proof against; zero where it takes none
 */
export const maxEarningsOf = (
  blocks: TurnBlocks,
  transition: Transition,
  claim: bigint
): Result.Result<bigint, TurnActivity> => {
  if (claim !== transitionClaim(transition)) return Result.fail({ _tag: "NotClaimable", ...blocks })
  const { total } = redundantEarnings(transition, transition.leaves.map(() => transition.holder))
  return total === 0n ? Result.fail({ _tag: "AllOwn", ...blocks }) : Result.succeed(total)
}

/** The proofs to merge, once there is one of each block and this node earns something by them. */
export const piecesOf = (
  blocks: TurnBlocks,
  transition: Transition,
  gathered: ReadonlyArray<Option.Option<Proof>>
): Result.Result<ReadonlyArray<Proof>, TurnActivity> => {
  const missing = gathered.findIndex(Option.isNone)
  if (missing >= 0)
    return Result.fail({ _tag: "ProofMissing", ...blocks, block: BlockNumber.make(blocks.first + missing) })
  const pieces = gathered.flatMap(Option.toArray)
  const { total } = redundantEarnings(
    transition,
    pieces.flatMap(({ statement }) => statement.leaves.map(({ prover }) => prover))
  )
  return total === 0n ? Result.fail({ _tag: "OnlyCopies", ...blocks }) : Result.succeed(pieces)
}
