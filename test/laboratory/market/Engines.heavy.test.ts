/** Whole nodes and the pure functions on the same scenario. */
import { expect, it } from "vitest"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { outcomeOf, settingOf } from "./markets.ts"

const figuresOf = (
  {
    longestWait,
    medianWait,
    perBlock,
    provers: [{ earned, gas, profitPerDay, proving }],
    reserve,
    settledBlocks,
    updates
  }
) => ({
  settledBlocks,
  updates,
  medianWait,
  longestWait,
  ...perBlock,
  reserve,
  earned,
  gas,
  proving,
  profitPerDay
})

it.each([
  ["without a settlement fund", settingOf(0.1, { duration: "20 minutes" })],
  ["with one", settingOf(10, { duration: "45 minutes" }, { market: { highestBaseFee: "100 gwei" } })]
])("both engines agree within 5 %% %s", async (_, setting) => {
  const [pure, nodes] = [figuresOf(await outcomeOf(setting)), figuresOf(await outcomeOf(setting, nodeEngine))]
  const agrees = (name) => pure[name] === nodes[name] || Math.abs(Number(pure[name]) / Number(nodes[name]) - 1) <= 0.05
  const differing = Object.keys(pure).filter((name) => !agrees(name))
  expect(differing.map((name) => `${name}: ${pure[name]} and ${nodes[name]}`)).toEqual([])
}, 600_000)

it("whole nodes give the same result for the same seed", async () => {
  const setting = settingOf(0.1, { duration: "10 minutes", provers: [{ count: 2 }], demand: { spread: 0.5 } })
  expect(await outcomeOf(setting, nodeEngine)).toEqual(await outcomeOf(setting, nodeEngine))
}, 600_000)
