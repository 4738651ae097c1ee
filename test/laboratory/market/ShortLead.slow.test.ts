/** The manual's two chains with the short lead and the refund that a new rollup gets (ST-12, RW-11). */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { playPlanners } from "../../../bench/led/play.ts"
import { configured, sampleSpeed, thrifty } from "../../../bench/market/configured.ts"
import { chains } from "../../../bench/market/longRuns.ts"
import { dead, seatIn } from "../../../bench/market/Surroundings.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { provers, varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"

const [sample, quiet] = ["sample", "quiet, 1 h"].map((name) =>
  configured(usualSetting(1), true, sampleSpeed, chains[name].chain)
)
const usual = { baseFee: 1, demand: { spread: 0.3 } }
const seatOn = (setting, change) => Effect.runPromise(seatIn(setting, { ...usual, machines: thrifty, ...change }))
const paced = (speed) => ({ speed, costPerHour: speed * sample.scenario.provers[0].costPerHour })

it("a dead leader adds less than seven minutes", async () => {
  const waitBeside = async (others) => (await seatOn(sample, { hours: 3, others })).honest.longestWait
  expect(await waitBeside([dead(sample, 1)]) - await waitBeside([])).toBeLessThan(7 * 60)
})

it("a leader keeps its run although the update does not pay, and gains nothing by splitting it", async () => {
  const { play } = await seatOn(quiet, { hours: 12, baseFee: 20 })
  expect((await Effect.runPromise(play("withholds"))).outcome.missedRuns).toBe(0)
  expect((await Effect.runPromise(play("splits"))).gain).toBeLessThan(0)
})

describe("after outages", () => {
  const shocks = [2, 7].map((at) => ({ at: `${at} hours`, for: "2 hours", outage: "all" }))

  it.each(["withholds", "drags"])("a fast prover that %s gains less than 10 percent", async (player) => {
    const { play } = await seatOn(quiet, { hours: 12, shocks, seat: paced(4) })
    expect((await Effect.runPromise(play(player))).gain).toBeLessThan(10)
  })

  it("the backlog clears although every leader uses all its time", async () => {
    const late = provers(sample, 3, { ...thrifty, player: "settles-late" })
    const market = marketOf(varied(sample, { ...usual, hours: 7, shocks: shocks.slice(0, 1), provers: [late] }))
    const { samples } = await Effect.runPromise(pureEngine(market))
    const longestLagFrom = (hour) =>
      Math.max(...samples.filter(({ second }) => second > 3_600 * hour).map(({ lag }) => lag))
    expect(longestLagFrom(4)).toBeGreaterThan(2 * 3_600)
    expect(longestLagFrom(6)).toBeLessThan(40 * 60)
  })
})

it("OC-6: helpers do not leave a run's oldest batches to a deputy that is busy with the newest", () => {
  const fleet = [[2, 1], [2, 1], [8, 0.25], [8, 0.25]].map(([workers, speed], i) =>
    provers(sample, 1, { ...thrifty, ...paced(speed), name: `prover ${i}`, workers })
  )
  const market = marketOf(varied(sample, { ...usual, hours: 1.1, provers: fleet }))
  const { missedRuns, settledAt } = playPlanners(market)
  const delays = settledAt.map((at, run) => at - market.madeAt((run + 1) * sample.terms.checkpointInterval))
  expect([delays.length, missedRuns]).toEqual([2, 0])
  expect((delays[0] + delays[1]) / 2).toBeLessThan(450)
})

it.each([["pure engine", pureEngine], ["whole nodes", nodeEngine]])(
  "OC-3, FM-3: provers for which the first price is too low earn their votes with one update: %s",
  async (_, engine) => {
    const slow = provers(quiet, 2, { ...thrifty, speed: 1 / 4, workers: 4 })
    const market = marketOf(varied(quiet, { ...usual, hours: 1.05, provers: [slow] }))
    expect((await Effect.runPromise(engine(market))).settledBlocks).toBe(quiet.terms.checkpointInterval)
  }
)
