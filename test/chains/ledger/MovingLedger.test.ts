import { assert, it } from "@effect/vitest"
import { Effect, Logger, Queue, Stream, SubscriptionRef } from "effect"
import { TestClock } from "effect/testing"
import { failover } from "../../../src/chains/ledger/Failover.ts"
import { followBlocks } from "../../../src/chains/ledger/LedgerFollower.ts"
import { followLedger } from "../../../src/chains/ledger/MovingLedger.ts"
import { counterBlocks } from "../../proofs/counter.ts"

const headers = counterBlocks(1n, 1n, 1n, 1n).map(({ header }) => header)

/** Each server has as many blocks as its name says, and keeps its stream open. */
const connect = (urls: string, change) =>
  Effect.sync(() => {
    const serverOf = (name: string) => ({
      name,
      blocks: (from) => Stream.concat(Stream.fromIterable(headers.slice(from - 1, Number(name))), Stream.never)
    })
    return failover(urls.split(",").map((name) => change(serverOf(name))))
  })

it.effect("a reader leaves servers that still answer, and gets each block once", () =>
  Effect.gen(function*() {
    const urls = yield* SubscriptionRef.make("1")
    const ledger = yield* followLedger(SubscriptionRef.changes(urls), connect)
    const read = yield* Stream.toQueue(followBlocks(ledger, { from: () => 1 }), { capacity: "unbounded" })
    assert.strictEqual((yield* Queue.take(read)).number, 1)
    for (const [list, number] of [["2,0", 2], ["3,1", 3], ["4", 4]] as const) {
      yield* SubscriptionRef.set(urls, list)
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual((yield* Queue.take(read)).number, number)
      assert.strictEqual(ledger.name ?? ledger.servers.inOrder().map(({ name }) => name).join(), list)
    }
  }).pipe(Effect.provide(Logger.layer([]))))
