/** What every ledger owes its readers: the devnet's own, and the same one over HTTP. */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Stream } from "effect"
import { HttpClient } from "effect/http"
import type { Header } from "../../../src/domain/Block.ts"
import type { CertifiedCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { DevnetLedger } from "../../../src/devnet/ledger/DevnetLedger.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import {
  blocks,
  chainOf,
  checkpoints,
  config as full,
  genesisId,
  n,
  produce,
  rebuildTo,
  registered,
  withLedger as withDevnetLedger
} from "../../devnet/ledger/devnet.ts"
import { inMemory } from "../../devnet/ledger/inMemory.ts"

const config = new DevnetLedgerConfig({ ...full, validators: 1, transfersPerBlock: 0 })

/** The devnet's own ledger, where the one under test is another. */
class Local extends Context.Service<Local, typeof LedgerSource.Service>()("test/LocalLedger") {}

const onLocal = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.flatMap(Local, (local) => Effect.provideService(effect, LedgerSource, local))

const asItIs = Layer.effectContext(
  Effect.map(LedgerSource, (source) => Context.make(Local, source).pipe(Context.add(LedgerSource, source)))
)

const overHttp = Layer.effectContext(Effect.gen(function*() {
  const local = yield* LedgerSource
  const { client } = yield* inMemory()
  const remote = yield* Effect.provideService(RemoteLedger.make("http://ledger.example"), HttpClient.HttpClient, client)
  return Context.make(Local, local).pipe(Context.add(LedgerSource, remote))
}))

const ledgers = [["DevnetLedger", asItIs], ["RemoteLedger", overHttp]] as const

/** Lets everybody go on until they wait for time to pass. */
const settled = Effect.repeat(Effect.yieldNow, { times: 500 })

/** A reader that takes whatever a stream gives. */
const collect = <A, E, R>(stream: Stream.Stream<A, E, R>) =>
  Effect.gen(function*() {
    const seen: Array<A> = []
    yield* Effect.forkChild(Stream.runForEach(stream, (item) => Effect.sync(() => seen.push(item))), {
      startImmediately: true
    })
    yield* settled
    return seen
  })

const ref = ({ hash, number, parentHash }: Header) => ({ number: Number(number), hash, parent: parentHash })
const id = ({ checkpoint }: CertifiedCheckpoint) => ({
  number: Number(checkpoint.number),
  hash: checkpoint.id,
  parent: checkpoint.parent
})
const refs = (from: number) => Effect.map(LedgerSource, (source) => source.blocks(n(from)).pipe(Stream.map(ref)))
const ids = (after: number) => Effect.map(LedgerSource, (source) => source.checkpoints(n(after)).pipe(Stream.map(id)))

/** No item is given twice unless it was replaced meanwhile, and each continues the one before it. */
const assertOrderly = (seen: ReadonlyArray<ReturnType<typeof ref> | ReturnType<typeof id>>, what: string) => {
  let chain: ReadonlyArray<(typeof seen)[number]> = []
  for (const item of seen) {
    assert.isUndefined(
      chain.find((one) => one.number === item.number && one.hash === item.hash),
      `${what}: ${item.number} was given and not replaced`
    )
    chain = [...chain.filter(({ number }) => number < item.number), item]
    if (chain.length > 1)
      assert.strictEqual(
        item.parent,
        chain[chain.length - 2]!.hash,
        `${what}: ${item.number} continues the one before it`
      )
  }
}

