/**
 * The states of a settler (ND-5), and their wording.
 */
import { Schema } from "effect"
import { BlockNumber } from "../Amount.ts"
import { Address } from "../Hash.ts"
import { explainObstacle, Obstacle } from "../outbox/Obstacle.ts"
import { explainOutbox, OutboxActivity } from "../outbox/OutboxActivity.ts"
import { Declined, explainDeclined } from "../planning/pay/Buying.ts"
import { explainNoUpdate, NoUpdate } from "./UpdatePlan.ts"
import { blockUnit, runText, type Unit } from "../BatchWords.ts"

/** The blocks of an update, both included. */
const blocks = { first: BlockNumber, last: BlockNumber }

/** A state in which the settler sends nothing. */
export const Waiting = Schema.Union([
  NoUpdate,
  Schema.TaggedUnion({
    /** The blocks up to a checkpoint cannot be settled, and it can be reverted (CP-4). A proof may still come. */
    RevertAhead: { checkpoint: BlockNumber, because: NoUpdate },
    /** There is an update to bring, and the operator lets this node settle in its own turns only. */
    RacingDisabled: {},
    /** The validators switched off the verifier of this node's proofs (ST-11). */
    VerifierOff: {},
    /** Only the holder of the turn may submit (ST-6). */
    AnotherProversTurn: { holder: Address },
    /** This node may not settle the run before a time in milliseconds since 1970, by L1's clock (ST-12). */
    AnotherProversRun: { ...blocks, leader: Address, until: Schema.Finite },
    /** The price does not cover this node's cost, and flags count only while blocks wait (FM-7). In millionths. */
    AwaitsRaise: { ...blocks, multiplier: Schema.BigIntFromString },
    /** The node buys its proofs, and cannot afford the final proof (OC-8). */
    NotBought: { ...blocks, why: Declined },
    /** The provers that are drawn before this one have a head start; it ends at a time in milliseconds since 1970. */
    OthersGoFirst: { ...blocks, until: Schema.Finite }
  })
])
export type Waiting = typeof Waiting.Type

export const Activity = Schema.Union([
  Waiting,
  Obstacle,
  Schema.TaggedUnion({
    Starting: {},
    /** Merges proofs and has ancestry proven where the update ends before the block of its checkpoint (ST-2). */
    Assembling: { ...blocks, ancestryOf: Schema.NullOr(BlockNumber) },
    /** A transaction of this node is on its way to L1. */
    Sending: { transaction: OutboxActivity }
  })
])
export type Activity = typeof Activity.Type

/** Whether the settler has nothing on its way and nothing to mend. */
export const isWaiting: (activity: Activity) => boolean = Schema.is(Schema.Union([Waiting, Obstacle.cases.Held]))

/** Describes the settler's state in a phrase. It has no times, so that it stays the same while the state does. */
export const explainActivity = (activity: Activity, unit: Unit = blockUnit): string => {
  switch (activity._tag) {
    case "Starting":
      return "starting"
    case "RevertAhead":
      return `${
        explainNoUpdate(activity.because, unit)
      }; checkpoint ${activity.checkpoint} is reverted unless it is proven soon`
    case "RacingDisabled":
      return "racing is disabled: waiting for this node's turn"
    case "VerifierOff":
      return "the verifier of this node's proofs is switched off on L1: waiting for the rollup's upgrade"
    case "AnotherProversTurn":
      return `only ${activity.holder} may submit in its turn: waiting for the next one`
    case "AnotherProversRun":
      return `${activity.leader} leads ${runText(activity, unit)}: waiting for its update`
    case "AwaitsRaise":
      return `holds ${runText(activity, unit)} back: the price is too low for this node, ` +
        `and price votes count only while ${unit.many} wait`
    case "NotBought":
      return `waits with the final proof of ${runText(activity, unit)}: ${explainDeclined(activity.why)}`
    case "OthersGoFirst":
      return `lets others go first with ${runText(activity, unit)}`
    case "Assembling":
      return `assembling ${runText(activity, unit)}` +
        (activity.ancestryOf === null ? "" : ` with their ancestry of checkpoint ${activity.ancestryOf}`)
    case "Sending":
      return explainOutbox(activity.transaction)
    case "Held":
    case "Failed":
      return explainObstacle(activity)
    default:
      return explainNoUpdate(activity, unit)
  }
}
