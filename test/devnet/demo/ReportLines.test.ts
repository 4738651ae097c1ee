import { expect, it } from "vitest"
import { reportLines } from "../../../src/devnet/demo/ReportLines.ts"
import { inWei, seenStep } from "../../../src/devnet/scenarios/Scenario.ts"

const operators = [{ name: "prover-1", blocksProven: 1, leaves: 1, updates: 1, credited: 10n ** 18n }]
const report = { updates: [], checkpoints: 1, blocksProven: 1, proofsVerified: 2, operators, credits: [] }

it("counts in the singular and the plural", () => {
  expect(reportLines(report, 1)).toEqual([
    "1 checkpoint, 1 block proven, 2 proofs verified by L1",
    "prover-1 proved 1 block, was paid for 1, brought 1 update, and was credited 1 ETH"
  ])
})

it("says that it leaves out the proofs of stopped provers", () => {
  expect(reportLines(report, 2)[0]).toContain("1 block proven by the provers that still run")
})

it("a scenario's amounts have units for people, and stay bare wei for programs", () => {
  const seen = seenStep("the price rises", { block: 7, price: inWei(25n * 10n ** 9n) })
  expect(seen.evidence).toEqual({ block: "7", price: "25000000000" })
  expect(reportLines({ ...report, scenario: { seen: [seen] } }, 1).at(-1)).toBe(
    "seen: the price rises (block 7, price 25 gwei)"
  )
})
