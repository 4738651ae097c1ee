import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { QuorumCertificate } from "../../../src/domain/Checkpoint.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { openLedger } from "../../../src/rollup/ledger/StoredLedger.ts"
import { batchesUpTo, root } from "../validator/model.ts"

const [genesis, ...headers] = batchesUpTo(4).map(({ header }) => header)

it.effect("CP-6: the last block before a pause gets a checkpoint, and another one after a revert", () =>
  Effect.gen(function*() {
    const ledger = yield* openLedger({
      genesis,
      tables: { load: () => Effect.void, drop: () => Effect.void },
      checkpointInterval: 4,
      overdueAfter: "1 minute",
      domain: Effect.succeed({ chainId: 1n, registry: zeroAddress, epoch: 0n }),
      certify: () => Effect.succeed(new QuorumCertificate({ signature: "0x", signers: 1n }))
    })
    const append = (header) =>
      ledger.append(() => Effect.succeed({ header, data: null, state: undefined, store: Effect.void }))
    const numbers = (count) => {
      const all = Stream.runCollect(Stream.take(ledger.source.checkpoints(0), count))
      return Effect.map(all, (found) => found.map(({ checkpoint }) => checkpoint.number))
    }
    yield* append(headers[0])
    const first = yield* Effect.forkChild(numbers(1))
    yield* TestClock.adjust("59 seconds")
    assert.isUndefined(first.pollUnsafe())
    yield* TestClock.adjust("2 seconds")
    assert.deepStrictEqual(yield* Fiber.join(first), [1])

    yield* ledger.rebuild({ generation: 1, tip: genesis.ref, head: root.id })
    yield* Effect.forEach(headers.slice(1), append)
    assert.deepStrictEqual(yield* numbers(2), [2, 4])
  }).pipe(Effect.provide(layerSqlite(":memory:"))))
