import { Duration, Struct } from "effect"
import { expect, it } from "vitest"
import { configured, likeBase } from "../../../bench/market/configured.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { withChangedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { heldRunRisks, idleWarnings, proposeIdle, voteFacts } from "../../../src/rollup/forecast/VoteTime.ts"

const withoutIdle = (ledRuns) => {
  const setting = configured(usualSetting(1), ledRuns, {}, { ...likeBase, hasShortRuns: true })
  return marketOf({
    ...setting,
    terms: { ...setting.terms, market: Struct.omit(setting.terms.market, ["signalIdle"]) }
  }).terms
}
const [led, open] = [true, false].map(withoutIdle)
const withIdle = (terms, signalIdle) =>
  withChangedRules(
    { ...terms, market: { ...terms.market, signalIdle } },
    { signalIdle: Duration.toSeconds(signalIdle) }
  )
const warningOf = (terms, seconds) => [...idleWarnings(terms, 1_000 * seconds)].join()

it("a file without signalIdle keeps its contracts, and the open race needs none", () => {
  expect(led.parameters.market).toMatchObject({ leadTime: 24 * 60, signalIdle: 28 * 60 })
  expect([proposeIdle(open.parameters), warningOf(open, 600)]).toEqual([undefined, ""])
})

it.each([[6, 31], [60, 41], [240, 74]])(
  "a final proof of %i s needs %i minutes, which ends the warning",
  (seconds, minutes) => {
    const proposed = proposeIdle(led.parameters, 1_000 * seconds)
    expect(Duration.toMinutes(proposed)).toBe(minutes)
    expect(warningOf(led, seconds)).toContain(`\`market.signalIdle\` "${minutes} minutes"`)
    expect(warningOf(withIdle(led, proposed), seconds)).toBe("")
  }
)

it("a very slow proof gets a warning, and no value that would stop honest votes", () => {
  const proposed = proposeIdle(led.parameters, 600_000)
  expect(Duration.toMinutes(proposed)).toBe(90)
  expect(warningOf(withIdle(led, proposed), 600)).toContain("make the final proof faster")
  const patient = { ...led, market: { ...led.market, patience: Duration.minutes(16) } }
  expect(warningOf(withIdle(patient, proposed), 600)).toContain("lower the lead time (1.5 times `market.patience`")
})

const upgradeWarningOf = (terms, seconds = 60) =>
  Array.from(heldRunRisks(terms, 1_000 * seconds), ({ cure }) => cure).join()

it("an upgrade that keeps the default signalIdle names the lead time that suffices", () => {
  expect(upgradeWarningOf(led)).toContain("`market.leadTime` \"17 minutes\"")
  expect([18, 17].map((minutes) => upgradeWarningOf(withChangedRules(led, { leadTime: 60 * minutes })) === "")).toEqual(
    [false, true]
  )
  expect(upgradeWarningOf(open)).toBe("")
})

it("an upgrade warns if it brings led runs or a slower proof that signalIdle was not made for", () => {
  const derived = withIdle(led, proposeIdle(led.parameters))
  expect(upgradeWarningOf(derived)).toBe("")
  expect(upgradeWarningOf(derived, 150)).toContain("`market.leadTime` \"20 minutes\"")
  expect(upgradeWarningOf(withChangedRules(open, { leadTime: 49 * 60 }))).toContain(
    "only the price ceiling protects you"
  )
})

it.each([[41, "up to 1 h 49 min"], [91, "needs the team"]])("with %i minutes, a rise in cost: %s", (minutes, text) => {
  expect([...voteFacts(withIdle(led, Duration.minutes(minutes)), Duration.minutes(25))][1][1]).toBe(text)
})
