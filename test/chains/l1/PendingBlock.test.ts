/** A rival's update that stays in the pending block, and that no builder takes. In virtual time. */
import { assert, describe } from "@effect/vitest"
import { Clock, Effect, Layer, Option, Result } from "effect"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { CallRefused, L1, outOfGas } from "../../../src/chains/l1/L1.ts"
import { type BlockTag, DryRuns, nextTurn } from "../../../src/chains/l1/account/PendingBlock.ts"
import type { Turn } from "../../../src/domain/settling/Turn.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import * as ModelL1 from "../../../src/laboratory/ModelL1.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { prover } from "../../domain/builders.ts"
import { account, Knobs, modelPorts } from "../../prover/roles/model.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { deedsOf, said } from "../../laboratory/simulation/world.ts"

const proven = new CallRefused({ error: "AlreadyProven(4, 8)" })
const parked = (block: BlockTag) => block === "pending" ? Effect.fail(proven) : Effect.succeed(500_000n)

/** An update from the tip to a block, of which half the blocks are too few. */
const updateTo = Effect.fnUntraced(function*(to: number) {
  const { kind, update } = yield* (yield* Knobs).updateTo(to)
  return { kind, update: { ...update, tooFew: update.statement.leaves.length >> 1 } }
})

describe("a dry run beside a parked update", () => {
  virtual(
    "gives way for three slots, however the update grows and whatever small update is included",
    () =>
      Effect.gen(function*() {
        yield* pass(120)
        const dryRuns = new DryRuns()
        const passes = (to: number) =>
          Effect.flatMap(updateTo(to), (call) => Effect.isSuccess(dryRuns.run(call, parked)))
        assert.isFalse(yield* passes(8))
        yield* pass(20)
        yield* (yield* Knobs).settleForeign(2)
        yield* pass(15)
        assert.isFalse(yield* passes(10))
        yield* pass(1)
        assert.isTrue(yield* passes(12))
        yield* (yield* Knobs).settleForeign(8)
        assert.isFalse(yield* passes(12), "a rival that settles the blocks earns a new wait")
      }).pipe(Effect.provide(modelPorts))
  )

  virtual("treats every other call alike, and forgets a rival after an hour", () =>
    Effect.gen(function*() {
      const dryRuns = new DryRuns()
      const seen: Array<boolean> = []
      for (const seconds of [0, 35, 1, 3_600]) {
        yield* pass(seconds)
        seen.push(yield* Effect.isSuccess(dryRuns.run({ kind: "announce" }, parked)))
      }
      assert.deepStrictEqual(seen, [false, false, true, false])
    }))

  virtual("asks for enough gas for the case that the parked update is not included", () =>
    Effect.gen(function*() {
      const run = (latest: Effect.Effect<bigint, CallRefused>) =>
        new DryRuns().run({ kind: "flag" }, (block) => block === "pending" ? Effect.succeed(300n) : latest)
      assert.strictEqual(yield* run(Effect.succeed(500n)), 500n)
      assert.strictEqual(yield* run(Effect.fail(new CallRefused({ error: "TooEarly()" }))), 300n)
      assert.strictEqual(
        (yield* Effect.flip(run(Effect.fail(new CallRefused({ error: outOfGas })))))._tag,
        "CallRefused"
      )
    }))
})

describe("the turn", () => {
  const race = (endsAt: bigint): Turn => ({
    inFallback: false,
    index: 0,
    holder: Option.none(),
    endsAt: Option.some(endsAt)
  })
  const turnOf = (holder: number, index = 0): Turn => ({
    ...race(10n),
    inFallback: true,
    index,
    holder: Option.some(prover(holder))
  })
  const cases: ReadonlyArray<readonly [string, Turn, Turn, boolean, BlockTag]> = [
    ["keeps the race's end although a parked update would move it", race(20n), race(18_000n), true, "latest"],
    ["keeps its holder although a parked deregistration would change it", turnOf(1), turnOf(2), true, "latest"],
    ["begins with the pending block", race(10n), turnOf(1), true, "pending"],
    ["passes on with the pending block", turnOf(1), turnOf(2, 1), true, "pending"],
    ["is not read from the pending block long before its end", race(600n), turnOf(1), true, "latest"],
    ["is read from it on a chain that makes no empty blocks", race(600n), turnOf(1), false, "pending"]
  ]
  for (const [story, latest, pending, fillsSlots, counts] of cases) {
    virtual(
      story,
      () =>
        Effect.map(nextTurn((block) => Effect.succeed({ latest, pending }[block]), fillsSlots), (turn) => {
          assert.strictEqual(turn, { latest, pending }[counts])
        })
    )
  }
})

const node = connectRoles.pipe(Layer.provideMerge(
  Layer.mergeAll(modelPorts, Alarms.layer, MemoryTransport.layer, Layer.succeed(L1PollInterval, "1 second"))
))

virtual(
  "a node settles beside a parked update that always covers its own, and cancels nothing",
  () =>
    Effect.gen(function*() {
      const chain = yield* ModelChain
      const refusedAt: Array<number> = []
      const attempt: typeof chain.attempt = Effect.fnUntraced(function*(call, sender, behind) {
        if (behind === "latest" || call.kind !== "update") return yield* chain.attempt(call, sender, behind)
        refusedAt.push((yield* Clock.currentTimeMillis) / 1_000)
        const { number } = call.update.statement.to
        const effects = [{ _tag: "AlreadyProven", submitter: sender, toNumber: number, tipNumber: number }] as const
        return Result.succeed({ gas: 100_000n, effects })
      })
      const port = Layer.provide(ModelL1.layer(account), Layer.succeed(ModelChain, { ...chain, attempt }))
      yield* Effect.provideService(startRoles(), L1, yield* Effect.provide(L1, port))
      yield* pass(150)
      const waited = (yield* said("StateUpdated"))[0]!.time - refusedAt[0]!
      assert.isTrue(waited >= 36 && waited <= 48, `${waited} s`)
      assert.notInclude(yield* deedsOf(account), "nothing")
    }).pipe(Effect.provide(node))
)
