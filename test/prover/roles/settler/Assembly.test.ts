/** The settler's update shares its merge with the planner. The pool and its queue are real, and proofs are models. */
import { assert } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer } from "effect"
import * as ModelProofs from "../../../../src/laboratory/ModelProofs.ts"
import { RoleFibers } from "../../../../src/platform/process/RoleFibers.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import { Purse } from "../../../../src/proofs/Purse.ts"
import { Jobs } from "../../../../src/prover/jobs/Jobs.ts"
import { mergeJobId, mergeRef } from "../../../../src/prover/jobs/ProofJobs.ts"
import { ProvingHost, ProvingWorker } from "../../../../src/prover/jobs/ProvingWorker.ts"
import { embeddedStore } from "../../../../src/prover/node/EmbeddedStore.ts"
import { AskedProofs } from "../../../../src/prover/roles/planner/AskedProofs.ts"
import { ProverPool } from "../../../../src/prover/roles/pool/ProverPool.ts"
import { assemble } from "../../../../src/prover/roles/settler/Assembly.ts"
import { openPurchases, Purchases } from "../../../../src/prover/store/Purchases.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { modelPorts, modelSettling, strangersProof } from "../model.ts"

const host = Layer.succeed(ProvingHost, { name: "only", sizes: ["small", "big"], cores: 2, memory: 1e6 })
const proofs = ModelProofs.layer({ mergeTime: Duration.minutes(1) })
const worldWith = (system, purchases) =>
  Layer.merge(ProverPool.layer, ProvingWorker.layer).pipe(
    Layer.provideMerge(purchases),
    Layer.provideMerge(Layer.fresh(embeddedStore(":memory:"))),
    Layer.provideMerge(Layer.mergeAll(system, host, Alarms.layer, RoleFibers.layer)),
    Layer.provideMerge(modelPorts)
  )
const world = worldWith(proofs, Purchases.layerNone)

const parts = [strangersProof(1), strangersProof(2)]
const plan = { pieces: parts, checkpoints: [], endIsCheckpoint: true }
const atom = { kind: "merge", from: 0, to: 2 }

const startAssembly = Effect.tap(Effect.forkChild(assemble(modelSettling.parameters, plan)), () => pass(20))

for (const why of ["superseded", "yielded"]) {
  virtual(`an update makes its merge again if the planner has dropped it as ${why}`, () =>
    Effect.gen(function*() {
      const pool = yield* ProverPool
      const asked = yield* AskedProofs.make(pool)
      yield* asked.ask(atom, { kind: "merge", parts }, Effect.ignore(pool.merge({ parts })))
      const assembling = yield* startAssembly
      yield* asked.drop(atom, why)
      const { update } = yield* Fiber.join(assembling)
      assert.strictEqual(update.statement.to.number, 2)
      const { attempts } = yield* Effect.fromOption(yield* (yield* Jobs).get(mergeJobId(mergeRef(parts))))
      assert.deepStrictEqual(attempts.map(({ outcome }) => outcome), ["cancelled", "done"])
    }).pipe(Effect.provide(world)))
}

virtual("an update fails if its merge is cancelled for another reason", () =>
  Effect.gen(function*() {
    const assembling = yield* startAssembly
    yield* (yield* ProverPool).cancel({ blocks: [], merges: [mergeRef(parts)], reason: "the operator wants it" })
    assert.include((yield* Effect.flip(Fiber.join(assembling))).message, "cancelled: the operator wants it")
  }).pipe(Effect.provide(world)))

/** A node that buys each merge for 40 wei, and the final proof for `finalPrice`. */
const buyingWorld = (finalPrice) => {
  const bought = (price, make) => (...inputs) =>
    Effect.andThen(Purse.use(({ buy }) => buy("an order", price)), make(...inputs))
  const system = ProofSystem.useSync((model) => ({
    ...model,
    merge: bought(40n, model.merge),
    proveForL1: bought(finalPrice, model.proveForL1)
  }))
  const model = ModelProofs.layer({ mergeTime: Duration.seconds(1), submissionTime: Duration.seconds(1) })
  return worldWith(
    Layer.provide(Layer.effect(ProofSystem, system), model),
    Layer.effect(Purchases, openPurchases({ dailyBudget: 10n ** 18n, atLoss: false }))
  )
}

for (const [finalPrice, outcome] of [[70n, /^assembled$/], [71n, /would cost 71 wei to buy, and earns 70 wei/]]) {
  virtual(
    `OC-8: two merges for 40 wei each and a final proof for ${finalPrice} wei share a limit of 150 wei`,
    () =>
      Effect.gen(function*() {
        const assembly = assemble(modelSettling.parameters, { ...plan, pieces: [...parts, strangersProof(3)] }, 150n)
        assert.match(yield* Effect.match(assembly, { onSuccess: () => "assembled", onFailure: String }), outcome)
      }).pipe(Effect.provide(buyingWorld(finalPrice)))
  )
}
