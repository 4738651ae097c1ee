/** A booking takes 48,000 gas under Osaka. Under Amsterdam it takes 65,000, or 150,000 up to 0.12.0. Each led run has one. */
import { describe, expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { expectedGas, gasOfUpdate, statedGas } from "../../../src/domain/fees/ReceiptGas.ts"
import { prepaidBooking, refundFor } from "../../../src/domain/fees/RefundSizing.ts"
import { repricedGas } from "../../../src/domain/fees/Repricing.ts"

const { groth16 } = builtInSystems
const led = { ...noMarketRules, updateBlocks: 10, leadTime: 300, refundMaxBaseFee: 7n }
const earlier = { ...led, vaultRevision: 3 }
const rotating = { ...led, rotates: true }
const race = { ...led, leadTime: undefined }

describe("RW-11: the refund has the booking's gas in its blocks", () => {
  const gas = { block: 7_000n, checkpoint: 0n, ancestry: 11n, ancestryProof: 13n, headersPerProof: 5 }

  // Without a booking, a block of a full update costs 7,000 + 40,000 gas. The margin is an eighth of the cost.
  it.each([
    ["none without a booking", undefined, {}, 7_000 + 5_875],
    ["a tenth in each of ten blocks", 8_000n, {}, 7_800 + 5_975],
    ["rounded up", 8_001n, {}, 7_801 + 5_975],
    ["rounded up by at most one gas", 8_010n, {}, 7_801 + 5_975],
    // A block costs 7,800 + 80,000 gas. Five blocks get half of the fixed part, so each gets a fifth of the other half.
    ["a tenth even if an update has at most five blocks", 8_000n, { maxBlocks: 5 }, 7_800 + 10_975 + 40_000]
  ])("%s", (_, booking, limit, blockGas) => {
    const pace = { updateBlocks: 10, checkpointInterval: 10, maxBlocks: 64, ...limit }
    expect(refundFor({ ...gas, booking, update: 400_000n + (booking ?? 0n) }, pace))
      .toEqual({ updateGas: 400_000, blockGas, ancestryGas: 11, stepGas: 13, stepHeaders: 5 })
  })
})

it.each([
  ["nothing if it settles the whole run", led, 10, 3n, 0n],
  ["a tenth after one earlier block", earlier, 9, 3n, 45_000n],
  ["nine tenths if it has only the last block", earlier, 1, 3n, 405_000n],
  ["at most the refunded base fee", earlier, 9, 8n, 105_000n],
  ["whole gas, rounded down", { ...earlier, updateBlocks: 7 }, 5, 1n, 42_857n],
  ["less in a new rollup", led, 9, 3n, 19_500n],
  ["nothing if runs rotate", rotating, 1, 3n, 0n],
  ["nothing in an open race", race, 1, 3n, 0n]
])("RW-11: a run's last update counts as prepaid for its booking %s", (_, rules, blocks, baseFee, wei) => {
  expect(prepaidBooking(rules, blocks, baseFee)).toBe(wei)
})

describe.each([
  ["led runs under Osaka", earlier, "Osaka", 48_000n],
  ["led runs under Amsterdam", earlier, "Amsterdam", 65_000n],
  ["rotating runs", rotating, "Amsterdam", 0n],
  ["an open race", race, "Amsterdam", 0n]
])("ST-12: only the update that ends a run pays for a booking, with %s", (_, rules, fork, booking) => {
  const gasByShape = (gas) =>
    [false, true, undefined].map((booksRun) => gasOfUpdate(gas, { blocks: 3, checkpoints: 1, headers: 0, booksRun }))

  it("by a team's figures", () => {
    const gas = statedGas({ update: 500_000, block: 9_000 }, rules, fork)
    expect(gasByShape(gas)).toEqual([527_000n, 527_000n + booking, 527_000n + booking])
  })

  it("by Groth16's figures", () => {
    const [inRace] = gasByShape(expectedGas(groth16, race, fork))
    expect(gasByShape(expectedGas(groth16, rules, fork))).toEqual([inRace, inRace + booking, inRace + booking])
  })
})

it("ST-12: gas figures without a booking are the same for a part of a run", () => {
  const gas = { update: 500n, block: 9n, checkpoint: 0n, ancestry: 0n, ancestryProof: 0n, headersPerProof: 1 }
  expect(gasOfUpdate(gas, { blocks: 3, checkpoints: 1, headers: 0, booksRun: false })).toBe(527n)
})

// In 0.12.0 under Amsterdam, Groth16 takes 54,600 gas for a block, and 541,000 for an update without a booking.
it.each([
  ["whole, if the blocks have none of it", { block: 54_600n }, 691_000n],
  ["whole, if the blocks are stated too low", { block: 54_000n }, 691_000n],
  ["as far as the blocks lack Osaka's share", { block: 54_600n + 4_800n }, 643_000n],
  ["not at all, if the blocks have all of it", { block: 54_600n + 15_000n }, 541_000n],
  ["not at all, if the blocks have more", { block: 54_600n + 15_001n }, 541_000n],
  ["not at all, if the update is stated higher", { block: 54_600n, update: 691_001n }, 691_001n]
])("a repriced join.json adds the booking to the update %s", (_, stated, update) => {
  const settlementGas = { update: 371_000n, blocksPerUpdate: 10, checkpoint: 9_000_000n, ...stated }
  const joined = { proofSystems: { groth16: { id: 1 } }, rollup: { parameters: { market: led }, settlementGas } }
  expect(repricedGas(joined, "Amsterdam")).toEqual({ ...settlementGas, update })
})

// Without its verifier, an update takes 354,000 gas and a block 8,700. These blocks have 48,000 of the booking's gas.
it.each([
  ["is a lower bound for a team's own verifier", "Amsterdam", 456_000n],
  ["stays as stated under Osaka", "Osaka", 1n]
])("the gas of a join.json with Groth16 as its second proof system %s", (_, fork, update) => {
  const settlementGas = { update: 1n, block: 13_500n, blocksPerUpdate: 10, checkpoint: 9_000_000n }
  const proofSystems = { sp1: { id: 1 }, groth16: { id: 2 } }
  expect(repricedGas({ proofSystems, rollup: { parameters: { market: led }, settlementGas } }, fork))
    .toEqual({ ...settlementGas, update })
})

it.each([["a new rollup", 131_700n, 236_600n], ["a rollup of 0.12.0", 245_400n, 350_200n]])(
  "the join.json of %s gets the checkpoint of its own validators under Amsterdam",
  (_, checkpoint, repriced) => {
    const settlementGas = { update: 1n, block: 1n, blocksPerUpdate: 10, checkpoint }
    const joined = { proofSystems: { groth16: { id: 1 } }, rollup: { parameters: { market: led }, settlementGas } }
    expect(repricedGas(joined, "Amsterdam").checkpoint).toBe(repriced)
  }
)