for (const [name, layer] of ledgers) {
  const withLedger = <A, E, R>(body: Effect.Effect<A, E, R>, of = config) =>
    withDevnetLedger(Effect.scoped(Effect.provide(body, layer)), { config: of, ...registered })

  describe(`${name}: the port's contract`, () => {
    it.effect("a late reader gets all blocks and then the live ones, without gap or repetition", () =>
      withLedger(Effect.gen(function*() {
        yield* produce(5)
        const readers = yield* Effect.forEach([0, 3, 5, 6, 9], (from) => Effect.flatMap(refs(from), collect))
        yield* produce(7)
        yield* settled
        for (const [i, from] of [0, 3, 5, 6, 9].entries()) {
          assert.deepStrictEqual(
            readers[i]!.map(({ number }) => number),
            Array.from({ length: 13 - from }, (_, k) => from + k)
          )
          assertOrderly(readers[i]!, `from ${from}`)
        }
      })))

    it.effect("genesis, witnesses and checkpoints are what the ledger has; what it does not have is unavailable and says so", () =>
      withLedger(Effect.gen(function*() {
        const source = yield* LedgerSource
        const local = yield* Local
        yield* produce(5)
        assert.deepStrictEqual(yield* source.genesis, yield* local.genesis)
        assert.deepStrictEqual(yield* source.witness(n(3)), yield* local.witness(n(3)))
        assert.deepStrictEqual(yield* checkpoints(0, 2), yield* onLocal(checkpoints(0, 2)))
        assert.deepStrictEqual((yield* checkpoints(2, 1)).map((each) => id(each).number), [4])
        assert.include((yield* Effect.flip(source.witness(n(6)))).message, "newest block is 5")
        assert.include((yield* Effect.flip(source.witness(n(0)))).message, "genesis")
      })))

    it.effect("CP-4: readers at the newest block hear of a rebuild at once; one that waits for a later block hears of those before it", () =>
      withLedger(Effect.gen(function*() {
        yield* produce(6)
        const all = yield* Effect.flatMap(refs(0), collect)
        const waiting = yield* Effect.flatMap(refs(9), collect)
        const certified = yield* Effect.flatMap(ids(0), collect)
        yield* onLocal(rebuildTo(3, 1))
        yield* produce(2)
        yield* settled
        assert.deepStrictEqual(all.map(({ number }) => number), [0, 1, 2, 3, 4, 5, 6, 4, 5])
        assert.deepStrictEqual(waiting.map(({ number }) => number), [4, 5])
        assert.deepStrictEqual(certified.map(({ number }) => number), [2, 4, 6, 4])
        assertOrderly(all, "all")
        assertOrderly(certified, "certified")
        assert.deepStrictEqual(
          chainOf(all).map(({ hash }) => hash),
          (yield* onLocal(blocks(0, 6))).map(({ header }) => header.hash)
        )
      })))

    it.effect("CP-4: where blocks stay, new checkpoints replace all checkpoints after their parent, also those with other numbers", () =>
      withDevnetLedger(
        Effect.scoped(Effect.provide(
          Effect.gen(function*() {
            yield* produce(6)
            const seen = yield* Effect.flatMap(ids(0), collect)
            yield* settled
            yield* onLocal(rebuildTo(1, 1))
            yield* produce(2)
            yield* settled
            assert.deepStrictEqual(seen.map(({ number }) => number), [2, 4, 6, 3, 4, 6, 8])
            assert.strictEqual(seen[3]!.parent, genesisId)
          }),
          layer
        )),
        { config, ...registered, isProvable: () => Effect.succeed(true) }
      ))

    it.effect("CP-4: after random blocks and rebuilds, every reader ends up with the ledger's chain and was given nothing twice", () =>
      Effect.forEach(Array.from({ length: 4 }, (_, seed) => seed), (seed) => withLedger(Effect.gen(function*() {
        const random = seededRandom("readers", `${process.env.LIGNUM_TEST_SEED ?? "1"}/${seed}`)
        const ledger = yield* DevnetLedger
        yield* produce(3)
        const head = Effect.map(ledger.status, ({ tip }) => Number(tip.number))
        const readers: Array<
          { readonly what: string; readonly from: number; readonly seen: Array<ReturnType<typeof ref>> }
        > = []
        const certified: Array<{ readonly what: string; readonly seen: Array<ReturnType<typeof id>> }> = []
        let generation = 0
        for (let step = 0; step < 16; step++) {
          const dice = random.integer(6)
          if (dice < 3) yield* produce(1 + random.integer(3))
          // Readers begin behind what was proven: nothing up to block 2 is ever replaced here.
          else if (dice < 5) {
            const tip = (yield* onLocal(blocks(2 + random.integer((yield* head) - 1), 1)))[0]!.header.ref
            // After a revert, not every checkpoint is of a multiple of the interval.
            const live = chainOf(yield* onLocal(Effect.flatMap(ids(0), collect)))
            yield* ledger.rebuild({
              tip,
              head: live.findLast(({ number }) => number <= tip.number)?.hash ?? genesisId,
              generation: ++generation
            })
          } else {
            const from = random.integer(4)
            readers.push({
              what: `seed ${seed}, blocks from ${from} since step ${step}`,
              from,
              seen: yield* Effect.flatMap(refs(from), collect)
            })
            certified.push({
              what: `seed ${seed}, checkpoints since step ${step}`,
              seen: yield* Effect.flatMap(ids(0), collect)
            })
          }
        }
        yield* produce(3)
        yield* settled
        const chain = yield* onLocal(blocks(0, (yield* head) + 1))
        for (const { from, seen, what } of readers) {
          assertOrderly(seen, what)
          assert.deepStrictEqual(
            chainOf(seen).map(({ hash }) => hash),
            chain.slice(from).map(({ header }) => header.hash),
            what
          )
        }
        for (const { seen, what } of certified) {
          assertOrderly(seen, what)
          const last = chainOf(seen).map(({ hash }) => hash)
          assert.deepStrictEqual(
            last,
            (yield* onLocal(checkpoints(0, last.length))).map(({ checkpoint }) => checkpoint.id),
            what
          )
        }
      })), { discard: true }))
  })
}
