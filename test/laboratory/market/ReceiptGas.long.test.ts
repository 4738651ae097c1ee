// @module-tag realtime
/** The simulator's gas against receipts of the real contracts. `receipts.ts` names the stand-ins. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { freshWorld, registerChain, settle as send, settleTooLate } from "../../../bench/L1World.ts"
import { acceptingAll, mergeTwo, prover } from "../../../bench/MergedProof.ts"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { hasGo } from "../../support/go.ts"
import { compare } from "./compareGas.ts"

describe.each(Object.values(builtInSystems))("the gas with $id is within 5 percent", { timeout: 600_000 }, (system) => {
  it("for full updates with many checkpoints", () => compare(system, [[64, 1], [64, 4]]))
  it.skipIf(!hasGo)("under Amsterdam, on geth", () => compare(system, [[6, 1], [8, 4], [64, 320]], "Amsterdam"))
})

it("a real UltraHonk proof adds the gas that the stand-in lacks", { timeout: 3_600_000 }, () =>
  Effect.gen(function*() {
    const { bytes, genesis, headers, mergers, statement, verifier } = yield* mergeTwo(1)
    const receiptsWith = Effect.fnUntraced(function*(code, proof) {
      const world = yield* freshWorld("receipts", genesis, 1, undefined, undefined, code)
      const { checkpoints } = yield* registerChain(world, genesis, headers.slice(1))
      const update = { statement, submitter: prover, system: 1, tooFew: 0, mergers, checkpoints, ancestry: [], proof }
      return { update: yield* send(world, update), lost: yield* settleTooLate(world, update) }
    })
    const real = yield* receiptsWith(verifier, bytes)
    const standIn = yield* receiptsWith(acceptingAll(verifier), "0x000101")
    for (const name of ["update", "lost"]) {
      const added = real[name] - standIn[name]
      expect.soft(Math.abs(Number(forkGas.Osaka.honkProof[name]) / added - 1), `${name}: ${added}`).toBeLessThan(0.01)
    }
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer), Effect.runPromise))
