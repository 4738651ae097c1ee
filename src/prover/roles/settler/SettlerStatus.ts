/**
 * The settler's status.
 */
import { Effect, Equal, Option, Schema, Stream, Struct, SubscriptionRef } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { Address, TransactionHash } from "../../../domain/Hash.ts"
import { OutgoingKind } from "../../../domain/outbox/Outgoing.ts"
import { Activity } from "../../../domain/settling/Activity.ts"
import { Leading } from "../../../domain/settling/Leading.ts"
import { TurnActivity } from "../../../domain/settling/RedundantProof.ts"
import type { Turn } from "../../../domain/settling/Turn.ts"
import type { ProgressWatch } from "./ProgressWatch.ts"

/** Race or turn on L1 (ST-5, ST-6). */
export const TurnStatus = Schema.Struct({
  /** Whether the race is over. */
  inFallback: Schema.Boolean,
  /** The only prover that may submit, or `null` if any may. */
  holder: Schema.NullOr(Address),
  /** L1 time in seconds at which the race or the turn ends, or `null` while nothing can be proven. */
  endsAt: Schema.NullOr(Schema.BigIntFromString)
})
export type TurnStatus = typeof TurnStatus.Type

/** Converts L1's race or turn to the form in the status, with `null` for an absent holder or end. */
export const turnStatus = ({ endsAt, holder, inFallback }: Turn): TurnStatus => ({
  inFallback,
  holder: Option.getOrNull(holder),
  endsAt: Option.getOrNull(endsAt)
})

export class SettlerStatus extends Schema.Class<SettlerStatus>("lignum/SettlerStatus")({
  activity: Activity,
  /** State of this node's newest redundancy turn, or `null` if it has none (RW-4). */
  redundancy: Schema.NullOr(Schema.Struct({
    activity: TurnActivity,
    /** L1 time in seconds after which L1 accepts no proof for it. */
    closesAt: Schema.BigIntFromString
  })),
  /** The race or turn on L1, or `null` until L1 has answered. */
  turn: Schema.NullOr(TurnStatus),
  /** Wei of the account that pays for L1's gas, or `null` until L1 has answered. */
  balance: Schema.NullOr(Schema.BigIntFromString),
  /** The pending transaction, of any kind. */
  inFlight: Schema.NullOr(Schema.Struct({ kind: OutgoingKind, subject: Schema.String, hash: TransactionHash })),
  /** The last block of this node's last confirmed update. */
  lastSettled: Schema.NullOr(BlockNumber),
  /** Only with led runs (ST-12). */
  leading: Schema.optional(Leading)
}) {}

export type PublishStatus = (part: Partial<typeof SettlerStatus.Type>) => Effect.Effect<void>

/** Makes the status, and the function with which the loops update a part of it. */
export const makeStatus = Effect.fnUntraced(function*(
  progress: ProgressWatch
): Effect.fn.Return<{ readonly changes: Stream.Stream<SettlerStatus>; readonly show: PublishStatus }> {
  const unknown = { redundancy: null, turn: null, balance: null, inFlight: null, lastSettled: null }
  const status = yield* SubscriptionRef.make(new SettlerStatus({ ...unknown, activity: { _tag: "Starting" } }))
  const show: PublishStatus = (part) =>
    SubscriptionRef.updateSome(status, (now) => {
      if (part.activity !== undefined) progress.onActivity(part.activity)
      if (part.inFlight !== undefined) progress.onInFlight(part.inFlight?.kind)
      const isSame = Struct.keys(part).every((name) => Equal.equals(part[name], now[name]))
      return isSame ? Option.none() : Option.some(new SettlerStatus({ ...now, ...part }))
    })
  return { changes: SubscriptionRef.changes(status), show }
})
