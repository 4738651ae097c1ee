/**
 * Lets a ledger's servers take turns at large downloads.
 *
 * With a fixed order, the first server would upload everything. With plain turns, a dead machine would delay every
 * round. So a server that has wasted time goes last for some minutes. One that refuses at once keeps its turn, because
 * it may only be a second behind the others.
 */
import { Duration, Effect, Exit, Random } from "effect"
import { uptime } from "../../platform/time/Uptime.ts"
import { askInOrder } from "./Failover.ts"
import type { Ledger, LedgerUnavailable } from "./LedgerSource.ts"

/** In milliseconds: a server whose request fails later than `wasted` goes last for `rest`. */
const times = { wasted: 3_000, rest: 600_000 }

export class Rotation {
  /** The server that was asked longest ago comes first. */
  readonly #order: Set<Ledger>
  readonly #restsUntil = new Map<Ledger, number>()

  private constructor(servers: ReadonlyArray<Ledger>) {
    this.#order = new Set(servers)
  }

  /** Creates a rotation in random order, so that nodes that start together do not all begin with one server. */
  static make(servers: ReadonlyArray<Ledger>): Effect.Effect<Rotation> {
    return Effect.map(Random.shuffle(servers), (order) => new Rotation(order))
  }

  /** Replaces the set of servers, after the ledger has moved. */
  keepTo(servers: ReadonlyArray<Ledger>): void {
    for (const known of this.#order) if (!servers.includes(known)) this.#order.delete(known)
    for (const server of servers) this.#order.add(server)
  }

  /**
   * Sends a request to the server that was asked longest ago, and to the next ones if it fails.
   *
   * @param patience after this time, the next server is asked as well
   */
  ask<A, E extends Error, R>(
    question: (server: Ledger) => Effect.Effect<A, E, R>,
    patience: Duration.Duration
  ): Effect.Effect<A, E | LedgerUnavailable, R> {
    return Effect.flatMap(uptime, (now) => {
      const rests = (server: Ledger): number => Number(now < (this.#restsUntil.get(server) ?? -Infinity))
      const order = [...this.#order].toSorted((one, other) => rests(one) - rests(other))
      const quick = new Set<Ledger>()
      const attempt = (server: Ledger): Effect.Effect<A, E, R> => Effect.gen({ self: this }, function*() {
        this.#order.delete(server)
        this.#order.add(server)
        const began = yield* uptime
        const exit = yield* Effect.exit(question(server))
        if (Exit.isFailure(exit) && (yield* uptime) < began + times.wasted) quick.add(server)
        return yield* exit
      })
      const onPassed = (server: Ledger): void => {
        if (!quick.has(server)) this.#restsUntil.set(server, now + Duration.toMillis(patience) + times.rest)
      }
      return askInOrder(order, attempt, patience, onPassed)
    })
  }
}
