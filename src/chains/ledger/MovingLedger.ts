/**
 * A ledger whose servers change while a program runs.
 *
 * A move ends the streams of the former servers, as an outage would. Every reader already resumes after that, and then
 * reaches the new ones. A server that has stopped making blocks, but still answers, would otherwise keep its readers.
 */
import { Deferred, Effect, Layer, Queue, type Scope, Stream } from "effect"
import type { HttpClient } from "effect/http"
import type { BlockNumber } from "../../domain/Amount.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "./LedgerSource.ts"
import * as RemoteLedger from "./RemoteLedger.ts"

/** Makes a ledger of some URLs, and changes each of its servers. */
type Connect<R> = (urls: string, change: (server: Ledger) => Ledger) => Effect.Effect<Ledger, never, R>

/** Wraps a server so that its streams fail once the ledger has moved. */
const until = (moved: Deferred.Deferred<void>) => (server: Ledger): Ledger => {
  const ended = (number: BlockNumber): Effect.Effect<never, LedgerUnavailable> => {
    return Effect.andThen(
      Deferred.await(moved),
      Effect.fail(new LedgerUnavailable({ number, reason: "its address has changed" }))
    )
  }
  return {
    ...server,
    blocks: (from) => Stream.interruptWhen(server.blocks(from), ended(from)),
    checkpoints: (after) => Stream.interruptWhen(server.checkpoints(after), ended(after))
  }
}

/**
 * Creates a ledger that reconnects whenever its URLs change.
 *
 * @param urls the current URLs with commas between them, then every change
 */
export const followLedger = Effect.fnUntraced(function*<R>(
  urls: Stream.Stream<string>,
  connect: Connect<R>
): Effect.fn.Return<Ledger, never, R | Scope.Scope> {
  const next = Effect.orDie(Queue.take(yield* Stream.toQueue(Stream.changes(urls), { capacity: "unbounded" })))
  const open = Effect.gen(function*() {
    const moved = yield* Deferred.make<void>()
    return { moved, ledger: yield* connect(yield* next, until(moved)) }
  })
  let present = yield* open
  const move = Effect.flatMap(open, (opened) => {
    const { moved } = present
    present = opened
    return Deferred.succeed(moved, undefined)
  })
  yield* superviseLoops({ "follower of the ledger's address": Effect.forever(move) })
  return {
    genesis: Effect.suspend(() => present.ledger.genesis),
    blocks: (from) => Stream.suspend(() => present.ledger.blocks(from)),
    witness: (number) => Effect.suspend(() => present.ledger.witness(number)),
    witnessFile: (number) => Stream.suspend(() => present.ledger.witnessFile?.(number) ?? Stream.empty),
    witnessParts: (number, hashes) =>
      Effect.suspend(() => present.ledger.witnessParts?.(number, hashes) ?? Effect.succeed([])),
    checkpoints: (after) => Stream.suspend(() => present.ledger.checkpoints(after)),
    get name() {
      return present.ledger.name
    },
    get servers() {
      return present.ledger.servers
    }
  }
})

/** The ledger behind changing URLs, over the network. */
export const layerMovingLedger = (urls: Stream.Stream<string>): Layer.Layer<LedgerSource> => {
  const ledger = followLedger<HttpClient.HttpClient>(urls, RemoteLedger.make)
  return Layer.provide(Layer.effect(LedgerSource, ledger), RemoteLedger.layerHttp)
}
