import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { longestHold, nextHold, raiseTime } from "../../../src/domain/settling/RaiseHold.ts"

const parametersWith = (signalIdle) => ({
  idleFallback: 1_000,
  signalEpoch: 70,
  market: { ...noMarketRules, signalIdle }
})
const holding = (from) => ({ _tag: "Holding", from })
const resting = (until) => ({ _tag: "Resting", until })

describe("FM-7: a hold of at most 400 seconds, for a checkpoint from time 5,000", () => {
  it.each([
    ["does not begin while the price is high enough", undefined, 5_100n, undefined, undefined],
    ["begins at the present multiplier", undefined, 5_100n, 12n, holding(12n)],
    ["keeps its first multiplier until its last second", holding(12n), 5_399n, 15n, holding(12n)],
    ["ends without a pause once the price is high enough", holding(12n), 5_400n, undefined, undefined],
    ["pauses for its own length after a raise", holding(12n), 5_400n, 13n, resting(5_800n)],
    ["pauses six times as long without a raise", holding(12n), 5_400n, 12n, resting(7_800n)],
    ["pauses six times as long if the price has fallen", holding(12n), 5_400n, 11n, resting(7_800n)],
    ["does not begin behind an old backlog", undefined, 5_400n, 12n, undefined],
    ["does not begin during a pause", resting(5_101n), 5_100n, 12n, resting(5_101n)],
    ["keeps its pause while the price is high enough", resting(5_101n), 5_100n, undefined, resting(5_101n)],
    ["begins again when the pause ends", resting(5_100n), 5_100n, 12n, holding(12n)],
    ["does not pause twice behind an old backlog", resting(5_400n), 5_400n, 12n, undefined]
  ])("%s", (_, before, now, wantsRaiseOf, after) => {
    expect(nextHold(before, { now, waitingSince: 5_000n, wantsRaiseOf }, parametersWith(90))).toEqual(after)
  })

  it("begins only if flags count before it ends", () => {
    const facts = { now: 5_100n, waitingSince: 5_000n, wantsRaiseOf: 12n }
    expect([399, 400].map((signalIdle) => nextHold(undefined, facts, parametersWith(signalIdle))))
      .toEqual([holding(12n), undefined])
  })
})

it("FM-7: a hold lasts at most two fifths of the race", () => expect(longestHold(parametersWith(90))).toBe(400n))

it("FM-7: a raise takes the idle time and three epochs", () => expect(raiseTime(parametersWith(90))).toBe(300))
