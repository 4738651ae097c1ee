/**
 * Lets a ledger's servers take turns at large downloads.
 *
 * With a fixed order, the first server would upload everything. With plain turns, a dead machine would delay every
 * round. So a server that has wasted time goes last for some minutes. One that refuses at once keeps its turn, because
 * it may only be a second behind the others.
 */
import { Effect, Exit, Random } from "effect"
import { uptime } from "../../platform/time/Uptime.ts"
import { askInOrder } from "./Failover.ts"
import type { Patience } from "./Hedging.ts"
import type { Ledger, LedgerUnavailable } from "./LedgerSource.ts"

/** In milliseconds: a server that takes `wasted` longer than it should goes last for `rest`. */
const times = { wasted: 3_000, rest: 600_000 }

export class Rotation {
  /** The server that was asked longest ago comes first. */
  readonly #order: Set<Ledger>
  readonly #restsUntil = new WeakMap<Ledger, number>()
  #lastAnswerMillis = Infinity

  private constructor(servers: ReadonlyArray<Ledger>) {
    this.#order = new Set(servers)
  }

  /** Creates a rotation in random order, so that nodes that start together do not all begin with one server. */
  static make(servers: ReadonlyArray<Ledger>): Effect.Effect<Rotation> {
    return Effect.map(Random.shuffle(servers), (order) => new Rotation(order))
  }

  /**
   * Replaces the set of servers. A new one goes last for some minutes, because it may be a failed server under another
   * address.
   */
  keepTo(servers: ReadonlyArray<Ledger>): Effect.Effect<void> {
    return Effect.map(uptime, (now) => {
      for (const known of this.#order) if (!servers.includes(known)) this.#order.delete(known)
      for (const server of servers.filter((each) => !this.#order.has(each))) {
        this.#order.add(server)
        this.#restsUntil.set(server, now + times.rest)
      }
    })
  }

  /**
   * Sends a request to the server that was asked longest ago, and to the next ones if it fails or is late. A server
   * wastes time by a slow failure, and by an answer that takes over twice as long as the previous one.
   */
  ask<A, E extends Error, R>(
    question: (server: Ledger) => Effect.Effect<A, E, R>,
    patience: Patience<Ledger>
  ): Effect.Effect<A, E | LedgerUnavailable, R> {
    return Effect.gen({ self: this }, function*() {
      const now = yield* uptime
      const rests = (server: Ledger): number => Number(now < (this.#restsUntil.get(server) ?? -Infinity))
      const order = [...this.#order].toSorted((one, other) => rests(one) - rests(other))
      const quick = new Set<Ledger>()
      const wasteful = new Set<Ledger>()
      const attempt = (server: Ledger): Effect.Effect<A, E, R> =>
        Effect.gen({ self: this }, function*() {
          if (this.#order.delete(server)) this.#order.add(server)
          const began = yield* uptime
          const exit = yield* Effect.exit(question(server))
          const took = (yield* uptime) - began
          if (Exit.isFailure(exit) && took < times.wasted) quick.add(server)
          if (Exit.isSuccess(exit)) {
            if (took > 2 * this.#lastAnswerMillis + times.wasted) wasteful.add(server)
            this.#lastAnswerMillis = took
          }
          return yield* exit
        })
      const answer = yield* askInOrder(order, attempt, patience, (server) => quick.has(server) || wasteful.add(server))
      const ended = yield* uptime
      for (const server of wasteful) this.#restsUntil.set(server, ended + times.rest)
      return answer
    })
  }
}
