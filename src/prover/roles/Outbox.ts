/**
 * Sends all of the node's L1 transactions, one at a time (ND-3).
 *
 * A role offers a transaction. Once it is signed and stored, the outbox sends it, sends it again after a reorganisation, replaces it at a
 * higher fee, and concludes it, even if the role has stopped. `domain/outbox/NextStep.ts` decides the next step; this service gathers the
 * facts and performs the step.
 *
 * All state is in the store and on L1. After a crash between two steps, the outbox repeats a step. Several processes may also perform the
 * same step at once.
 */
import { Clock, Context, Duration, Effect, Layer, Option, Result } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import { type Hold, type OutboxActivity, OutboxBusy } from "../../domain/outbox/Activity.ts"
import { day, fewUpdates, gasLimit, updatesAt, updatesLeft } from "../../domain/outbox/Budget.ts"
import { type AccountFacts, firstOffer, type FlightFacts, nextStep, type OutboxPolicy, type Step } from "../../domain/outbox/NextStep.ts"
import { Outgoing, type OutgoingKind, Variant } from "../../domain/outbox/Outgoing.ts"
import { type Call, type CallRefused, L1, type L1Block, type L1Unavailable, SignatureMissing, type TransactionForeign } from "../../chains/l1/L1.ts"
import { type ExpectedCredit, Store, type TransactionUnreadable } from "../store/Store.ts"
import { countTransaction } from "../../platform/telemetry/Measures.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { makeHoldAlarms } from "./HoldAlarms.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"

export interface OutboxOptions extends Omit<OutboxPolicy, "replaceAfter"> {
  /** How long a transaction may stay pending before it is replaced at a higher fee. */
  readonly replaceAfter: Duration.Input
}

export const OutboxOptions = Context.Service<OutboxOptions>("lignum/OutboxOptions")

/** An L1 transaction that a role wants to send. */
export interface Intent extends Pick<Outgoing, "key" | "subject" | "worth" | "expiresAt"> {
  readonly call: Call
  readonly block: BlockNumber | null
  /** The credits that it should bring, for all accounts. */
  readonly expected: ReadonlyArray<Omit<ExpectedCredit, "transaction">>
}

/** Callbacks about the state of a transaction, for the caller of `advance`. */
export interface OutboxNews {
  /** The account's wei, from time to time. */
  readonly balance: (balance: bigint) => Effect.Effect<void>
  readonly waits: (outgoing: Outgoing, activity: OutboxActivity) => Effect.Effect<void>
  readonly ended: (outgoing: Outgoing, succeeded: boolean) => Effect.Effect<void>
}

/** How often to check a pending transaction when there is no new L1 block, in milliseconds. */
const lookInterval = 5_000

/** How long facts read at an L1 block may be used for a first estimate, if no new block arrives, in milliseconds. */
const freshFor = 15_000

/** How often to check the balance while nothing is sent. */
const balanceInterval = 10 * 60_000

/** The estimated gas and worth of a transaction. `worth` is as in {@link Intent}. */
export interface Weight extends Pick<Intent, "subject" | "worth"> {
  readonly kind: OutgoingKind
  readonly gas: bigint
}

