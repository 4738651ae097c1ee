/**
 * What the parts of the outbox share: their services, and what this process remembers. All of that
 * memory can be lost: the transactions are in the store and on L1.
 */
import { Effect } from "effect"
import { type L1, SignatureMissing } from "../../../chains/l1/L1.ts"
import type { Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import type { TransactionHash } from "../../../domain/Hash.ts"
import { type Hold, OutboxBusy } from "../../../domain/outbox/Activity.ts"
import type { AccountFacts, OutboxPolicy } from "../../../domain/outbox/NextStep.ts"
import type { OutgoingKind } from "../../../domain/outbox/Outgoing.ts"
import type { Refusal } from "../../../domain/outbox/Refusal.ts"
import type { Alarms } from "../../../platform/telemetry/Alarms.ts"
import type { Store } from "../../store/Store.ts"
import type { makeHoldAlarms } from "./HoldAlarms.ts"
import type { ConfirmedEarnings } from "./Earnings.ts"

/** A look at L1. Times are in milliseconds since 1970. */
export interface Look {
  readonly at: number
  readonly block: Rollup["block"]
  readonly tip: Rollup["tip"]
  readonly reorganisations: number
  /** The newest variant of the pending transaction. */
  readonly pending: TransactionHash | undefined
  /** The L1 block that had included that transaction. */
  readonly includedIn: number | undefined
}

/** Since when something has been so. `of` names it. */
export interface Sighting {
  readonly of: string
  readonly since: number
}

/** Keeps the first time. If the machine's clock was set back since then, the present counts instead. */
export const sighted = (before: Sighting | undefined, of: string, now: number): Sighting =>
  before?.of === of && before.since <= now ? before : { of, since: now }

export interface SenderMemory {
  /** The facts that were read last, and the hash of their L1 block. */
  account?: { readonly facts: AccountFacts; readonly blockHash: string } | undefined
  /** When the balance was last compared with the cost of updates. */
  balanceCheckedAt?: number | undefined
  lastLook?: Look | undefined
  /** The newest variant in its place: its nonce free, used, or not reached. */
  place?: Sighting | undefined
  /** The transaction of which L1 refuses every variant. */
  refused?: Sighting | undefined
  /** The stored transaction that cannot be read. */
  unreadable?: Sighting | undefined
  /** The variants of the pending transaction whose signatures were found to be this node's. */
  readonly verified: Set<TransactionHash>
  /** The last transaction of each kind that was cancelled because L1 refused it. */
  readonly refusals: Map<OutgoingKind, Refusal>
}

export interface Sender {
  readonly policy: OutboxPolicy
  readonly l1: L1["Service"]
  readonly view: RollupView["Service"]
  readonly store: Store["Service"]
  readonly alarms: Alarms["Service"]
  readonly holds: Effect.Success<typeof makeHoldAlarms>
  readonly earnings: ConfirmedEarnings
  readonly memory: SenderMemory
}

/** Fails because a transaction must wait, and raises an alarm if that lasts. */
export const holdBack = ({ holds }: Sender, subject: string, hold: Hold): Effect.Effect<never, OutboxBusy> =>
  Effect.andThen(holds.met(hold), Effect.fail(new OutboxBusy({ subject, hold })))

/** Holds a transaction back while a remote signer gives no signature. */
export const awaitSignature = <A, E>(sender: Sender, subject: string, sign: Effect.Effect<A, E | SignatureMissing>) =>
  Effect.catchIf(
    sign,
    (error): error is Extract<typeof error, SignatureMissing> => error instanceof SignatureMissing,
    ({ reason }) => holdBack(sender, subject, { _tag: "SignatureMissing", reason })
  )
