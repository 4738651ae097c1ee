/** Whole nodes and the pure functions on the same scenario. */
import { Effect } from "effect"
import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { stretchesGas } from "../../../src/domain/contracts/Stretches.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { outcomeOf, settingOf } from "./markets.ts"
import { afterSpike, besideOutbidder } from "./races.ts"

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
  const pure = figuresOf(await outcomeOf(setting))
  const nodes = figuresOf(await outcomeOf(setting, nodeEngine))
  const agrees = (name) => pure[name] === nodes[name] || Math.abs(Number(pure[name]) / Number(nodes[name]) - 1) <= 0.05
  const differing = Object.keys(pure).filter((name) => !agrees(name))
  expect(differing.map((name) => `${name}: ${pure[name]} and ${nodes[name]}`)).toEqual([])
}, 600_000)

/** Three provers with one worker each, whom new blocks keep 89 % busy. */
const busy = (ledRuns) => {
  const scenario = { duration: "40 minutes", provers: [{ count: 3, workers: 1 }], proving: { time: "32 seconds" } }
  const terms = { settling: { blocksPerUpdate: 8, maxBlocks: 16 }, market: { highestBaseFee: "100 gwei", ledRuns } }
  return marketOf(settingOf(1, scenario, terms))
}

it.each([
  ["a busy open race", () => busy(false)],
  ["busy led runs", () => busy(true)],
  ["a race after a spike", () => afterSpike(1)],
  ["a race beside an outbidder", () => besideOutbidder("3 hours")]
])("both engines lose the same races, and agree on latency and profit, in %s", async (_, market) => {
  const pure = await Effect.runPromise(pureEngine(market()))
  const nodes = await Effect.runPromise(nodeEngine(market()))
  const profitOf = ({ provers }) => provers.reduce((sum, { profitPerDay }) => sum + Number(profitPerDay), 0)
  expect(nodes.lostRaces).toBe(pure.lostRaces)
  expect(Math.abs(nodes.medianWait / pure.medianWait - 1)).toBeLessThan(0.15)
  expect(Math.abs(profitOf(nodes) / profitOf(pure) - 1)).toBeLessThan(0.05)
}, 600_000)

it("both engines let a leader merge the blocks of its helpers, which saves their credits' gas", async () => {
  const scenario = { duration: "30 minutes", provers: [{ count: 3, workers: 1 }] }
  const setting = settingOf(1, scenario, { market: { highestBaseFee: "100 gwei", ledRuns: true } })
  const market = () => marketOf({ ...setting, system: builtInSystems.ultrahonk })
  const pure = await Effect.runPromise(pureEngine(market()))
  const nodes = await Effect.runPromise(nodeEngine(market()))
  expect(pure.helpedBlocks).toBeGreaterThan(0)
  // Helpers get other blocks in each engine. So the refunds differ by whole stretches, but not by a merge credit.
  const refundedGas = ({ perBlock, settledBlocks }) => perBlock.settlement * BigInt(settledBlocks) / 10n ** 9n
  const { parameters } = market().rollup
  const gasOfStretch = stretchesGas(parameters, 3) - stretchesGas(parameters, 2)
  expect((refundedGas(nodes) - refundedGas(pure)) % gasOfStretch).toBe(0n)
  expect(Math.abs(Number(refundedGas(nodes)) / Number(refundedGas(pure)) - 1)).toBeLessThan(0.1)
}, 600_000)

it("whole nodes give the same result for the same seed", async () => {
  const setting = settingOf(0.1, { duration: "10 minutes", provers: [{ count: 2 }], demand: { spread: 0.5 } })
  expect(await outcomeOf(setting, nodeEngine)).toEqual(await outcomeOf(setting, nodeEngine))
}, 600_000)
