/** `Receipts.long.test.ts` compares the forecast with what an account really pays. */
import { describe, expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { defaultShares } from "../../../src/domain/contracts/Rewards.ts"
import { assumedSpeed } from "../../../src/domain/source/Sizing.ts"
import { readTerms } from "../../../src/laboratory/market/Study.ts"
import { withMarketRules } from "../../../src/rollup/config/MarketTerms.ts"
import { rollupConfigOf } from "../../../src/rollup/config/RollupTerms.ts"
import { workloadOf } from "../../../src/rollup/config/Workload.ts"
import { changedBy, costOf, forecastRollup } from "../../../src/rollup/forecast/Forecast.ts"
import { priceForWorkers } from "../../../src/rollup/forecast/WorkerPrice.ts"
import { run, useFolder } from "../../support/files.ts"

const { write } = useFolder()
const gwei = 10n ** 9n
const eth = 10n ** 18n
const { ultrahonk } = builtInSystems

const sequenced = { blockGas: 22_000, blockTime: "12 seconds", checkpointInterval: 4, market: { ledRuns: false } }

const planOf = async (json, traffic?) => {
  const terms = withMarketRules((await run(readTerms(write("rollup.json", json)))).terms, ultrahonk)
  const workload = traffic && workloadOf(terms, traffic, ultrahonk, {}, "Osaka")
  return {
    fork: "Osaka",
    terms,
    workload,
    hasSource: Boolean(traffic),
    account: {},
    gasPrice: { baseFee: gwei, priorityFee: 0n },
    mindsGas: true
  }
}

const busyPlan = (floor, gas = 45e6) => {
  const sizes = {
    blockGas: 1e9,
    blockTime: "36 seconds",
    checkpointInterval: 64,
    settling: { blocksPerUpdate: 64, maxBlocks: 64 }
  }
  return planOf({ ...sequenced, ...sizes, price: { floor } }, { blockTime: 2_000, gas: [gas] })
}

const textOf = (plan) => forecastRollup(plan).facts.map((fact) => fact.join(" ")).join("\n")

describe("redundant proofs", () => {
  const withParameters = (plan, change) => ({
    ...plan,
    terms: { ...plan.terms, parameters: { ...plan.terms.parameters, ...change } }
  })

  it("have a share at the present price of gas, and workers of their own", async () => {
    const plan = await busyPlan("0.0005 gwei")
    expect(textOf(plan)).toMatch(
      /workers 36 .*\n  for the latency 18 .*\n  for redundancy 3 .*\nredundant proofs 34 % .* 1 gwei/
    )
    const dear = { ...plan, gasPrice: { baseFee: 100n * gwei, priorityFee: 0n } }
    expect(forecastRollup(dear).redundantShare).toBeLessThan(forecastRollup(plan).redundantShare / 10)
  })

  it("need a second prover, and time for every block if they must use another proof system", async () => {
    const plan = await busyPlan("0.0005 gwei")
    const without = [
      { ...plan, provers: { count: 1, costPerGas: 0n } },
      withParameters(plan, { crossSystemRedundancy: true })
    ]
    expect(without.map((each) => forecastRollup(each).redundantShare)).toEqual([0, 0])
  })

  it("are forecast for a rollup with its own sequencer, too", async () => {
    const text = textOf(await planOf(sequenced))
    expect(text).toMatch(/^redundant proofs \d+ % of the updates/m)
    expect(text).not.toMatch(/workers|NaN/)
  })
})

describe("a day's cost", () => {
  it("has the fees of 7,200 half-full blocks, the refunds, and the gas of checkpoints and deposits", async () => {
    const plan = await planOf(sequenced)
    const cost = costOf(plan)
    expect(cost).toMatchObject({ proverFees: 7_200n * 11_000n * 20n * gwei, topUps: 0n })
    expect(cost.refunds).toBe((7_200n * 18_147n + 225n * 997_000n / 2n) * gwei)
    // A deposit pays for one update of empty blocks, which lasts for 2.6 usual ones.
    expect(Number(cost.posting / gwei)).toBeCloseTo(1_800 * 131_700 + 42.8 * 37_100, -4)
    expect(cost.total).toBe(cost.proverFees + cost.refunds + cost.posting)
    expect(textOf(plan)).toMatch(
      /cost a day 2\.06\d+ ETH[^]*0\.396 ETH if all blocks are empty\ncost in a spike 49\.\d+ ETH[^]*Osaka/
    )
  })

  it("assumes Amsterdam unless L1 has told its fork", async () => {
    const plan = { ...await planOf({ ...sequenced, market: "none" }), fork: undefined }
    expect(costOf(plan).posting).toBe(1_800n * 236_600n * gwei)
    expect(textOf(plan)).toContain("L1's fork Amsterdam is assumed")
    expect(textOf({ ...plan, fork: "Osaka", isForkAssumed: false })).toContain(
      "Osaka sets these gas costs. Amsterdam raises"
    )
  })

  it("has the signatures of a quorum of the file's validators, which the link does not cover", async () => {
    const plan = await planOf({ ...sequenced, market: "none" })
    const terms = { ...plan.terms, validators: Array(64).fill({ publicKey: `0x${"11".repeat(20)}` }) }
    expect(costOf({ ...plan, terms }).posting).toBe(1_800n * (131_700n + 40n * 5_420n) * gwei)
    expect(rollupConfigOf(terms, "groth16").settlementGas.checkpoint).toBe(131_700n)
  })

  it("has the dearer checkpoints of a rollup whose validators sign with BLS", async () => {
    const plan = await planOf({ ...sequenced, market: "none" })
    const terms = { ...plan.terms, validators: [{ publicKey: `0x${"11".repeat(256)}` }] }
    expect(costOf({ ...plan, terms }).posting).toBe(1_800n * 245_400n * gwei)
    expect(rollupConfigOf(terms, "groth16").settlementGas.checkpoint, "which its link covers").toBe(245_400n)
  })

  it("has priority fees only for the account's own transactions", async () => {
    const cost = costOf({ ...await planOf(sequenced), gasPrice: { baseFee: 0n, priorityFee: gwei } })
    expect([cost.refunds, cost.posting]).toEqual([0n, 1_800n * 131_700n * gwei])
  })

  it("has neither refunds nor a spike without a settlement fund", async () => {
    const plan = await planOf({ ...sequenced, market: "none" })
    expect(costOf(plan)).toMatchObject({ refunds: 0n, topUps: 0n, posting: 1_800n * 131_700n * gwei })
    expect(textOf(plan)).not.toMatch(/spike|small pots/)
  })

  it("follows a chain's traffic, and a change of terms", async () => {
    const plan = await busyPlan("0.1 gwei")
    expect(costOf(plan).proverFees).toBe(1_944n * eth / 10n)
    const change = { fromBatch: 9, floor: gwei, blockGas: 1e9, blockTime: plan.terms.blockTime }
    expect(costOf(changedBy(plan, change)).proverFees).toBe(1_944n * eth)
  })

  it("has the early checkpoints and small updates of a chain that is slower than planned", async () => {
    const plan = await busyPlan("0.1 gwei")
    const slow = { ...plan, workload: { ...plan.workload, traffic: { blockTime: 3_600_000, gas: [21_000] } } }
    expect(textOf(slow)).toContain("for 24 checkpoints and 24 refunded updates")
  })

  it("has the pots that the fund fills for an idle chain", async () => {
    const plan = await busyPlan("0.1 gwei", 0)
    expect(costOf(plan)).toMatchObject({ proverFees: 0n, topUps: 2_400n * plan.terms.parameters.market.minPot })
  })
})

it.each([
  [{ dailyPayments: 2n * eth }, {}, /^`l1.dailyPayments` of 2 ETH lasts only 14 min/],
  [{ dailyBudget: eth / 1_000n }, {}, /^`l1.dailyBudget` of 0.001 ETH lasts only 4 h/],
  [{}, { dailyLimit: 100n * eth }, /^`price.dailyLimit` of 100 ETH lasts only 12 h 20 min/],
  [{ dailyPayments: 195n * eth, dailyBudget: eth / 10n }, { dailyLimit: 195n * eth }, /^$/]
])("each daily limit is compared with the part of the cost that it counts (%#)", async (account, price, warning) => {
  const { terms, ...plan } = await busyPlan("0.1 gwei")
  const limited = { ...plan, account, terms: { ...terms, price: { ...terms.price, ...price } } }
  expect(forecastRollup(limited).warnings.join()).toMatch(warning)
})

it("a limit that lasts a usual day says how long it lasts in a spike", async () => {
  expect(textOf({ ...await busyPlan("0.1 gwei"), account: { dailyBudget: eth / 10n } })).toMatch(
    /l1.dailyBudget .* lasts only 4 h .* in a spike/
  )
})

it("the price from a worker's cost pays for the workers that the forecast counts", async () => {
  const hourlyCost = eth / 1_000n
  const price = priceForWorkers(hourlyCost, assumedSpeed, 1e9, defaultShares)
  const { cost, sizing } = forecastRollup(await busyPlan(`${price} wei`))
  const earned = Number(cost.proverFees) * (1 - defaultShares.reserve / 10_000)
  expect(price).toBe(470_000n)
  expect(earned / (24 * sizing.usual.workers * Number(hourlyCost))).toBeCloseTo(1, 1)
})
