/**
 * Confirms the account's earnings with two providers (`domain/outbox/EarningsQuorum.ts`). Nothing is stored: each
 * process asks again, so a writer of the database cannot invent earnings.
 */
import { Clock, Effect, Fiber, Option, type Scope } from "effect"
import type { L1, L1Unavailable, EarningsSource } from "../../../chains/l1/L1.ts"
import type { Unconfirmed } from "../../../domain/outbox/OutboxActivity.ts"
import type { Cost } from "../../../domain/outbox/Budget.ts"
import {
  agreedEarning,
  agreedFinalized,
  isConfirmationDue,
  nextRange,
  type Periods,
  withPeriod
} from "../../../domain/outbox/EarningsQuorum.ts"
import type { Budgets, Earnings } from "../../../domain/outbox/NetBudget.ts"

/** How long a transaction waits for the providers. The requests continue after that. */
const longestWait = "10 seconds"

/** Timeout of one round of requests. A slow provider could otherwise keep the others waiting for hours. */
const longestRound = "5 minutes"

interface Stated<A> {
  readonly source: EarningsSource
  readonly value: A
}

/** Queries all sources concurrently, and returns the successful answers. */
const askEach = <A>(
  sources: ReadonlyArray<EarningsSource>,
  ask: (source: EarningsSource) => Effect.Effect<A, L1Unavailable>
): Effect.Effect<ReadonlyArray<Stated<A>>> =>
  Effect.forEach(
    sources,
    (source) => Effect.map(Effect.option(ask(source)), Option.map((value) => ({ source, value }))),
    { concurrency: "unbounded" }
  ).pipe(Effect.map((answers) => answers.flatMap(Option.toArray)))

export class ConfirmedEarnings {
  readonly #sources: ReadonlyArray<EarningsSource>
  readonly #budgets: Budgets
  readonly #scope: Scope.Scope
  #read: Periods
  #confirmedAt = -Infinity
  #askedAt: number | undefined
  #unconfirmed: Unconfirmed | undefined
  #isAsking = false

  constructor({ deployedAt, earningsSources: sources = [] }: L1["Service"], budgets: Budgets, scope: Scope.Scope) {
    this.#sources = sources
    this.#budgets = budgets
    this.#scope = scope
    this.#read = { oldest: deployedAt, periods: [] }
    this.#unconfirmed = sources.length < 2 ? "OneProvider" : undefined
  }

  /**
   * The earnings that providers have confirmed so far, the time of that confirmation, and why others are unconfirmed.
   */
  get known(): Earnings {
    return { confirmed: this.#read.periods, confirmedAt: this.#confirmedAt, unconfirmed: this.#unconfirmed }
  }

  /**
   * Starts a round of confirmation if the budget is getting tight. Does nothing with fewer than two providers, or while
   * a round is running.
   *
   * @param needed the maximum cost of the next transaction
   * @param waits whether to wait up to ten seconds for the answers
   */
  confirm(spendings: ReadonlyArray<Cost>, needed: bigint, waits: boolean): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      if (this.#sources.length < 2) return
      const now = yield* Clock.currentTimeMillis
      const facts = { now, spendings, needed, earnings: this.known, askedAt: this.#askedAt }
      if (this.#isAsking || !isConfirmationDue(this.#budgets, facts)) return
      this.#askedAt = now
      const round = yield* this.#readEarnings(now).pipe(
        Effect.timeoutOrElse({ duration: longestRound, orElse: () => Effect.succeed("NoAnswer" as const) }),
        Effect.map((unconfirmed) => void (this.#unconfirmed = unconfirmed)),
        Effect.ensuring(Effect.sync(() => void (this.#isAsking = false))),
        Effect.forkIn(this.#scope, { startImmediately: true })
      )
      if (waits) yield* Effect.timeoutOption(Fiber.join(round), longestWait)
    })
  }

  /** Reads the finalized blocks of the last day that are not read yet. Returns why some remain. */
  #readEarnings(now: number): Effect.Effect<Unconfirmed | undefined> {
    return Effect.gen({ self: this }, function*() {
      this.#isAsking = true
      const heads = yield* askEach(this.#sources, ({ finalized }) => finalized)
      const finalized = agreedFinalized(heads.map(({ value }) => value))
      if (finalized === undefined) return "NoAnswer"
      this.#confirmedAt = now
      let asked = heads.filter(({ value }) => value >= finalized).map(({ source }) => source)
      while (true) {
        const range = nextRange(this.#read, finalized)
        if (range === undefined) return undefined
        const answers = yield* askEach(asked, ({ earned }) => earned(range))
        const agreed = agreedEarning(answers.map(({ value }) => value))
        if (agreed === undefined) return answers.length < 2 ? "NoAnswer" : "Disagreement"
        this.#read = withPeriod(this.#read, { ...range, ...agreed }, now)
        asked = answers.map(({ source }) => source)
      }
    })
  }
}
