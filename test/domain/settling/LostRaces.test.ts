import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { recordRaceResult, startsYielded } from "../../../src/domain/settling/LostRaces.ts"

const hour = 3_600_000

describe("ST-5: the count of lost races", () => {
  it.each([
    ["begins with the first loss", undefined, false, { count: 1, at: 900 }],
    ["grows with each further loss", { count: 4, at: 200 }, false, { count: 5, at: 900 }],
    ["ends with a win", { count: 4, at: 200 }, true, undefined]
  ])("%s", (_, before, won, after) => expect(recordRaceResult(before, won, 900)).toEqual(after))
})

describe("ST-5: the head starts that a node yields to seven provers", () => {
  const funded = { market: { ...noMarketRules, refundMaxBaseFee: 1n } }
  const lost = (count) => ({ count, at: 10 * hour })

  it.each([
    ["none without a loss", funded, undefined, 11 * hour, 0],
    ["none after one loss", funded, lost(1), 11 * hour, 0],
    ["one more than the place behind them after two losses", funded, lost(2), 11 * hour, 4],
    ["no more after further losses", funded, lost(9), 11 * hour, 4],
    ["as many until six hours have passed", funded, lost(2), 16 * hour - 1, 4],
    ["none after six hours", funded, lost(2), 16 * hour, 0],
    ["none without a settlement fund", {}, lost(2), 11 * hour, 0]
  ])("%s", (_, parameters, races, now, starts) => expect(startsYielded(parameters, races, 7, now)).toBe(starts))
})
