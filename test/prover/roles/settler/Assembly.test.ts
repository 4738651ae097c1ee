/** The settler's update shares its merge with the planner. The pool and its queue are real, and proofs are models. */
import { assert } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer } from "effect"
import * as ModelProofs from "../../../../src/laboratory/ModelProofs.ts"
import { RoleFibers } from "../../../../src/platform/process/RoleFibers.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { Jobs } from "../../../../src/prover/jobs/Jobs.ts"
import { mergeJobId, mergeRef } from "../../../../src/prover/jobs/ProofJobs.ts"
import { ProvingHost, ProvingWorker } from "../../../../src/prover/jobs/ProvingWorker.ts"
import { embeddedStore } from "../../../../src/prover/node/EmbeddedStore.ts"
import { AskedProofs } from "../../../../src/prover/roles/planner/AskedProofs.ts"
import { ProverPool } from "../../../../src/prover/roles/pool/ProverPool.ts"
import { assemble } from "../../../../src/prover/roles/settler/Assembly.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { modelPorts, modelSettling, strangersProof } from "../model.ts"

const host = Layer.succeed(ProvingHost, { name: "only", sizes: ["small", "big"], cores: 2, memory: 1e6 })
const proofs = ModelProofs.layer({ mergeTime: Duration.minutes(1) })
const world = Layer.merge(ProverPool.layer, ProvingWorker.layer).pipe(
  Layer.provideMerge(Layer.fresh(embeddedStore(":memory:"))),
  Layer.provideMerge(Layer.mergeAll(proofs, host, Alarms.layer, RoleFibers.layer)),
  Layer.provideMerge(modelPorts)
)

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
