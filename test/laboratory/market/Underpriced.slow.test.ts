/** Provers skip losses, and proving becomes costlier, on a rollup with the values that `configure` writes (OC-3). */
import { Duration, Effect } from "effect"
import { expect, it } from "vitest"
import { afterRise, configured, thrifty } from "../../../bench/market/configured.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { provers } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"

const setting = configured(usualSetting(1), true)
const consenting = (count) => provers(setting, count, { ...thrifty, workers: 37 })
const refusing = (count) => ({ ...consenting(count), name: "refusing", unblocksAtLoss: false })
const teams = provers(setting, 1, { name: "team", workers: 74, player: "visits", startsAt: Duration.hours(5) })

/** The cost rises after two hours, and a remedy comes after five. Returns the lag in hours, then and at the end. */
const play = async (fleet, provingCost, floors = 1n) => {
  const market = marketOf(afterRise(setting, 9, { provers: fleet, shocks: [{ at: "2 hours", provingCost }] }))
  const { ceiling, floor } = market.rollup.price
  const price = { ...market.rollup.price }
  const changeTerms = (done) =>
    done >= 5 / 9 && Object.assign(price, { floor: floors * floor, ceiling: floors * ceiling })
  const { samples } = await Effect.runPromise(
    pureEngine({ ...market, rollup: { ...market.rollup, price } }, changeTerms)
  )
  return [5, 8.9].map((hours) => samples.find(({ second }) => second >= 3_600 * hours).lag / 3_600)
}

it("one consenting prover keeps the rollup settling", async () => {
  expect(Math.max(...await play([consenting(1), refusing(2)], 5))).toBeLessThan(2)
})

it.each([
  ["no prover consents", "starts a prover", [refusing(3), teams], 5, 1n],
  ["a lone prover cannot vote", "raises the price", [consenting(1)], 5, 5n],
  ["the cost is beyond the ceiling", "raises the price", [consenting(3)], 10, 10n]
])("if %s, settlement stops until the team %s", async (_cause, _remedy, ...given) => {
  const [before, after] = await play(...given)
  expect(before).toBeGreaterThan(2.5)
  expect(after).toBeLessThan(1)
})

it("a lone prover's allowance bounds how much of a backlog it proves at a loss", async () => {
  const market = marketOf(
    afterRise(setting, 5, { provers: [consenting(1), refusing(2)], shocks: [{ at: "2 hours", provingCost: 5 }] })
  )
  const groups = market.groups.map((group) => ({
    ...group,
    lossAllowance: (second) => group.lossAllowance(second) / 100n
  }))
  const { samples } = await Effect.runPromise(pureEngine({ ...market, groups }))
  expect(samples.at(-1).lag / 3_600).toBeGreaterThan(2.5)
})
