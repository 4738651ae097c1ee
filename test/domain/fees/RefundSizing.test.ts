import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { noMarketRules, refundGas } from "../../../src/domain/contracts/MarketRules.ts"
import { expectedGas, gasOfUpdate } from "../../../src/domain/fees/ReceiptGas.ts"
import { depositRules, refundFor } from "../../../src/domain/fees/RefundSizing.ts"

const { groth16, ultrahonk } = builtInSystems

const rulesFor = (updateBlocks, checkpointInterval) => {
  const refunds = [ultrahonk, groth16].map((system) => {
    return refundFor(expectedGas(system, noMarketRules), { ...system, updateBlocks, checkpointInterval })
  })
  return { ...noMarketRules, refundMaxBaseFee: 1n, updateBlocks, refunds }
}

it.each([64, 128])("RW-11: Groth16's largest update gets an eighth on top if a full one has %i blocks", (size) => {
  const cost = gasOfUpdate(expectedGas(groth16, noMarketRules), { blocks: 64, checkpoints: 16, headers: 0 })
  expect(Number(refundGas(rulesFor(size, 4), 64, 0n, { system: 2 })) / Number(cost)).toBeCloseTo(1.125, 3)
})

it("RW-11: deposits pay for the most expensive proof system, and for its ancestry", () => {
  const rules = rulesFor(64, 320)
  const refunds = [256, 192, 128, 64, 0].map((distance) => refundGas(rules, 64, 0n, { system: 2, distance }))
  const deposited = 5n * refundGas(depositRules(rules, 320), 64)
  expect(Number(deposited) / Number(refunds.reduce((sum, each) => sum + each))).toSatisfy((x) => x >= 1 && x < 1.01)
})