export class Outbox extends Context.Service<Outbox, {
  /**
   * Checks whether {@link offer} would accept a transaction before it is built, and fails as `offer` would.
   *
   * @param overdue whether an update may cost more than it earns
   */
  readonly weigh: (weight: Weight, overdue?: boolean) => Effect.Effect<void, OutboxBusy | L1Unavailable>
  /**
   * Signs and stores a transaction. Fails if another one is pending, if L1 would refuse it, if its gas costs more than it is worth, or if
   * the operator's budget is exhausted. The next call of `advance` sends it.
   *
   * @param overdue whether an update may cost more than it earns
   */
  readonly offer: (intent: Intent, overdue?: boolean) => Effect.Effect<void, OutboxBusy | CallRefused | L1Unavailable>
  /**
   * Performs the next step for a pending transaction, or for one that a reorganisation removed. Returns whether there was one. Only one
   * fiber of a node calls it, repeatedly. Fails if the store has a transaction that cannot be read and that L1 may still include.
   */
  readonly advance: (news: OutboxNews, overdue: boolean) => Effect.Effect<boolean, OutboxBusy | L1Unavailable>
}>()("lignum/Outbox") {
  static readonly layer: Layer.Layer<Outbox, never, L1 | RollupView | Store | OutboxOptions | Alarms> = Layer.effect(
    Outbox,
    Effect.gen(function*() {
      const options = yield* OutboxOptions
      const policy: OutboxPolicy = { ...options, replaceAfter: Duration.toMillis(Duration.fromInputUnsafe(options.replaceAfter)) }
      const l1 = yield* L1
      const view = yield* RollupView
      const store = yield* Store
      const alarms = yield* Alarms
      const holds = yield* makeHoldAlarms

      let latest: (AccountFacts & { readonly block: L1Block }) | undefined
      const readFacts = Effect.gen(function*() {
        const { block } = yield* view.present
        const now = yield* Clock.currentTimeMillis
        const { balance, gasMarket: market, nextNonce, pendingNonce } = l1
        const read = yield* Effect.all({ balance, market, nextNonce, pendingNonce, spendings: store.spendings(now - day) }, { concurrency: "unbounded" })
        latest = { now, block, ...read }
        return latest
      })
      /** The facts as of the newest L1 block, cached if possible. */
      const recentFacts = Effect.gen(function*() {
        const { block } = yield* view.present
        const isRecent = latest?.block.hash === block.hash && (yield* Clock.currentTimeMillis) - latest.now < freshFor
        return isRecent ? latest! : yield* readFacts
      })

      const held = (subject: string, hold: Hold) => Effect.andThen(holds.met(hold), Effect.fail(new OutboxBusy({ subject, hold })))

      /** Waits with the next transaction while a remote signer gives no signature. */
      const signed = <A, E>(subject: string, sign: Effect.Effect<A, E | SignatureMissing>) =>
        Effect.catchIf(
          sign,
          (error): error is Extract<typeof error, SignatureMissing> => error instanceof SignatureMissing,
          ({ reason }) => held(subject, { _tag: "SignatureMissing", reason })
        )

      /** The fees for a first offer. Fails with the reason if the transaction must wait. */
      const termsOf = Effect.fnUntraced(function*(facts: AccountFacts, weight: Weight, overdue: boolean) {
        const fees = firstOffer(policy, facts, weight, overdue)
        if (Result.isSuccess(fees)) return fees.success
        // The operator must not see an older, higher balance beside this hold.
        if (fees.failure._tag === "AccountEmpty") balancedAt = Number.NEGATIVE_INFINITY
        return yield* held(weight.subject, fees.failure)
      })

      const weigh = Effect.fn("Outbox.weigh")(function*(weight: Weight, overdue = false) {
        yield* termsOf(yield* recentFacts, weight, overdue)
      })

      /** Since when this process has met a stored transaction that cannot be read. */
      let unreadable: { readonly id: string; readonly since: number } | undefined
      /**
       * Keeps everything back while L1 may include such a transaction. Gives it up once its nonce is used, or when L1 has shown nothing of it
       * for a day.
       */
      const awaitUnreadable = Effect.fnUntraced(function*({ id, nonce, reason }: TransactionUnreadable) {
        const { nextNonce, now, pendingNonce } = yield* recentFacts
        if (unreadable?.id !== id || pendingNonce > nextNonce) unreadable = { id, since: now }
        const resumesAt = unreadable.since + day
        if (nextNonce <= nonce && now < resumesAt) yield* held("the next transaction", { _tag: "StoredTransactionUnreadable", id, nonce, reason, resumesAt })
        const use = nextNonce > nonce ? yield* l1.useOf(nonce) : Option.none()
        const receipt = Option.isSome(use) ? yield* l1.receipt(use.value.hash) : Option.none()
        const spending = Option.map(receipt, ({ cost, succeeded }) => ({ outcome: succeeded ? "done" as const : "reverted" as const, cost }))
        yield* store.settleOutgoing(id, "abandoned", Option.getOrUndefined(spending))
      })
      /** What the store answers about transactions that are on their way, or that L1 took back. */
      const readable = <A>(read: Effect.Effect<A, TransactionUnreadable>): Effect.Effect<A, OutboxBusy | L1Unavailable> =>
        Effect.catchTag(read, "TransactionUnreadable", (found) => Effect.andThen(awaitUnreadable(found), readable(read)))

      const offer = Effect.fn("Outbox.offer")(function*(intent: Intent, overdue = false) {
        const { call, expected, ...about } = intent
        const { key, subject, worth } = intent
        const { kind } = call
        const behind = (other: string) => held(subject, { _tag: "AnotherFirst", subject: other })

        const standing = yield* readable(store.inFlight)
        if (Option.isSome(standing)) return yield* behind(standing.value.subject)
        const facts = yield* recentFacts
        const [takenBack] = yield* readable(store.confirmedFrom(facts.nextNonce))
        if (takenBack !== undefined) return yield* behind(takenBack.subject)
        // A transaction that cannot be read and is no longer pending counts as done.
        const same = yield* Effect.catchTag(store.outgoing(kind, key), "TransactionUnreadable", () => held(subject, { _tag: "Done" }))
        if (Option.isSome(same)) {
          // Another transaction has used this nonce after a reorganisation, so this one can never be included again.
          const undone = facts.nextNonce > same.value.nonce && (yield* inclusionOf(same.value)) === undefined
          if (undone) yield* store.settleOutgoing(same.value.id, "abandoned")
          return yield* held(subject, { _tag: "Done" })
        }
        const weight = { kind, subject, gas: yield* l1.dryRun(call), worth }
        yield* termsOf(facts, weight, overdue)
        // Read again right before signing, because the operator may just have sent a transaction.
        const present = yield* readFacts
        const fees = yield* termsOf(present, weight, overdue)
        const { hash, nonce, raw } = yield* signed(subject, l1.sign(call, present.nextNonce, gasLimit(weight.gas), fees))
        const outgoing = new Outgoing({ ...about, kind, nonce, state: "pending", variants: [new Variant({ raw, hash, cancels: false })] })
        if (!(yield* store.putOutgoing(outgoing, expected))) return yield* behind("another transaction")
        yield* holds.afforded
      })

      /** Finds the receipt of a transaction, in any of its variants. */
      const inclusionOf = Effect.fnUntraced(function*({ variants }: Outgoing) {
        for (const { cancels, hash } of variants.toReversed()) {
          const receipt = yield* l1.receipt(hash)
          if (Option.isSome(receipt)) return { ...receipt.value, cancels }
        }
        return undefined
      })

      /** The newest variant that is in L1's mempool. */
      const waitingOf = Effect.fnUntraced(function*({ variants }: Outgoing) {
        for (const { hash } of variants.toReversed()) if (yield* l1.knows(hash)) return hash
        return undefined
      })

      /** Since when this process has seen the newest variant in the same state. */
      let standing: { readonly place: string; readonly since: number } | undefined

      const flightFacts = Effect.fnUntraced(function*(outgoing: Outgoing, { nextNonce, now }: AccountFacts) {
        const { newest, nonce } = outgoing
        const place = `${newest.hash} ${Math.sign(nextNonce - nonce)}`
        if (standing?.place !== place || standing.since > now) standing = { place, since: now }
        const isUsed = nextNonce > nonce
        const included = isUsed ? yield* inclusionOf(outgoing) : undefined
        const use = isUsed && included === undefined ? Option.getOrUndefined(yield* l1.useOf(nonce)) : undefined
        return {
          outgoing,
          fees: l1.feesOf(newest),
          worst: l1.worstCost(newest),
          since: standing.since,
          included,
          // If this is one of the transaction's own variants, its receipt is not available yet.
          foreignIn: use === undefined || outgoing.variants.some(({ hash }) => hash === use.hash) ? undefined : use.block,
          waiting: isUsed ? undefined : yield* waitingOf(outgoing),
          call: isUsed || outgoing.cancelled
            ? Result.succeed(0n)
            : yield* l1.dryRunSigned(newest).pipe(
              Effect.map(Result.succeed),
              Effect.catchTag("CallRefused", ({ message }) => Effect.succeed(Result.fail(message)))
            ),
          refused: undefined
        } satisfies FlightFacts
      })

      /** Hashes of stored transactions whose signature by this node has been verified, while one is pending. */
      const own = new Set<string>()

      const conclude = Effect.fnUntraced(function*(outgoing: Outgoing, { cost, outcome }: Extract<Step, { readonly _tag: "Conclude" }>, news: OutboxNews) {
        const { id, subject } = outgoing
        const done = outcome === "done"
        yield* store.settleOutgoing(id, done ? "confirmed" : "abandoned", { outcome, cost })
        latest = undefined
        balancedAt = Number.NEGATIVE_INFINITY
        own.clear()
        yield* countTransaction(outgoing.kind, outcome, outcome === "foreign" ? 0n : cost)
        yield* news.ended(outgoing, done)
        if (outcome === "undone") yield* Effect.logInfo(`${subject} was cancelled at a cost of ${cost} wei`)
        if (outcome === "reverted") yield* Effect.logWarning(`${subject} was reverted on L1`)
        if (outcome === "foreign")
          yield* Effect.logWarning(
            `${subject} was abandoned: its nonce is used by another transaction, or out of reach. If another node has the same L1 key, give it one of its own`
          )
      })

      const perform = (
        step: Step,
        facts: AccountFacts,
        flight: FlightFacts,
        news: OutboxNews,
        overdue: boolean
      ): Effect.Effect<void, OutboxBusy | L1Unavailable | TransactionForeign> =>
        Effect.gen(function*() {
          const { outgoing } = flight
          const { id, newest, subject } = outgoing
          switch (step._tag) {
            case "Wait":
              if (step.activity._tag === "Waiting" && step.activity.held !== null) yield* holds.met(step.activity.held)
              return yield* news.waits(outgoing, step.activity)
            case "Send": {
              const refused = yield* l1.send(newest).pipe(Effect.as(undefined), Effect.catchTag("TransactionRefused", ({ reason }) => Effect.succeed(reason)))
              if (refused === undefined) return yield* perform({ _tag: "Wait", activity: step.activity }, facts, flight, news, overdue)
              const told = { ...flight, refused }
              return yield* perform(nextStep(policy, facts, told, overdue), facts, told, news, overdue)
            }
            case "Sign": {
              const { because, fees, gas, undo } = step
              // L1 may have included the transaction after the facts were read, and so refuse its call as done. The next look finds the receipt.
              if (undo && (yield* l1.nextNonce) > outgoing.nonce) return
              const { hash, raw } = yield* signed(subject, undo ? l1.cancel(newest, fees) : l1.resign(newest, gas, fees))
              yield* store.putVariant(id, new Variant({ hash, raw, cancels: undo }))
              return yield* Effect.logInfo(`${subject} is ${undo ? "cancelled" : "sent"} at ${fees.maxFeePerGas} wei per gas: ${because}`)
            }
            case "Conclude":
              return yield* conclude(outgoing, step, news)
          }
        })

      const checkOwn = Effect.fnUntraced(function*({ nonce, variants }: Outgoing) {
        for (const variant of variants) {
          if (!own.has(variant.hash)) yield* l1.checkOwn({ ...variant, nonce })
          own.add(variant.hash)
        }
      })

      const bringForward = (outgoing: Outgoing, facts: AccountFacts, news: OutboxNews, overdue: boolean) =>
        Effect.gen(function*() {
          yield* checkOwn(outgoing)
          const flight = yield* flightFacts(outgoing, facts)
          yield* perform(nextStep(policy, facts, flight, overdue), facts, flight, news, overdue)
        }).pipe(Effect.catchTag("TransactionForeign", ({ reason }) =>
          Effect.gen(function*() {
            yield* alarms.raise({ _tag: "StoredTransactionForeign", hash: outgoing.newest.hash, reason })
            yield* store.settleOutgoing(outgoing.id, "abandoned")
            yield* news.ended(outgoing, false)
          })))

      /** When the balance was last compared with the cost of updates. */
      let balancedAt = Number.NEGATIVE_INFINITY
      const watchBalance = Effect.fnUntraced(function*({ balance, market, now, spendings }: AccountFacts) {
        balancedAt = now
        const updates = updatesLeft(balance, spendings) ?? updatesAt(market, balance)
        yield* updates < fewUpdates ? alarms.raise({ _tag: "AccountLow", account: l1.sender, balance, updates }) : alarms.end("AccountLow")
      })

      /** The last state that was checked, to avoid asking L1 again before it can have changed. */
      let looked: { readonly sight: string; readonly at: number } | undefined

      const advance = Effect.fn("Outbox.advance")(function*(news: OutboxNews, overdue: boolean) {
        yield* holds.tidy
        const { block } = yield* view.present
        const pending = Option.getOrUndefined(yield* readable(store.inFlight))
        const sight = `${block.hash} ${pending?.newest.hash}`
        const now = yield* Clock.currentTimeMillis
        if (looked?.sight === sight && (pending === undefined || now - looked.at < Math.min(lookInterval, policy.replaceAfter))) return pending !== undefined
        // Handle transactions that a reorganisation removed first: they have the lower nonces, and later ones cannot be included before
        // them.
        const [takenBack] = yield* readable(store.confirmedFrom(yield* l1.nextNonce))
        const outgoing = takenBack ?? pending
        if (outgoing !== undefined || now - balancedAt >= balanceInterval) {
          const facts = yield* readFacts
          yield* watchBalance(facts)
          yield* news.balance(facts.balance)
          if (outgoing !== undefined) yield* bringForward(outgoing, facts, news, overdue)
        }
        looked = takenBack === undefined ? { sight, at: now } : undefined
        return outgoing !== undefined
      })

      return Outbox.of({ weigh, offer, advance })
    })
  )
}
