/** The led runs that `configure` writes, their forecast, and the same rollups in the pure engine. */
import { Duration, Effect } from "effect"
import { describe, expect, it } from "vitest"
import { afterRise, configured, likeBase, sampleChain, sampleSpeed, thrifty } from "../../../bench/market/configured.ts"
import { chains } from "../../../bench/market/longRuns.ts"
import { dead, seatIn } from "../../../bench/market/Surroundings.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { cheapest, forecast } from "../../../src/domain/source/Sizing.ts"
import { provers, run, varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { withChangedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { explainNoSizes } from "../../../src/rollup/config/SizingReview.ts"
import { sizesOf } from "../../../src/rollup/config/Workload.ts"
import { leadWarnings } from "../../../src/rollup/deploy/MarketSummary.ts"
import { reviewRuns } from "../../../src/rollup/forecast/Runs.ts"

const settingOf = (chain, speed = {}) => configured(usualSetting(1), true, { ...sampleSpeed, ...speed }, chain)
const quiet = chains["quiet, 1 h"].chain
const patient = chains["quiet, 12 h"].chain

/** In minutes, and in million gas a day. */
const figuresOf = (chain, speed) => {
  const { blockTime, rollup: { parameters: { market } }, sizing } = marketOf(settingOf(chain, speed))
  return {
    run: Math.round(market.updateBlocks * blockTime / 60),
    lead: market.leadTime / 60,
    gas: Math.round(sizing.usual.gasADay / 1e6)
  }
}

const factsOf = (chain) => {
  const { terms, workload } = marketOf(settingOf(chain))
  return reviewRuns(terms, workload).facts.map((fact) => fact.join(" ").trim()).join("\n")
}

describe("ST-12: the runs of a new rollup", () => {
  it.each(Object.entries(chains))("take little gas, and have a short lead: %s", (_, { chain, mostGas }) => {
    const { rollup: { parameters }, sizing } = marketOf(settingOf(chain))
    expect(sizing.usual.gasADay).toBeLessThan(mostGas * 1e6)
    expect(parameters.market).toMatchObject({ leadTime: 8 * 60, updateInterval: 14 * 60, signalIdle: 36 * 60 })
    expect(sizing.warnings).toEqual([])
  })

  it.each([
    ["42 minutes", { run: 17, lead: 8 }],
    ["30 minutes", { run: 11, lead: 12 }],
    ["15 minutes", { run: 9, lead: 16.5 }]
  ])("have a shorter lead for a target of %s", (settleWithin, figures) => {
    expect(figuresOf({ ...sampleChain, settleWithin })).toMatchObject(figures)
  })

  it("have a longer lead if the final proof needs it", () => {
    expect(figuresOf(patient, { encodeTime: 6 * 60_000 })).toMatchObject({ run: 80, lead: 27 })
  })

  it("have a short lead only if a backlog clears beside leaders that use all of it", () => {
    const rulesWith = (encodeTime) => marketOf(settingOf(sampleChain, { encodeTime })).rollup.parameters.market
    const [quick, slow] = [80_000, 90_000].map(rulesWith)
    expect([quick.leadTime / 60, slow.leadTime / 60]).toEqual([9, 21])
    const { rollup: { parameters }, terms } = marketOf(settingOf(sampleChain))
    const warningsWith = (change) =>
      [...leadWarnings(withChangedRules({ ...terms, parameters }, change), 60_000)].join()
    expect(warningsWith({})).toBe("")
    expect(warningsWith({ leadTime: 24 * 60, updateInterval: 24 * 60 })).toContain("leaders can fall behind")
  })

  it("leave a file without `market.patience` its sizes", () => {
    expect([sampleChain, quiet, patient].map((chain) => figuresOf({ ...chain, hasShortRuns: true }))).toEqual([
      { run: 13, lead: 24, gas: 145 },
      { run: 13, lead: 24, gas: 113 },
      { run: 13, lead: 24, gas: 113 }
    ])
  })

  it("OC-7: let a prover lead that has a third of the planned speed, if that leaves half of the lead", () => {
    const boundOf = (speed, chain) => Duration.toSeconds(marketOf(settingOf(chain, speed)).rollup.leaderProofTime)
    expect(boundOf({}, sampleChain)).toBe(193)
    expect(boundOf({ maxBlockGas: 1e9 }, likeBase)).toBe(630)
  })
})

describe("the forecast of led runs", () => {
  it("names the target from which no more gas is saved, and that target gets that gas", () => {
    expect(factsOf(quiet)).toContain(
      "a longer target 18.8 million gas a day for a new rollup with a `settleWithin` of 1 h 48 min"
    )
    expect(factsOf({ ...quiet, settleWithin: "40 minutes" })).toContain("a longer target 18.8 million gas")
    expect(figuresOf({ ...quiet, settleWithin: "108 minutes" }).gas).toBe(
      Math.round(cheapest(marketOf(settingOf(quiet)).workload, 86_400_000).gasADay / 1e6)
    )
    expect(factsOf(patient)).toContain("a longer target saves no gas")
  })

  it("says how seldom a prover is paid", () => {
    expect(factsOf(patient)).toContain("a prover is paid every 4 h among 3 provers, and every 13 h 20 min among 10")
  })

  it("says how long a leader may need", () => {
    expect(factsOf(sampleChain)).toContain("a leader may need 193 s for a batch's proof, which is planned to take 65 s")
  })

  it("says whether the delays of absent leaders add up", () => {
    expect(factsOf(sampleChain)).toContain("many in a row add no more")
    expect(factsOf({ ...sampleChain, hasShortRuns: true, maxBlocks: 64 })).toContain("many in a row add 3 min each")
  })

  it("warns if batches have outgrown `leaderProofTime`, and names a value that ends the warning", () => {
    const { terms, workload } = marketOf(settingOf(sampleChain))
    const warningsAt = (seconds) =>
      reviewRuns({ ...terms, market: { ...terms.market, leaderProofTime: Duration.seconds(seconds) } }, workload)
        .warnings
    expect([warningsAt(50), warningsAt(193)]).toEqual([[expect.stringContaining(`write "193 seconds"`)], []])
  })

  it("names a lead, and no `leaderProofTime` above the lead, if a batch's proof takes most of it", () => {
    const { rollup: { parameters }, terms, workload } = marketOf(settingOf(sampleChain))
    const warningsAt = (minutes, change = {}, leadTime = 21 * 60) => {
      const file = withChangedRules({ ...terms, parameters, market: { ...terms.market, ...change } }, { leadTime })
      const speed = { ...workload.speed, fixedTime: 60_000 * minutes }
      return [...reviewRuns(file, { ...workload, speed }).warnings, ...leadWarnings(file, speed.encodeTime)].join()
    }
    expect(warningsAt(15)).toContain(`write "1200 seconds"`)
    expect(warningsAt(15, { leaderProofTime: Duration.seconds(1_200) })).toBe("")
    expect(warningsAt(20, { leadTime: undefined })).toMatch(
      /^a batch's proof takes 1265 s.*raise the lead time .*`market.patience`.* to 23 min$/
    )
    expect(warningsAt(20, { leaderProofTime: undefined }, 23 * 60)).toBe("")
  })

  it.each([[sampleChain, "10 minutes"], [sampleChain, "20 minutes"], [quiet, "15 minutes"]])(
    "warns if an absent leader misses a short target, and both named targets hold beside absent leaders: %#",
    async (chain, settleWithin) => {
      const warningsOf = (setting) => {
        const { rollup: { parameters }, terms, workload } = marketOf(setting)
        return reviewRuns({ ...terms, parameters }, workload).warnings
      }
      const waitIn = async (setting) => {
        const surroundings = { hours: 2, baseFee: 1, machines: thrifty, others: [dead(setting, 1)] }
        return (await Effect.runPromise(seatIn(setting, surroundings))).honest.longestWait
      }
      const short = settingOf({ ...chain, settleWithin })
      const [, anew, deployed] = /`settleWithin` to "(.+?)".*`settleWithin` to "(.+?)"/.exec(warningsOf(short).join())
      const raised = { ...short, terms: { ...short.terms, settleWithin: Duration.fromInputUnsafe(deployed) } }
      const again = settingOf({ ...chain, settleWithin: anew })
      expect([warningsOf(again), warningsOf(raised)]).toEqual([[], []])
      expect(await waitIn(short)).toBeGreaterThan(60 * parseInt(settleWithin))
      expect(await waitIn(raised)).toBeLessThan(60 * parseInt(deployed))
      expect(await waitIn(again)).toBeLessThan(60 * parseInt(anew))
    }
  )

  it("names the shortest target that a stated patience allows", () => {
    const { workload } = marketOf(settingOf(quiet))
    expect(explainNoSizes(workload, 30 * 60_000)).toMatch(
      /absent for its lead time of 21 min. Set `settleWithin` to "\d\d minutes"/
    )
  })

  it("has 30 % more traffic cost a half more gas, because a batch then has four blocks instead of six", () => {
    const { terms, workload } = marketOf(settingOf(sampleChain))
    const gasAt = (factor) => forecast(workload, sizesOf(terms), factor).gasADay
    expect(gasAt(1.3) / gasAt(1)).toBeCloseTo(3 / 2, 1)
  })
})

describe("long runs in the pure engine", () => {
  const setting = settingOf(quiet)
  const usual = { hours: 4, baseFee: 1, machines: thrifty }

  it("ST-12: meet the target beside absent leaders", async () => {
    const { honest } = await Effect.runPromise(seatIn(setting, { ...usual, others: [dead(setting, 5)] }))
    expect(honest.missedRuns).toBe(4)
    expect(honest.longestWait).toBeLessThan(60 * 60)
  })

  it("RW-11: a leader that splits its updates gains nothing from the second refund", async () => {
    const { honest, play } = await Effect.runPromise(seatIn(setting, usual))
    const { gain, outcome } = await Effect.runPromise(play("splits"))
    expect(outcome.updates).toBeGreaterThan(honest.updates)
    expect(outcome.perBlock.settlement).toBeGreaterThan(honest.perBlock.settlement * 11n / 10n)
    expect(gain).toBeLessThan(0)
  })

  it("FM-3: provers can vote after their first run", async () => {
    const outcome = await Effect.runPromise(run(afterRise(setting, 4, { shocks: [{ at: "1 hour", provingCost: 5 }] })))
    expect(outcome.highestPrice).toBeGreaterThan(3)
    expect(outcome.longestWait).toBeLessThan(90 * 60)
  })

  it.each([["honest", 2], ["ignores-bound", 3]])(
    "OC-7: with a slow prover that is %s, %i provers book",
    async (player, bookings) => {
      const groups = [provers(setting, 2), provers(setting, 1, { name: "slow", speed: 0.25, player })]
      expect(await Effect.runPromise(run(varied(setting, { hours: 1, baseFee: 1, provers: groups })))).toMatchObject({
        bookings
      })
    }
  )
})
