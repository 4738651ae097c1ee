import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { liveUpTo, paysUpTo } from "../../../src/domain/fees/Liveness.ts"
import { adviceOn, isLate, losesMoney } from "../../../src/laboratory/market/Advice.ts"
import { costShock, provingCostOf } from "../../../src/laboratory/market/Experiments.ts"
import { feesFrom, startOf } from "../../../src/laboratory/market/FeeSeries.ts"
import { fittedFees } from "../../../src/laboratory/market/FittedFees.ts"
import { livenessTermsOf, marketOf } from "../../../src/laboratory/market/Market.ts"
import { builtInSystems } from "../../../src/laboratory/market/Study.ts"
import { dollars, hour, outcomeOf, settingOf } from "./markets.ts"

const anyLoss = { maxLoss: String(10n ** 18n) }

describe("the pure engine", () => {
  it("gives the same result for the same seed, and another for another", async () => {
    const run = (seed) => outcomeOf(settingOf(0.1, { duration: "1 hour", seed, demand: { spread: 0.5 } }))
    expect(await run(1)).toEqual(await run(1))
    expect((await run(2)).provers).not.toEqual((await run(1)).provers)
  })

  it.each(Object.values(builtInSystems))("conserves money with $id", async (system) => {
    const { provers: [{ earned }], reserve, settledBlocks } = await outcomeOf(
      settingOf(
        10,
        { duration: "20 minutes", provers: [{ count: 3, settling: anyLoss }] },
        { reserve: "0 wei" },
        system
      )
    )
    const pots = BigInt(settledBlocks) * 225n * 10n ** 12n
    // At this base fee, half of each pot is for gas. A tenth of the rest still waits for redundant proofs.
    expect(Number(3n * earned + reserve + pots / 20n) / Number(pots)).toBeCloseTo(1, 9)
  })

  it("loses no race when a spike of gas ends", async () => {
    const setting = settingOf(
      10,
      { duration: "1 hour" },
      { market: { highestBaseFee: "100 gwei" } },
      builtInSystems.ultrahonk
    )
    const baseFees = (second) => (second > 600 && second < 1_200 ? 1_000n : 10n) * 10n ** 9n
    const { lostRaces, updates } = await outcomeOf({ ...setting, baseFees })
    expect([lostRaces, updates]).toEqual([0, 4])
  })

  it("stops at 10 gwei once not even a smaller update fits into the gross budget", async () => {
    const provers = [{ count: 3, settling: { ...anyLoss, grossDailyBudget: String(10n ** 17n) } }]
    const outcome = await outcomeOf(settingOf(10, { duration: "110 minutes", l1: { seesPending: true }, provers }))
    expect([outcome.settledBlocks, outcome.updates, outcome.lostRaces]).toEqual([264, 23, 0])
  })

  it("CP-4: finds when a revert is possible", async () => {
    const parameters = { idleFallback: "1 hour", bonusRamp: "1 hour", proofDeadline: "2 hours" }
    const outcome = await outcomeOf(
      settingOf(0.1, { duration: "4 hours", shocks: [{ at: "1 hour", outage: "all" }] }, { parameters })
    )
    expect(outcome.revertPossibleAt / hour).toBeCloseTo(3.5, 1)
    expect(outcome.longestWait / hour).toBeCloseTo(3, 1)
  })

  it("ST-6: settles only in turns if no prover races", async () => {
    const scenario = { duration: "2 hours", provers: [{ count: 2, player: "turns-only" }] }
    const outcome = await outcomeOf(settingOf(0.1, scenario, { parameters: { idleFallback: "1 hour" } }))
    expect(outcome.longestWait / hour).toBeCloseTo(1, 1)
    expect(outcome.settledBlocks / 300).toBeCloseTo(1.5, 1)
  })

  it("gives a lone racer every leaf", async () => {
    const { provers: [racer, honest] } = await outcomeOf(
      settingOf(0.1, { duration: "1 hour", provers: [{ player: "lone-racer" }, { count: 2 }] })
    )
    expect(dollars(racer.profitPerDay)).toBeGreaterThan(3_000)
    expect(dollars(honest.profitPerDay)).toBeLessThan(0)
  })

  it.each([["1 second", 100], ["5 minutes", 1]])(
    "settles blocks that come every %s",
    async (blockTime, checkpointInterval) => {
      const terms = { blockTime, checkpointInterval, settling: { blocksPerUpdate: 50, maxBlocks: 64 } }
      const outcome = await outcomeOf(settingOf(0.001, { duration: "30 minutes" }, terms))
      expect(outcome.settledBlocks).toBeGreaterThan(0)
      expect(outcome.longestWait).toBeLessThan(480)
    }
  )
})

