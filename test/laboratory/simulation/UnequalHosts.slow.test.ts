/** A whole node with a further host, in virtual time. SQLite with frequent heartbeats stands in for Postgres. */
import { expect } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Exit, Layer, Ref, Scope, Stream } from "effect"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { RoleFibers } from "../../../src/platform/process/RoleFibers.ts"
import { LeaseTerms } from "../../../src/prover/jobs/Jobs.ts"
import { ProvingHost, ProvingWorker } from "../../../src/prover/jobs/ProvingWorker.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { virtual } from "./virtual.ts"
import { worldOf } from "./world.ts"

const terms = { heartbeat: 2_000, expiry: 10_000, isShared: true }
const machine = (seconds, capacity = 1) => ({ blockTime: () => Duration.seconds(seconds), capacity, jitter: 0 })
const rig = machine(16)
const farm = machine(128, 8)
const cpus = machine(8_000, 2)

const startCluster = Effect.fnUntraced(function*(first, second) {
  const options = { name: "first", account: simulatedAccount(1), proofs: first, settling: { redundancy: false } }
  const operator = yield* Effect.provideService(makeOperator(options), LeaseTerms, { sqlite: terms, postgres: terms })
  yield* operator.start
  const scope = yield* Scope.fork(yield* Effect.scope)
  const worker = ProvingWorker.layer.pipe(
    Layer.provideMerge(ModelProofs.layer(second)),
    Layer.provide([
      RoleFibers.layer,
      Layer.succeed(ProvingHost, { name: "second", sizes: ["small", "big"], cores: 2, memory: 1_000_000 })
    ])
  )
  const built = yield* Effect.provideContext(Layer.buildWithScope(Layer.fresh(worker), scope), operator.ports)
  const view = Effect.flatMap(Stream.runHead(Context.get(operator.roles, TreePlanner).changes()), Effect.fromOption)
  const finished = ({ begun, interrupted }) => Ref.getUnsafe(begun).length - Ref.getUnsafe(interrupted).length
  return {
    view,
    /** The most blocks by which the proofs were behind, during some minutes. */
    lagIn: Effect.fnUntraced(function*(minutes) {
      const end = (yield* Clock.currentTimeMillis) + 60_000 * minutes
      let most = 0
      while ((yield* Clock.currentTimeMillis) < end) {
        const { head, provenTo } = yield* Effect.delay(view, "10 seconds")
        most = Math.max(most, head.number - provenTo.number)
      }
      return most
    }),
    proofs: () => [operator.prover, Context.get(built, ModelProofs.ModelProver)].map(finished),
    stopSecond: Scope.close(scope, Exit.void)
  }
})

const blocksEvery = (seconds) =>
  Effect.provide(
    worldOf("hosts", {
      ledger: { blockTime: Duration.seconds(seconds), length: 1_000 },
      chain: { slot: Duration.seconds(12) }
    })
  )

virtual("ND-4: CPUs never hold up the tip beside a rig, and prove when the rig is gone", () =>
  Effect.gen(function*() {
    // Three blocks wait, so the CPUs begin two before anything is known of them.
    yield* Effect.sleep("80 seconds")
    const cluster = yield* startCluster(cpus, rig)
    expect(yield* cluster.lagIn(4)).toBeLessThanOrEqual(6)
    expect(yield* cluster.lagIn(3)).toBeLessThanOrEqual(2)
    expect(cluster.proofs()[0]).toBe(0)
    expect(yield* cluster.view).toMatchObject({ capacity: 1 })
    yield* cluster.stopSecond
    yield* cluster.lagIn(1)
    expect(cluster.proofs()[0]).toBe(2)
  }).pipe(blocksEvery(24)))

virtual(
  "ND-4, OC-3: a rig and a farm keep up with a block every 12 s, which neither can alone",
  () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(rig, farm)
      expect(yield* cluster.lagIn(15)).toBeLessThanOrEqual(14)
      expect(Math.min(...cluster.proofs())).toBeGreaterThanOrEqual(15)
    }).pipe(blocksEvery(12))
)

virtual("ND-4: an equal host that seems very slow after a hard block gets work again", () =>
  Effect.gen(function*() {
    const withHardBlock = { ...rig, blockTime: ({ header }) => Duration.seconds(header.number === 2 ? 200 : 16) }
    yield* Effect.sleep("40 seconds")
    const cluster = yield* startCluster(withHardBlock, withHardBlock)
    yield* cluster.lagIn(11)
    expect(yield* cluster.lagIn(1)).toBeLessThanOrEqual(3)
  }).pipe(blocksEvery(12)))
