/**
 * Performs the steps of `domain/outbox/NextStep.ts`. Each can be repeated after a crash.
 */
import { Effect, Result } from "effect"
import type { L1Unavailable, TransactionForeign } from "../../../chains/l1/L1.ts"
import type { OutboxActivity, OutboxBusy } from "../../../domain/outbox/Activity.ts"
import { worstCostOf } from "../../../domain/outbox/Bid.ts"
import { type AccountFacts, explainsRefusal, type FlightFacts, nextStep, type Step } from "../../../domain/outbox/NextStep.ts"
import { type Outgoing, Variant } from "../../../domain/outbox/Outgoing.ts"
import { afterRefusal } from "../../../domain/outbox/Refusal.ts"
import { countTransaction } from "../../../platform/telemetry/Measures.ts"
import { awaitSignature, type Sender, sighted } from "./Sender.ts"
import { shortAmount } from "../../../domain/Ether.ts"

/** Callbacks about the state of a transaction, for the caller of `advance`. */
export interface OutboxNews {
  /** The account's wei, from time to time. */
  readonly balance: (balance: bigint) => Effect.Effect<void>
  readonly waits: (outgoing: Outgoing, activity: OutboxActivity) => Effect.Effect<void>
  /** `paid` is what its receipt says, in wei. */
  readonly ended: (outgoing: Outgoing, succeeded: boolean, paid: bigint) => Effect.Effect<void>
}

/** One round of work on a transaction. */
export interface Round {
  readonly account: AccountFacts
  readonly flight: FlightFacts
  /** Whether an update may cost more than it earns. */
  readonly overdue: boolean
  readonly news: OutboxNews
}

type StepOf<Tag extends Step["_tag"]> = Extract<Step, { readonly _tag: Tag }>
type Performed = Effect.Effect<void, OutboxBusy | L1Unavailable | TransactionForeign>

export const performNextStep = (sender: Sender, round: Round): Performed => {
  const step = nextStep(sender.policy, round.account, round.flight, round.overdue)
  switch (step._tag) {
    case "Wait":
      return wait(sender, round, step.activity)
    case "Send":
      return send(sender, round, step)
    case "Sign":
      return sign(sender, round, step)
    case "Conclude":
      return conclude(sender, round, step)
  }
}

const wait = Effect.fnUntraced(function*({ holds }: Sender, { flight, news }: Round, activity: OutboxActivity) {
  if (activity._tag === "Waiting" && activity.held !== null) yield* holds.met(activity.held)
  yield* news.waits(flight.outgoing, activity)
})

/** Sends the newest variant. If L1 refuses it, that is a new fact for another step. */
const send = (sender: Sender, round: Round, { activity }: StepOf<"Send">): Performed => {
  const { l1, memory } = sender
  const { account, flight } = round
  return l1.send(flight.outgoing.newest).pipe(
    Effect.andThen(() => {
      memory.refused = undefined
      return wait(sender, round, activity)
    }),
    Effect.catchTag("TransactionRefused", ({ reason }) => {
      memory.refused = explainsRefusal(account, flight) ? undefined : sighted(memory.refused, flight.outgoing.id, account.now)
      const refused = { reason, since: memory.refused?.since ?? account.now }
      return performNextStep(sender, { ...round, flight: { ...flight, refused } })
    })
  )
}

/** Signs and stores another variant. The next round sends it. */
const sign = Effect.fnUntraced(function*(sender: Sender, { account, flight }: Round, step: StepOf<"Sign">) {
  const { l1, memory: { refusals }, store } = sender
  const { because, fees, gas, undo } = step
  const { call, outgoing: { cancelled, id, kind, newest, nonce, state, subject }, refused } = flight
  // L1 may have included the transaction after the facts were read, and so refuse its call as done.
  if (undo && (yield* l1.nextNonce) > nonce) return
  const signing = undo ? l1.cancel(newest, fees) : l1.resign(newest, gas, fees)
  const { hash, raw } = yield* awaitSignature(sender, subject, signing)
  // A provider could invent a reorganisation, take this signature, and then deny the reorganisation.
  // The transaction would never be concluded again, so the new variant counts now.
  if (state === "confirmed") yield* store.settleOutgoing(id, state, { outcome: "done", cost: worstCostOf(step) })
  yield* store.putVariant(id, new Variant({ hash, raw, cancels: undo }))
  if (undo && !cancelled && refused !== undefined && Result.isSuccess(call)) {
    refusals.set(kind, afterRefusal(refusals.get(kind), call.success, refused.reason, account.now))
  }
  yield* Effect.logInfo(`${subject} is ${undo ? "cancelled" : "sent"} at ${shortAmount(fees.maxFeePerGas)} per gas: ${because}`)
})

const conclude = Effect.fnUntraced(function*(
  { memory, store }: Sender,
  { flight: { outgoing }, news }: Round,
  { cost, outcome, paid }: StepOf<"Conclude">
) {
  const { id, kind, subject } = outgoing
  yield* store.settleOutgoing(id, outcome === "done" ? "confirmed" : "abandoned", { outcome, cost })
  memory.account = undefined
  memory.balanceCheckedAt = undefined
  memory.refused = undefined
  memory.verified.clear()
  yield* countTransaction(kind, outcome, paid)
  yield* news.ended(outgoing, outcome === "done", paid)
  if (outcome === "undone") yield* Effect.logInfo(`${subject} was cancelled at a cost of ${shortAmount(paid)}`)
  if (outcome === "reverted") yield* Effect.logWarning(`${subject} was reverted on L1`)
  if (outcome === "foreign") {
    yield* Effect.logWarning(
      `${subject} was abandoned: its nonce is used by another transaction, or out of reach. ` +
        "If another node has the same L1 key, give it one of its own"
    )
  }
})