describe("FM-2, FM-3: the price of a new rollup", () => {
  const shock = (options) =>
    Effect.runPromise(costShock(settingOf(0), { targets: 1, hours: 3, skipsLosses: false, ...options }))

  it("follows a fivefold cost within 90 minutes, and overshoots by less than 30 %", async () => {
    const { coveredAfter, peak } = await shock({ flags: true })
    expect(coveredAfter).toBeLessThan(1.5)
    expect(peak).toBeLessThan(1.3)
  })

  it("does not follow a cost that nodes do not know", async () => {
    expect((await shock({ flags: false })).coveredAfter).toBe(Number.POSITIVE_INFINITY)
  })

  it("stays after an outage, which the backlog term answers with its ceiling", async () => {
    const scenario = {
      duration: "3 hours",
      demand: { elasticity: 0 },
      shocks: [{ at: "10 minutes", for: "1 hour", outage: "all" }]
    }
    const priceWith = async (price) =>
      (await outcomeOf(settingOf(0.1, scenario, { price: { floor: "0.01 gwei", ...price } }))).highestPrice
    expect(await priceWith({})).toBe(1)
    expect(await priceWith({ backlog: true })).toBeGreaterThan(2_900)
  })
})

describe("a rollup with a settlement fund", () => {
  const market = { market: { highestBaseFee: "100 gwei" } }

  it.each([["full", 1], ["empty", 0]])(
    "RW-11: settles %s blocks at 80 gwei, and its provers earn",
    async (_, targets) => {
      const setting = settingOf(80, { duration: "6 hours", demand: { targets } }, market, builtInSystems.ultrahonk)
      const outcome = await outcomeOf(setting)
      expect([isLate(marketOf(setting), outcome), losesMoney(outcome)]).toEqual([false, false])
      expect([outcome.shortRefunds, outcome.lostRaces]).toEqual([0, 0])
    }
  )

  it("ST-5: honest provers stop paying for races that a rival always wins", async () => {
    const provers = [{ player: "no-head-start" }, { count: 2 }]
    const outcome = await outcomeOf(settingOf(30, { duration: "6 hours", provers }, market))
    expect([outcome.updates, outcome.lostRaces, losesMoney(outcome)]).toEqual([28, 4, false])
  })

  it("RW-12: gets redundant proofs at 1 gwei only if shares roll over", async () => {
    const proofsWith = async (rollover) => {
      const terms = { market: { ...market.market, rollover } }
      return (await outcomeOf(settingOf(1, { duration: "6 hours" }, terms))).redundantProofs
    }
    expect(await proofsWith(false)).toBe(0)
    expect(await proofsWith(true)).toBeGreaterThan(1)
  })
})

