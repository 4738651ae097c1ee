/**
 * A ledger whose servers change while a program runs.
 *
 * A move ends the streams of the servers that have left the list, as an outage would. Every reader already resumes after
 * that. A server that has stopped making blocks, but still answers, would otherwise keep its readers. The other servers
 * keep their streams and their order, because any validator can change the list.
 */
import { Deferred, Effect, Layer, Queue, type Scope, Stream } from "effect"
import type { HttpClient } from "effect/http"
import type { BlockNumber } from "../../domain/Amount.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { urlsOf } from "../l1/Providers.ts"
import { ledgerAt, Servers } from "./Failover.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "./LedgerSource.ts"
import * as RemoteLedger from "./RemoteLedger.ts"

/**
 * Makes the ledger of one URL, and changes its server.
 *
 * @param isAlone whether the list has no other URL now
 */
type Connect<R> = (url: string, change: (server: Ledger) => Ledger, isAlone: boolean) => Effect.Effect<Ledger, never, R>

/** Wraps a server so that its streams fail once it has left the list. */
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
  const connected = new Map<string, { readonly server: Ledger; readonly moved: Deferred.Deferred<void> }>()
  const servers = new Servers()
  const move = Effect.gen(function*() {
    const listed = new Set(urlsOf(yield* next))
    for (const url of listed.difference(connected)) {
      const moved = yield* Deferred.make<void>()
      connected.set(url, { moved, server: yield* connect(url, until(moved), listed.size === 1) })
    }
    servers.replace([...listed].map((url) => connected.get(url)!.server))
    for (const [url, { moved }] of connected) {
      if (listed.has(url)) continue
      connected.delete(url)
      yield* Deferred.succeed(moved, undefined)
    }
  })
  yield* move
  yield* superviseLoops({ "follower of the ledger's address": Effect.forever(move) })
  return ledgerAt(servers)
})

/** The ledger behind changing URLs, over the network. */
export const layerMovingLedger = (urls: Stream.Stream<string>): Layer.Layer<LedgerSource> => {
  const ledger = followLedger<HttpClient.HttpClient>(urls, RemoteLedger.makeServerAt)
  return Layer.provide(Layer.effect(LedgerSource, ledger), RemoteLedger.layerHttp)
}
