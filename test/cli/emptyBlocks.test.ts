import { expect, it } from "vitest"
import { explainEmptyBlocks } from "../../src/cli/price/emptyBlocks.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { outlookOf } from "../../src/domain/planning/pay/Outlook.ts"

const textFor = (used, minPot) => {
  const headers = used.map((proverGasUsed, i) => ({ number: 5 + i, proverGasUsed, proverPrice: 20_000_000_000n }))
  const pay = { shares: defaultParameters.shares, mergeWork: false, bonus: defaultParameters, minPot }
  const facts = { headers, pay, blockGas: 1_000n, blockTime: 2_000, proofTime: 1_000, costPerHour: 1n }
  return explainEmptyBlocks(facts, outlookOf(facts)).join("\n")
}

it("`price` says that its figures are for full blocks if the newest are empty, and what those pay", () => {
  expect(textFor([0n, 0n], undefined)).toMatch(/full blocks of 1000 prover gas\.\nBlocks 5 to 6 were empty.* earns 0 /)
  expect(textFor([0n, 0n], 2_000_000_000n)).toContain("earns 1.5 gwei")
  expect(textFor([0n, 500n], undefined)).toBe("")
})
