/** A verifier that never answers, in the proof systems as a node builds them. */
import { assert, describe } from "@effect/vitest"
import { Cause, Clock, Context, Duration, Effect, Fiber, Layer } from "effect"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { OutputCheck } from "../../../src/prover/jobs/Jobs.ts"
import { blockJob, perform, proofCheck } from "../../../src/prover/jobs/ProofJobs.ts"
import { inRollupsOrder } from "../../../src/prover/node/ProofPorts.ts"
import { account, modelPorts } from "../roles/model.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"

const asInNode = (fields) =>
  Effect.flatMap(ProofSystem, (system) => inRollupsOrder([{ ...system, ...fields }], { proofSystems: {} }))

/** The end of a step, and the minutes until then. The step gets a day. */
const endOf = Effect.fnUntraced(function*(step) {
  const began = yield* Clock.currentTimeMillis
  const exit = yield* Effect.timeout(Fiber.await(yield* Effect.forkChild(step)), "1 day")
  return { exit, minutes: ((yield* Clock.currentTimeMillis) - began) / 60_000 }
})

describe("ND-4: a verification that hangs", () => {
  for (const step of ["verify", "verifyAncestry", "verifyForL1", "merge", "proveForL1"]) {
    virtual(`in ${step} is ended after ten minutes, and the proof is not called invalid`, () =>
      Effect.gen(function*() {
        let ended = 0
        const hang = () => Effect.onInterrupt(Effect.never, () => Effect.sync(() => ended++))
        const system = Context.get(yield* asInNode({ mergeWork: false, updateWork: false, [step]: hang }), ProofSystem)
        const { exit, minutes } = yield* endOf(system[step]())
        const error = Cause.squash(exit.cause)
        assert.deepStrictEqual([minutes, ended], [10, 1])
        assert.strictEqual(error._tag, step.startsWith("verify") ? "VerificationHung" : "ProvingFailed")
        assert.include(error.message, "the verifier of groth16 gave no answer in 10m")
      }).pipe(Effect.provide(modelPorts)))
  }

  virtual(
    "fails the attempt of the job whose output it checks, at the system's own limit",
    () =>
      Effect.gen(function*() {
        yield* pass(6)
        const system = yield* ProofSystem
        const spec = yield* blockJob(system, yield* (yield* LedgerSource).witness(1), account)
        const output = yield* perform([system], spec, () => Effect.void)
        const hanging = yield* asInNode({ verify: () => Effect.never, verifyLimit: Duration.minutes(30) })
        const built = yield* Effect.provideContext(Layer.build(Layer.fresh(proofCheck)), hanging)
        const { exit, minutes } = yield* endOf(Effect.flip(Context.get(built, OutputCheck)(spec, output)))
        assert.deepStrictEqual([exit.value?._tag, minutes], ["OutputInvalid", 30])
      }).pipe(Effect.provide(modelPorts))
  )

  virtual("is not seen in a merge or an update that is a job", () =>
    Effect.gen(function*() {
      const slow = () => Effect.sleep("2 hours")
      const fields = { mergeWork: true, updateWork: true, merge: slow, proveForL1: slow }
      const { merge, proveForL1 } = Context.get(yield* asInNode(fields), ProofSystem)
      for (const step of [merge, proveForL1]) assert.strictEqual((yield* endOf(step())).exit._tag, "Success")
    }).pipe(Effect.provide(modelPorts)))
})