describe("the computed limits", () => {
  // Few blocks make a day cheap to run, and a small budget keeps the limits near real fees.
  const settingAt = (gwei, count, settling, floor = "0.01 gwei") =>
    settingOf(
      gwei,
      {
        duration: "30 hours",
        provers: [{ count, settling: { patience: "20 minutes", profitableOnly: false, ...settling } }]
      },
      { blockTime: "2 minutes", price: { floor } }
    )
  const budget = { dailyBudget: String(10n ** 16n), grossDailyBudget: String(10n ** 16n) }

  it.each([
    ["one prover", 1, budget, "0.01 gwei", "grossDailyBudget"],
    ["three provers", 3, budget, "0.01 gwei", "grossDailyBudget"],
    ["provers whose redundant proofs pay", 3, budget, "1 gwei", "grossDailyBudget"],
    ["provers that earn little", 3, { dailyBudget: String(10n ** 16n) }, "0.001 gwei", "dailyBudget"],
    ["a low limit of loss", 1, { maxLoss: String(10n ** 14n) }, "0.001 gwei", "maxLoss"],
    ["a low stop-loss", 3, { maxFeePerGas: "110000000" }, "0.01 gwei", "maxFeePerGas"]
  ])(
    "%s: the engine is on time at the limit, and late at twice the limit",
    async (_, count, settling, floor, limit) => {
      const { baseFee, limitedBy } = liveUpTo(
        livenessTermsOf(marketOf(settingAt(0, count, settling, floor))),
        count
      )
      const isLateAt = async (factor) => {
        const setting = settingAt(factor * Number(baseFee) / 1e9, count, settling, floor)
        return isLate(marketOf(setting), await outcomeOf(setting))
      }
      expect([limitedBy, await isLateAt(1), await isLateAt(2)]).toEqual([limit, false, true])
    }
  )

  it.each([[16, true], [48, false]])(
    "with blocks of a second, are updates of %i too small? %s",
    async (maxBlocks, isTooSmall) => {
      const setting = settingOf(
        0.001,
        { duration: "1 hour", provers: [{}] },
        { blockTime: "1 second", settling: { blocksPerUpdate: 16, maxBlocks } }
      )
      const { limitedBy } = liveUpTo(livenessTermsOf(marketOf(setting)), 1)
      expect([limitedBy === "maxBlocks", isLate(marketOf(setting), await outcomeOf(setting))]).toEqual([
        isTooSmall,
        isTooSmall
      ])
    }
  )

  it("provers earn money at the limit of pay, and lose some a third above", async () => {
    const rich = { dailyBudget: String(10n ** 20n) }
    const limit = Number(
      paysUpTo(livenessTermsOf(marketOf(settingAt(0, 3, rich))), 3, provingCostOf(settingAt(0, 3, rich)))
    ) / 1e9
    const losesAt = async (factor) => losesMoney(await outcomeOf(settingAt(factor * limit, 3, rich)))
    expect([await losesAt(0.97), await losesAt(1.33)]).toEqual([false, true])
  })
})

describe("the advice", () => {
  it("is empty for a sound rollup", async () => {
    const setting = settingOf(0.1, { duration: "1 hour" })
    expect(adviceOn(setting, await outcomeOf(setting)).changes).toEqual([])
  })

  it.each([
    ["10 gwei", 10, {}, "market.highestBaseFee"],
    ["150 gwei", 150, {}, "market.highestBaseFee"],
    ["slow provers", 0.1, { provers: [{ count: 2, workers: 1, speed: 0.3 }] }, "proving.workers"]
  ])("makes a rollup live and profitable with %s", async (_, gwei, scenario, field) => {
    const before = settingOf(gwei, { duration: "3 hours", ...scenario })
    const { changes, setting } = adviceOn(before, await outcomeOf(before))
    const after = await outcomeOf(setting)
    expect(changes.map((change) => change.field)).toContain(field)
    expect([isLate(marketOf(setting), after), losesMoney(after)]).toEqual([false, false])
  })
})

it("the fitted fees have Ethereum's median and its two spikes", () => {
  const gweis = (series) => series.map(({ baseFee }) => Number(baseFee) / 1e9).toSorted((a, b) => a - b)
  const series = fittedFees(1)
  expect(Math.abs(gweis(series)[series.length >> 1] - 11)).toBeLessThan(2)
  expect(feesFrom(series, startOf("2024-03-05"))(15 * hour)).toBeGreaterThanOrEqual(212n * 10n ** 9n)
  expect(gweis(series).at(-1)).toBe(581)
})
