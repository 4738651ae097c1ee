// @module-tag heavy
/** The simulator's gas against receipts of the real contracts. `receipts.ts` names the stand-ins. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { freshWorld, registerChain, settle as send, settleTooLate } from "../../bench/L1World.ts"
import { acceptingAll, mergeTwo, prover } from "../../bench/MergedProof.ts"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { gasOfLostRace, gasOfUpdate, honkProofGas, postingGas } from "../../src/domain/fees/ReceiptGas.ts"
import { marketOf } from "../../src/laboratory/market/Market.ts"
import { settingOf } from "./markets.ts"
import { realRollup } from "./receipts.ts"

const compare = (system, updates: ReadonlyArray<readonly [blocks: number, interval: number]>): Promise<void> =>
  Effect.gen(function*() {
    const market = marketOf(settingOf(1, {}, { market: { highestBaseFee: "100 gwei" } }, system))
    const settle = yield* realRollup(market)
    const missing = system.merges ? honkProofGas : { update: 0n, lost: 0n }
    // The first update pays for new storage.
    yield* settle(4, 4)
    for (const [blocks, interval] of updates) {
      const { shape, ...receipts } = yield* settle(blocks, interval)
      const update = gasOfUpdate(market.gas, shape) - missing.update
      const lost = gasOfLostRace(market.gas, shape) - missing.lost
      for (const [name, gas] of Object.entries({ ...postingGas, update, lost })) {
        expect(Math.abs(Number(gas) / receipts[name] - 1), `${name} of ${JSON.stringify(shape)}`).toBeLessThan(0.05)
      }
    }
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer), Effect.runPromise)

describe.each(Object.values(builtInSystems))("the gas with $id is within 5 percent", { timeout: 600_000 }, (system) => {
  it("at checkpoint intervals of 1, 4 and 320", () => compare(system, [[6, 1], [8, 4], [64, 320]]))

  it("for full updates with many checkpoints", { tags: ["long"] }, () => compare(system, [[64, 1], [64, 4]]))
})

it("a real UltraHonk proof adds the gas that the stand-in lacks", { tags: ["long"], timeout: 3_600_000 }, () =>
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
      expect.soft(Math.abs(Number(honkProofGas[name]) / added - 1), name).toBeLessThan(0.01)
    }
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer), Effect.runPromise))
