import { assert, it } from "@effect/vitest"
import { Effect, Logger, Queue, Stream, SubscriptionRef } from "effect"
import { TestClock } from "effect/testing"
import { followBlocks } from "../../../src/chains/ledger/LedgerFollower.ts"
import { followLedger } from "../../../src/chains/ledger/MovingLedger.ts"
import { counterBlocks } from "../../proofs/counter.ts"

const headers = counterBlocks(1n, 1n, 1n, 1n).map(({ header }) => header)

const urlsOf = (names) => names.replace(/\d/g, "http://s$&")

/** Each server has as many blocks as its name says, and keeps its stream open. */
const connect = (url: string, change) =>
  Effect.sync(() => {
    const serverOf = (name: string) => ({
      name,
      blocks: (from) => Stream.concat(Stream.fromIterable(headers.slice(from - 1, Number(name))), Stream.never)
    })
    return change(serverOf(new URL(url).host.slice(1)))
  })

it.effect("a reader leaves servers that still answer, and gets each block once", () =>
  Effect.gen(function*() {
    const urls = yield* SubscriptionRef.make(urlsOf("1"))
    const ledger = yield* followLedger(SubscriptionRef.changes(urls), connect)
    const read = yield* Stream.toQueue(followBlocks(ledger, { from: () => 1 }), { capacity: "unbounded" })
    assert.strictEqual((yield* Queue.take(read)).number, 1)
    for (const [list, number] of [["2,0", 2], ["3,1", 3], ["4", 4]] as const) {
      yield* SubscriptionRef.set(urls, urlsOf(list))
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual((yield* Queue.take(read)).number, number)
      assert.strictEqual(ledger.name ?? ledger.servers.inOrder().map(({ name }) => name).join(), list)
    }
  }).pipe(Effect.provide(Logger.layer([]))))

it.effect("a change of the list keeps the order and the streams, and a new address goes last", () =>
  Effect.gen(function*() {
    const urls = yield* SubscriptionRef.make(urlsOf("0,1,2"))
    const ledger = yield* followLedger(SubscriptionRef.changes(urls), connect)
    ledger.servers.putLast(ledger.servers.inOrder()[0])
    const reading = yield* Effect.forkChild(Stream.runDrain(ledger.blocks(1)), { startImmediately: true })
    for (const [list, order] of [["0,1,2,3", "1,2,0,3"], ["4,2,1", "1,2,4"], ["0,2,1", "1,2,0"]]) {
      yield* SubscriptionRef.set(urls, urlsOf(list))
      yield* TestClock.adjust("1 second")
      assert.strictEqual(ledger.servers.inOrder().map(({ name }) => name).join(), order)
    }
    assert.isUndefined(reading.pollUnsafe())
  }))
