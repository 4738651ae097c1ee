/**
 * The view of L1 is what the contracts themselves say, over updates, turns, reverts and reorganisations; and a node
 * reads L1 once.
 */
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer, Option, Ref } from "effect"
import { unallocated } from "../../../src/domain/contracts/Audit.ts"
import { observe } from "../../../src/domain/contracts/Settlement.ts"
import { isLive } from "../../../src/domain/contracts/Registry.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { type Rollup, RollupMemory, RollupView } from "../../../src/chains/l1/RollupView.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { account, Knobs, modelPorts } from "../../prover/roles/model.ts"

const world = connectRoles.pipe(
  Layer.provideMerge(
    Layer.mergeAll(modelPorts, MemoryTransport.layer, Alarms.layer, Layer.succeed(L1PollInterval, "250 millis"))
  )
)

/** Holds the view against the contracts' own state, as of the same L1 block. */
const assertTrue = Effect.fnUntraced(function*(seen: Rollup) {
  const { hash, state, timestamp } = (yield* (yield* ModelChain).blocks)[seen.block.number]!
  assert.strictEqual(seen.block.hash, hash)
  assert.strictEqual(seen.tip.hash, state.tip.hash)
  const live = [...state.registry.records].filter(([id, { number }]) =>
    number > state.tip.number && isLive(state.registry, id)
  )
  assert.deepStrictEqual(
    seen.beyond.map(({ checkpoint: { id }, registeredAt }) => [id, registeredAt]),
    live.map(([id, { registeredAt }]) => [id, registeredAt])
  )
  assert.deepStrictEqual(seen.checkpoints, seen.beyond, "every certificate holds")
  const { accounts: [own], protocolReserve, redundancyReserve, unallocated: free } = observe(state, timestamp, [
    account
  ])
  assert.deepStrictEqual(
    [
      seen.own.credited - seen.own.claimed,
      seen.books.protocolReserve,
      seen.books.redundancyReserve,
      unallocated(seen.books)
    ],
    [own!.credit, protocolReserve, redundancyReserve, free]
  )
})

describe("the view of L1", () => {
  virtual("is what the contracts say, through updates, a revert and reorganisations", () =>
    Effect.gen(function*() {
      const { reorg, revert, settleForeign } = yield* Knobs
      const view = yield* Effect.map(Layer.build(RollupView.layer), Context.get(RollupView))
      yield* startRoles()
      for (const happens of [
        pass(15),
        settleForeign(2),
        pass(30),
        reorg(3),
        pass(20),
        revert,
        pass(30),
        reorg(1),
        pass(20)
      ]) {
        yield* Effect.andThen(happens, pass(1))
        yield* assertTrue(yield* view.present)
      }
      const { counts, own } = yield* view.present
      assert.isAbove(counts.updates, 3)
      assert.strictEqual(counts.reverts, 1)
      assert.isAbove(Number(own.credited), 0)
    }).pipe(Effect.provide(world)))

  virtual("is read once for all roles, and a restart reads only what is new", () =>
    Effect.gen(function*() {
      const l1 = yield* L1
      const chain = yield* ModelChain
      /** Every L1 block that was read, as often as it was. */
      const read = yield* Ref.make<ReadonlyArray<number>>([])
      let requests = 0
      const counting = L1.of({
        ...l1,
        events: (from, to) => {
          requests++
          return Effect.andThen(
            Ref.update(read, (all) => [...all, ...Array.from({ length: to - from + 1 }, (_, i) => from + i)]),
            l1.events(from, to)
          )
        }
      })
      const run = Effect.scoped(Effect.andThen(startRoles(), pass(110))).pipe(Effect.provideService(L1, counting))
      yield* run
      const first = yield* Ref.getAndSet(read, [])
      assert.deepStrictEqual(
        [...new Set(first)],
        Array.from({ length: Math.max(...first) }, (_, i) => i + 1),
        "every block, in order"
      )
      assert.isAtMost(requests, Math.max(...first), "with one request for each block")
      for (let i = 0; i < 100; i++) yield* Effect.andThen(chain.mine, pass(1))
      yield* run
      yield* Ref.set(read, [])
      const { number } = yield* chain.head
      yield* run
      const again = yield* Ref.get(read)
      // What L1 may still replace is read again, and as much as passes between two states that are remembered.
      assert.isAtLeast(Math.min(...again), number - 2 * 64)
    }).pipe(Effect.provide(world)))

  virtual("is read anew where what was remembered is of another chain", () =>
    Effect.gen(function*() {
      const kept = yield* Ref.make<string | undefined>(undefined)
      const memory = (change: (text: string) => string): RollupMemory => ({
        recall: () => Effect.map(Ref.get(kept), (text) => Option.map(Option.fromUndefinedOr(text), change)),
        remember: (_, text) => Ref.set(kept, text)
      })
      const chain = yield* ModelChain
      const seenWith = (change: (text: string) => string) =>
        Effect.scoped(Effect.gen(function*() {
          const view = yield* Effect.map(Layer.build(Layer.fresh(RollupView.layer)), Context.get(RollupView))
          yield* pass(1)
          return yield* view.present
        })).pipe(Effect.provideService(RollupMemory, memory(change)))
      yield* pass(60)
      for (let i = 0; i < 100; i++) yield* Effect.andThen(chain.mine, pass(1))
      const truth = yield* seenWith((text) => text)
      assert.isDefined(yield* Ref.get(kept))
      const views = yield* Effect.forEach([
        (text: string) => text,
        (text: string) => text.slice(0, -9),
        (text: string) => text.replace(/"hash":"0x.{8}/, "\"hash\":\"0x00000000")
      ], seenWith)
      for (const { beyond, counts, tip } of views)
        assert.deepStrictEqual([tip, counts, beyond.length], [truth.tip, truth.counts, truth.beyond.length])
    }).pipe(Effect.provide(world)))
})
