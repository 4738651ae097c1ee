/**
 * One ledger at several servers. Any server may be down, behind, pruned or forked.
 *
 * Only a caller knows whether an answer is the right one. So the caller's whole question, with its checks, moves from
 * server to server. A server that fails or is slow goes to the end of the order.
 */
import { Deferred, Duration, Effect, Exit, Pull, Scope, Stream } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { askHedged, type Patience } from "./Hedging.ts"
import { type Ledger, type LedgerServers, LedgerUnavailable } from "./LedgerSource.ts"

/** The default time after which the next server is asked as well. A dead machine refuses no connection. */
const defaultHedgeDelay = Duration.seconds(5)

/** A server that answers later than this goes last. It could otherwise stay just within the hedge delay for ever. */
const slowAnswerMillis = 2_000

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

/** Asks some of a ledger's servers as `askHedged` does, and combines their failures into one. */
export const askInOrder = <A, E extends Error, R>(
  order: ReadonlyArray<Ledger>,
  ask: (server: Ledger) => Effect.Effect<A, E, R>,
  patience: Patience<Ledger>,
  onPassed: (server: Ledger) => void
): Effect.Effect<A, E | LedgerUnavailable, R> => Effect.mapError(askHedged(order, ask, patience, onPassed), summaryOf)

/**
 * Sends a request to the ledger's servers in their current order until it succeeds. Then moves the servers before the
 * one that answered to the end, whether they failed or were only slow. Under the default patience, a slow answer also
 * moves its own server there.
 */
export const askAny = <A, E extends Error, R>(
  ledger: Ledger,
  ask: (server: Ledger) => Effect.Effect<A, E, R>,
  patience?: Patience<Ledger>
): Effect.Effect<A, E | LedgerUnavailable, R> =>
  Effect.suspend(() => {
    const { servers } = ledger
    if (servers === undefined) return ask(ledger)
    const slow = new Set<Ledger>()
    const askTimed = Effect.fnUntraced(function*(server: Ledger): Effect.fn.Return<A, E, R> {
      const began = yield* uptime
      const answer = yield* ask(server)
      if (patience === undefined && (yield* uptime) - began > slowAnswerMillis) slow.add(server)
      return answer
    })
    const putLast = (server: Ledger): void => servers.putLast(server)
    const asking = askInOrder(servers.inOrder(), askTimed, patience ?? defaultHedgeDelay, putLast)
    return Effect.tap(asking, Effect.sync(() => slow.forEach(putLast)))
  })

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

export class Servers implements LedgerServers {
  #order: ReadonlyArray<Ledger> = []
  /** Each given server, and its wrapper in the order. */
  readonly #wrappers = new Map<Ledger, Ledger>()
  /** Ends the open streams of blocks at a server, with a reason. */
  readonly #departures = new WeakMap<Ledger, Deferred.Deferred<never, string>>()

  /**
   * Sets the list of servers. Those that stay keep their order, and new ones follow them. So a server that has failed
   * cannot get ahead by changing its address, or by changing the list.
   */
  replace(all: ReadonlyArray<Ledger>): void {
    for (const plain of this.#wrappers.keys()) if (!all.includes(plain)) this.#wrappers.delete(plain)
    const listed = all.map((plain) => this.#wrappers.getOrInsertComputed(plain, () => this.#wrap(plain)))
    this.#order = [...new Set([...this.#order.filter((server) => listed.includes(server)), ...listed])]
  }

  /** Returns a server whose streams of blocks fail when `leave` is called for it. */
  #wrap(plain: Ledger): Ledger {
    const server: Ledger = {
      ...plain,
      blocks: (from) => Stream.interruptWhen(plain.blocks(from), this.#left(server, from))
    }
    this.#departures.set(server, Deferred.makeUnsafe())
    return server
  }

  /** Returns the servers in the order in which to ask them now. */
  inOrder(): ReadonlyArray<Ledger> {
    return this.#order
  }

  /** Moves a server to the end of the order. Ignores a server that is not in this list. */
  putLast(server: Ledger): void {
    // A reader may pass a server from before the ledger's move.
    if (!this.#order.includes(server)) return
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

/** Opens a stream in the caller's scope, and waits for its first items. A failure closes the stream at once. */
const begin = Effect.fnUntraced(function*<A>(
  stream: Stream.Stream<A, LedgerUnavailable>
): Effect.fn.Return<Stream.Stream<A, LedgerUnavailable>, LedgerUnavailable, Scope.Scope> {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const opening = Effect.flatMap(Scope.provide(Stream.toPull(stream), scope), (pull) => {
    const rest = Stream.fromPull(Effect.succeed(pull))
    const whole = Effect.map(pull, (first) => Stream.concat(Stream.fromIterable(first), rest))
    return Pull.catchDone(whole, () => Effect.succeed(Stream.empty))
  })
  return yield* Effect.onError(opening, () => Scope.close(scope, Exit.void))
})

/**
 * Streams from the first server that sends an item. If the stream breaks after that, it fails, because only its reader
 * knows where to resume.
 */
const streamAny = <A>(
  ledger: Ledger,
  open: (server: Ledger) => Stream.Stream<A, LedgerUnavailable>
): Stream.Stream<A, LedgerUnavailable> => {
  const beginAt = (server: Ledger) =>
    Effect.map(begin(open(server)), Stream.tapError(() => Effect.sync(() => ledger.servers?.putLast(server))))
  return Stream.unwrap(askAny(ledger, beginAt, defaultHedgeDelay))
}

/** Makes one ledger of the servers that are in the list at the time of each request. */
export const ledgerAt = (servers: LedgerServers): Ledger => {
  const only = (): Ledger | undefined => servers.inOrder().length === 1 ? servers.inOrder()[0] : undefined
  const ask = <A>(question: (server: Ledger) => Effect.Effect<A, LedgerUnavailable>) =>
    Effect.suspend(() => only() === undefined ? askAny(ledger, question) : question(only()!))
  const stream = <A>(open: (server: Ledger) => Stream.Stream<A, LedgerUnavailable>) =>
    Stream.suspend(() => only() === undefined ? streamAny(ledger, open) : open(only()!))
  const ledger: Ledger = {
    genesis: ask(({ genesis }) => genesis),
    blocks: (from) => stream(({ blocks }) => blocks(from)),
    witness: (number) => ask(({ witness }) => witness(number)),
    witnessFile: (number) => stream(({ witnessFile }) => witnessFile?.(number) ?? Stream.empty),
    witnessParts: (number, hashes) => ask(({ witnessParts }) => witnessParts?.(number, hashes) ?? Effect.succeed([])),
    checkpoints: (after) => stream(({ checkpoints }) => checkpoints(after)),
    get name() {
      return only()?.name
    },
    get servers() {
      return only() === undefined ? servers : only()!.servers
    }
  }
  return ledger
}

/** Makes one ledger of several servers, which are given in order of preference. */
export const failover = (all: ReadonlyArray<Ledger>): Ledger => {
  if (all.length === 1) return all[0]!
  const servers = new Servers()
  servers.replace(all)
  return ledgerAt(servers)
}
