/**
 * The services and the in-memory state that the parts of the outbox share. All of that state can be lost: the
 * transactions are in the store and on L1.
 */
import { Effect, SubscriptionRef } from "effect"
import { type L1, SignatureMissing } from "../../../chains/l1/L1.ts"
import type { Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import type { Condition } from "../../../domain/Condition.ts"
import type { FirstSeen } from "../../../domain/FirstSeen.ts"
import type { TransactionHash } from "../../../domain/Hash.ts"
import { type Hold, isAlarming, type OutboxActivity, OutboxBusy } from "../../../domain/outbox/OutboxActivity.ts"
import type { AccountFacts, OutboxPolicy } from "../../../domain/outbox/NextStep.ts"
import type { Obstacle } from "../../../domain/outbox/Obstacle.ts"
import type { Outgoing, OutgoingKind } from "../../../domain/outbox/Outgoing.ts"
import type { Refusal } from "../../../domain/outbox/CancelledCall.ts"
import type { Alarms } from "../../../platform/telemetry/Alarms.ts"
import type { Store } from "../../store/Store.ts"
import type { ConfirmedEarnings } from "./ConfirmedEarnings.ts"

/** A transaction that L1 has concluded. `paid` is what its receipt says, in wei. */
export interface FinishedTransaction {
  readonly outgoing: Outgoing
  readonly succeeded: boolean
  readonly paid: bigint
  /** The variant that L1 has included, or else the newest. */
  readonly transaction: TransactionHash
}

/** What the outbox's loop publishes. */
export interface OutboxState {
  /** False until the loop has finished its first round. */
  readonly isKnown: boolean
  readonly pending?: { readonly outgoing: Outgoing; readonly activity: OutboxActivity } | undefined
  /** Why the last round failed. */
  readonly obstacle?: Obstacle | undefined
  readonly lastEnded?: FinishedTransaction
  /** The account's balance, in wei. */
  readonly balance?: bigint
}

/** What the loop saw when it last polled L1. It decides whether the next poll is needed. */
export interface L1Poll {
  readonly at: number
  readonly block: Rollup["block"]
  readonly tip: Rollup["tip"]
  readonly reorganisations: number
  /** The newest variant of the pending transaction. */
  readonly pending: TransactionHash | undefined
  /** The L1 block that had included that transaction. */
  readonly includedIn: number | undefined
}

/** The outbox's in-memory state. Times are by `uptime`. */
export interface SenderMemory {
  /** Whether an update may cost more than it earns. */
  overdue: boolean
  /** The facts that were read last, and the hash of their L1 block. */
  account?: { readonly facts: AccountFacts; readonly blockHash: string; readonly at: number } | undefined
  /** When the balance was last compared with the cost of updates. */
  balanceCheckedAt?: number | undefined
  /** The balance at which `AccountLow` was raised. Undefined while that alarm is off. */
  lowBalance?: bigint | undefined
  /** The hash of the last L1 block in which that balance was read again. */
  topUpCheckedIn?: string
  /** An update's gas, from the last receipt that L1 gave, so that a failed request does not end `AccountLow`. */
  updateGas?: bigint
  lastPoll?: L1Poll | undefined
  /** The newest variant, together with whether its nonce is the account's next one, used, or not reached. */
  place?: FirstSeen | undefined
  /** The transaction of which L1 refuses every variant. */
  refused?: FirstSeen | undefined
  /** The stored transaction that cannot be read. */
  unreadable?: FirstSeen | undefined
  /** The last transaction of each kind that was cancelled because L1 refused it. */
  readonly refusals: Map<OutgoingKind, Refusal>
}

export interface OutboxContext {
  readonly policy: OutboxPolicy
  readonly l1: L1["Service"]
  readonly view: RollupView["Service"]
  readonly store: Store["Service"]
  readonly alarms: Alarms["Service"]
  readonly earnings: ConfirmedEarnings
  readonly state: SubscriptionRef.SubscriptionRef<OutboxState>
  readonly memory: SenderMemory
}

/** Merges a change into the outbox's state, which notifies its subscribers. */
export const publish = ({ state }: OutboxContext, change: Partial<OutboxState>): Effect.Effect<void> =>
  SubscriptionRef.update(state, (before) => ({ ...before, ...change }))

/** Returns the unclaimed credit, if any, for the account's alarms. */
export const unclaimedIn = ({ own: { claimed, credited } }: Rollup): { readonly credit?: bigint } =>
  credited > claimed ? { credit: credited - claimed } : {}

/**
 * Reports a hold to the alarms, if it needs the operator. Roles repeat their offers, so a hold that is not reported
 * again expires.
 */
export const reportHold = ({ alarms, l1, view }: OutboxContext, hold: Hold): Effect.Effect<void> => {
  const source = `outbox ${hold._tag}${hold._tag === "RepeatedReverts" ? hold.kind : ""}`
  if (!isAlarming(hold)) return Effect.void
  const report = (condition: Condition): Effect.Effect<void> => alarms.observe(source, condition, { isSample: true })
  const account = l1.sender
  if (hold._tag !== "AccountEmpty") return report(hold._tag === "ForeignTransaction" ? { ...hold, account } : hold)
  return Effect.flatMap(view.present, (rollup) => report({ ...hold, account, ...unclaimedIn(rollup) }))
}

/** Fails because a transaction must wait, and passes the hold to {@link reportHold}. */
export const failWithHold = (sender: OutboxContext, subject: string, hold: Hold): Effect.Effect<never, OutboxBusy> =>
  Effect.andThen(reportHold(sender, hold), Effect.fail(new OutboxBusy({ subject, hold })))

/** Holds a transaction back while a remote signer gives no signature. */
export const awaitSignature = <A, E>(
  sender: OutboxContext,
  subject: string,
  sign: Effect.Effect<A, E | SignatureMissing>
) =>
  Effect.catchIf(
    sign,
    (error): error is Extract<typeof error, SignatureMissing> => error instanceof SignatureMissing,
    ({ reason }) => failWithHold(sender, subject, { _tag: "SignatureMissing", reason })
  )
