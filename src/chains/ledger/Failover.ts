/**
 * One ledger at several servers. Any server may be down, behind, pruned or forked.
 *
 * Only a caller knows whether an answer is the right one. So the caller's whole question, with its checks, moves from
 * server to server. A server that fails goes to the end of the order.
 */
import { Deferred, Duration, Effect, Latch, Stream } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import { type Ledger, type LedgerServers, LedgerUnavailable } from "./LedgerSource.ts"

/** The default time after which the next server is asked as well. A dead machine refuses no connection. */
const defaultHedgeDelay = Duration.seconds(5)

/** Combines the failures of all servers into one. It is retryable if any server only failed to answer. */
const summaryOf = <E extends Error>(failures: ReadonlyArray<E | LedgerUnavailable>): E | LedgerUnavailable => {
  const outages = failures.filter((failure) => failure instanceof LedgerUnavailable)
  const mildest = outages.find(({ exceededLimit }) => exceededLimit === undefined)
  if (mildest === undefined) return outages[0] ?? failures[0]!
  const reasons = failures.map((failure) => failure instanceof LedgerUnavailable ? failure.reason : failure.message)
  const invalid = outages.every((outage) => outage.invalid === true)
  return new LedgerUnavailable({
    number: mildest.number,
    reason: reasons.toSorted().join("; "),
    ...(invalid && { invalid })
  })
}

/**
 * Asks one server after the other, until the question succeeds.
 *
 * @param onPassed gets each server before the one that has answered
 */
export const askInOrder = <A, E extends Error, R>(
  order: ReadonlyArray<Ledger>,
  ask: (server: Ledger) => Effect.Effect<A, E, R>,
  patience: Duration.Duration,
  onPassed: (server: Ledger) => void
): Effect.Effect<A, E | LedgerUnavailable, R> =>
  Effect.suspend(() => {
    const turns = order.map((_, place) => Latch.makeUnsafe(place === 0))
    const failures: Array<E> = []
    const attempts = order.map(Effect.fnUntraced(function*(server, place) {
      const passOn = turns[place + 1]?.open ?? Effect.void
      yield* turns[place]!.await
      yield* Effect.forkChild(Effect.delay(passOn, patience))
      const answer = yield* ask(server).pipe(
        Effect.tapError((failure) => Effect.sync(() => failures.push(failure))),
        Effect.tapCause(() => passOn)
      )
      for (const passed of order.slice(0, place)) onPassed(passed)
      return answer
    }))
    return Effect.mapError(Effect.raceAll(attempts), () => summaryOf(failures))
  })

/**
 * Sends a request to the ledger's servers in their current order until it succeeds. Then moves the servers before the
 * one that answered to the end, whether they failed or were only slow.
 */
export const askAny = <A, E extends Error, R>(
  ledger: Ledger,
  ask: (server: Ledger) => Effect.Effect<A, E, R>,
  patience: Duration.Duration = defaultHedgeDelay
): Effect.Effect<A, E | LedgerUnavailable, R> => {
  const { servers } = ledger
  if (servers === undefined) return ask(ledger)
  return Effect.suspend(() => askInOrder(servers.inOrder(), ask, patience, (server) => servers.putLast(server)))
}

class Unwanted<A> extends Error {
  readonly answer: A

  constructor({ name }: Ledger, answer: A) {
    super(`${name}: it has another block with that number`)
    this.answer = answer
  }
}

/** Looks for a server with a certain block. Returns an answer about another block only if every server gives one. */
export const findAny = <A>(
  ledger: Ledger,
  ask: (server: Ledger) => Effect.Effect<A, LedgerUnavailable>,
  isWanted: (answer: A) => boolean
): Effect.Effect<A, LedgerUnavailable> =>
  askAny(ledger, (server) => Effect.filterOrFail(ask(server), isWanted, (answer) => new Unwanted(server, answer))).pipe(
    Effect.catch((failure) => failure instanceof Unwanted ? Effect.succeed(failure.answer) : Effect.fail(failure))
  )

class Servers implements LedgerServers {
  #order: ReadonlyArray<Ledger>
  /** Ends the open streams of blocks at a server, with a reason. */
  readonly #departures = new Map<Ledger, Deferred.Deferred<never, string>>()

  constructor(all: ReadonlyArray<Ledger>) {
    this.#order = all.map((plain) => {
      const server: Ledger = {
        ...plain,
        blocks: (from) => Stream.interruptWhen(plain.blocks(from), this.#left(server, from))
      }
      this.#departures.set(server, Deferred.makeUnsafe())
      return server
    })
  }

  /** Returns the servers in the order in which to ask them now. */
  inOrder(): ReadonlyArray<Ledger> {
    return this.#order
  }

  /** Moves a server to the end of the order. Ignores a server that is not in this list. */
  putLast(server: Ledger): void {
    // A reader may pass a server from before the ledger's move.
    if (!this.#departures.has(server)) return
    this.#order = [...this.#order.filter((other) => other !== server), server]
  }

  /**
   * Moves a server to the end of the order, and fails its open block streams with `reason`, so that their readers
   * switch.
   */
  leave(server: Ledger, reason: string): void {
    const departure = this.#departures.get(server)
    if (departure === undefined) return
    this.#departures.set(server, Deferred.makeUnsafe())
    this.putLast(server)
    Deferred.doneUnsafe(departure, Effect.fail(reason))
  }

  /** Waits until `leave` is called for a server, and then fails with `LedgerUnavailable`. */
  #left(server: Ledger, number: BlockNumber): Effect.Effect<never, LedgerUnavailable> {
    const departure = Effect.suspend(() => Deferred.await(this.#departures.get(server)!))
    return Effect.mapError(departure, (reason) => new LedgerUnavailable({ number, reason }))
  }
}

/**
 * Streams from the first server that sends an item. If the stream breaks after that, it fails, because only its reader
 * knows where to resume.
 */
const streamAny = <A>(
  servers: LedgerServers,
  open: (server: Ledger) => Stream.Stream<A, LedgerUnavailable>
): Stream.Stream<A, LedgerUnavailable> =>
  Stream.suspend(() => {
    const order = servers.inOrder()
    const failures: Array<LedgerUnavailable> = []
    let hasBegun = false
    const streamAt = (server: Ledger): Stream.Stream<A, LedgerUnavailable> =>
      open(server).pipe(
        Stream.onFirst(() => Effect.sync(() => hasBegun = true)),
        Stream.catch((failure) => {
          servers.putLast(server)
          const next = order[failures.push(failure)]
          return hasBegun || next === undefined ? Stream.fail(summaryOf(failures)) : streamAt(next)
        })
      )
    return streamAt(order[0]!)
  })

/** Makes one ledger of several servers, which are given in order of preference. */
export const failover = (all: ReadonlyArray<Ledger>): Ledger => {
  if (all.length === 1) return all[0]!
  const servers = new Servers(all)
  const ledger: Ledger = {
    servers,
    genesis: Effect.suspend(() => askAny(ledger, ({ genesis }) => genesis)),
    blocks: (from) => streamAny(servers, ({ blocks }) => blocks(from)),
    witness: (number) => askAny(ledger, ({ witness }) => witness(number)),
    witnessFile: (number) => streamAny(servers, ({ witnessFile }) => witnessFile?.(number) ?? Stream.empty),
    checkpoints: (after) => streamAny(servers, ({ checkpoints }) => checkpoints(after))
  }
  return ledger
}
