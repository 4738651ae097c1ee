import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { redundantGas } from "../../../src/domain/fees/CallGas.ts"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { expectedGas, worstGas } from "../../../src/domain/fees/ReceiptGas.ts"
import receipts from "../../e2e/documents/receipts.json" with { type: "json" }

const own = { id: "own", merges: true, maxBlocks: 128 }
const onGeth = receipts["merged, 64"].redundant - receipts["merged, 8"].redundant

it.each([
  ["UltraHonk and led runs", builtInSystems.ultrahonk, { ledRuns: true }],
  ["UltraHonk and an open race", builtInSystems.ultrahonk, { ledRuns: false }],
  ["another verifier", own, { ledRuns: true, verifierGas: { update: 280_000 } }]
])("RW-4: with %s, the blocks of a redundant proof take the gas of geth's receipts", (_, system, market) => {
  const gas = worstGas(expectedGas(system, market, "Amsterdam"), 64, 64)
  // The receipts are those of UltraHonk's verifier, whose tree takes more gas.
  const tree = system === own ? (64n - 8n) * forkGas.Amsterdam.plainTree : 0n
  expect(Number(redundantGas(gas, 64) - redundantGas(gas, 8) + tree) / onGeth).toBeCloseTo(1, 2)
})
