/** The two sides of the `signalIdle` that `configure` writes for led runs, in the pure engine (FM-7). */
import { Duration, Effect, Struct } from "effect"
import { expect, it } from "vitest"
import { afterRise, configured, foundAfter, thrifty } from "../../../bench/market/configured.ts"
import { holdingRuns } from "../../../bench/market/holding.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { provers, varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { discoveryTime } from "../../../src/rollup/forecast/VoteTime.ts"

const setting = configured(usualSetting(1), true)

it.each([[2, 2], [6, 1]])(
  "%i bonds beside %i raise the price by holding runs only under the default",
  async (bonds, rivals) => {
    const play = (market) => {
      const fleet = [provers(setting, bonds, { ...thrifty, player: "strikes" }), provers(setting, rivals, thrifty)]
      return Effect.runPromise(
        holdingRuns(marketOf(varied(setting, { hours: 10, baseFee: 1, provers: fleet, terms: { market } })))
      )
    }
    const derived = await play(setting.terms.market)
    expect(derived).toMatchObject({ flags: 0, highestPrice: 1 })
    expect(derived.missedRuns).toBeGreaterThan(0)
    expect((await play(Struct.omit(setting.terms.market, ["signalIdle"]))).highestPrice).toBeGreaterThan(1.5)
  },
  60_000
)

it.each([
  ["led runs", true, 1, []],
  ["led runs, beside a prover that dies", true, 1, [
    provers(setting, 1, { ...thrifty, name: "dying", stopsAt: Duration.minutes(220) })
  ]],
  ["led runs, with a slow final proof", true, 4, []],
  ["the open race", false, 1, []]
])("a fivefold cost reaches the headers in the time that configure prints: %s", async (_, ledRuns, minutes, others) => {
  const own = configured(usualSetting(1), ledRuns, { encodeTime: 60_000 * minutes })
  const change = { provers: [provers(own, 3, thrifty), ...others], shocks: [{ at: "3 hours", provingCost: 5 }] }
  const market = marketOf(afterRise(own, 6, change))
  const printed = discoveryTime(market.terms, Duration.minutes(25)) / 60_000
  const found = foundAfter(market, await Effect.runPromise(pureEngine(market)), 3 * 3_600)
  expect(found).toBeLessThanOrEqual(printed)
  expect(found).toBeGreaterThan(printed / 2)
}, 60_000)
