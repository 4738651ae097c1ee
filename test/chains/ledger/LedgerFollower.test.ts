/** A reader of blocks over HTTP, whose connections are lost now and then. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, identity, Stream } from "effect"
import { HttpClient } from "effect/http"
import type { Header } from "../../../src/domain/Block.ts"
import { DevnetLedger } from "../../../src/devnet/ledger/DevnetLedger.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { followBlocks } from "../../../src/chains/ledger/LedgerFollower.ts"
import type { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import {
  blocks,
  chainOf,
  config as full,
  n,
  produce,
  rebuildTo,
  registered,
  withLedger
} from "../../devnet/ledger/devnet.ts"
import { inMemory } from "../../devnet/ledger/inMemory.ts"

const config = new DevnetLedgerConfig({ ...full, validators: 1, transfersPerBlock: 0 })

/** Follows the ledger from a block that is never replaced. */
const follow = Effect.fnUntraced(
  function*(from: number, change: (ledger: LedgerSource["Service"]) => LedgerSource["Service"] = identity) {
    const { client, cut, mend } = yield* inMemory()
    const ledger = change(
      yield* Effect.provideService(RemoteLedger.make("http://ledger.example/"), HttpClient.HttpClient, client)
    )
    const seen: Array<Header> = []
    const troubles: Array<string | null> = []
    const following = followBlocks(ledger, {
      from: () => n(from),
      onTrouble: (reason) => Effect.sync(() => troubles.push(reason))
    })
    yield* Effect.forkChild(Stream.runForEach(following, (header) => Effect.sync(() => seen.push(header))), {
      startImmediately: true
    })
    return { cut, mend, seen, troubles, numbers: () => seen.map(({ number }) => Number(number)) }
  }
)

describe("followBlocks", () => {
  it.effect("after a lost connection, it goes on without repeating a block, and says why it waited", () =>
    withLedger(
      Effect.scoped(Effect.gen(function*() {
        const { cut, mend, numbers, troubles } = yield* follow(0)
        yield* produce(4)
        for (let i = 0; i < 3; i++) {
          yield* cut
          yield* produce(1)
          yield* mend
          yield* produce(1)
        }
        assert.deepStrictEqual(numbers(), Array.from({ length: 11 }, (_, i) => i))
        assert.deepStrictEqual([...new Set(troubles)], [null, "ledger.example: the line is cut"])
        assert.isNull(troubles.at(-1))
      })),
      { config }
    ))

  it.effect("leaves out earlier blocks than it has asked for, also after a lost connection", () =>
    withLedger(
      Effect.scoped(Effect.gen(function*() {
        const { cut, mend, numbers } = yield* follow(3, (ledger) => ({ ...ledger, blocks: () => ledger.blocks(n(0)) }))
        yield* produce(5)
        yield* cut
        yield* produce(1)
        yield* mend
        yield* produce(1)
        assert.deepStrictEqual(numbers(), [3, 4, 5, 6, 7])
      })),
      { config }
    ))

  it.effect("CP-4: after a lost connection, it returns replaced blocks before the chain is as long as it was", () =>
    withLedger(
      Effect.scoped(Effect.gen(function*() {
        const { cut, mend, numbers } = yield* follow(0)
        yield* produce(8)
        yield* cut
        yield* rebuildTo(3, 1)
        yield* mend
        yield* produce(1)
        assert.deepStrictEqual(numbers().slice(9), [4])
      })),
      { config, ...registered }
    ))

  it.effect("CP-4: after random blocks, rebuilds and lost connections, it ends up with the ledger's chain", () =>
    Effect.forEach([1, 2, 3, 4], (seed) =>
      withLedger(
        Effect.scoped(Effect.gen(function*() {
          const random = seededRandom("followers", `${process.env.LIGNUM_TEST_SEED ?? "1"}/${seed}`)
          const { status } = yield* DevnetLedger
          const head = Effect.map(status, ({ tip }) => Number(tip.number))
          const { cut, mend, seen } = yield* follow(2)
          yield* produce(3)
          for (let step = 0; step < 16; step++) {
            const dice = random.integer(7)
            if (dice < 3) yield* produce(1 + random.integer(3))
            else if (dice < 4) yield* cut
            else if (dice < 5) yield* mend
            else yield* rebuildTo(1 + random.integer(yield* head), step, config)
          }
          yield* mend
          yield* produce(3)
          const chain = yield* blocks(2, (yield* head) - 1)
          assert.deepStrictEqual(
            chainOf(seen).map(({ hash }) => hash),
            chain.map(({ header }) => header.hash),
            `seed ${seed}`
          )
          seen.forEach(({ hash, number }, i) => {
            const before = seen.slice(0, i).findLast((one) => one.number <= number)
            assert.isFalse(
              before?.hash === hash,
              `seed ${seed}: block ${number} is returned again, and was not replaced`
            )
          })
        })),
        { config, ...registered }
      ), { discard: true }))
})
