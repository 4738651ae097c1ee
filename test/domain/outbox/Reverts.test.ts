import { describe, expect, it } from "vitest"
import { GasMargins, marginFor, pauseEnd, updateGasMargins } from "../../../src/domain/outbox/Reverts.ts"
import { fromJson } from "./json.ts"

const minute = 60_000
const hour = 60 * minute
const now = 100 * hour
const lesson = (margin, outOfGas, age = 0) => ({ transaction: "0x1", outOfGas, margin, at: now - age })

describe("the gas margin of a claim", () => {
  it.each([
    ["is 120 percent without a lesson", {}, 120, 120],
    ["is at least half of its own after it ran out of gas", { claim: lesson(693, true, hour - 1) }, 693, 347],
    ["may shrink to the default an hour later", { claim: lesson(360, true, hour) }, 360, 120],
    ["may shrink to the default after a success", { claim: lesson(231, false) }, 231, 120],
    ["is its own before another kind's", { claim: lesson(231, false), flag: lesson(360, true) }, 231, 120],
    ["is the widest that ran out of gas", { flag: lesson(360, true), book: lesson(693, true, hour - 1) }, 693, 120],
    ["is not borrowed after an hour", { flag: lesson(360, true, hour) }, 120, 120],
    ["is not borrowed from a clock that was an hour ahead", { flag: lesson(360, true, -hour) }, 120, 120],
    ["is not borrowed from a kind that had enough gas", { flag: lesson(360, false) }, 120, 120]
  ])("%s", (_, lessons, wanted, least) => expect(marginFor(lessons, "claim", now)).toEqual({ wanted, least }))
})

describe("a receipt", () => {
  const flag = lesson(500, true, 7)
  const before = { flag, claim: { ...lesson(777, true, 9), transaction: "0x0" } }
  const attempt = { transaction: "0x1", succeeded: false, gasLimit: 1_000n, margin: 200 }
  const success = (gasUsed, more) => ({ succeeded: true, gasUsed, ...more })

  it.each([
    ["triples the margin after a revert with 88 percent of the limit", { gasUsed: 880n }, lesson(600, true)],
    ["keeps the margin after a revert with less", { gasUsed: 879n }, lesson(200, false)],
    ["triples the margin if L1 shows the lack of gas", { gasUsed: 100n, lackedGas: true }, lesson(600, true)],
    ["triples the margin after a repeated revert with half of the limit", { gasUsed: 500n }, lesson(600, false), true],
    ["keeps the margin after a repeated revert with less", { gasUsed: 499n }, lesson(200, false), true],
    ["widens the margin to 10.8 times the estimate at most", { gasUsed: 1_000n, margin: 361 }, lesson(1_080, true)],
    [
      "fits the margin to one and a half times the gas of a success",
      success(100_000n, { gasLimit: 234_000n, margin: 360 }),
      lesson(231, false)
    ],
    ["never widens the margin after a success", success(990n), lesson(200, false), true],
    ["keeps a margin after a success just above the estimate", success(501n), lesson(151, false)],
    ["drops the lesson after a success within the estimate", success(500n), undefined],
    ["drops the lesson after a success with the default margin", success(990n, { margin: 120 }), undefined]
  ])("%s", (_, change, claim, isRepeated = false) => {
    const lessons = updateGasMargins(before, "claim", { ...attempt, ...change }, isRepeated, now)
    expect(lessons).toStrictEqual(claim === undefined ? { flag } : { flag, claim })
  })

  it("starts the first lesson of its kind, and counts once", () => {
    const starved = { ...attempt, gasUsed: 1_000n }
    const once = updateGasMargins({ flag }, "claim", starved, false, now)
    expect(once).toStrictEqual({ flag, claim: lesson(600, true) })
    expect(updateGasMargins(once, "claim", { ...starved, margin: 600 }, true, now + 1)).toBe(once)
  })
})

describe("a pause of at most 25 minutes", () => {
  it.each([
    ["does not begin with the second revert", 2, now, undefined],
    ["lasts ten minutes after the third revert", 3, now - 10 * minute + 1, now + 1],
    ["is over after those ten minutes", 3, now - 10 * minute, undefined],
    ["doubles with the fourth revert", 4, now, now + 20 * minute],
    ["ends at its maximum", 5, now, now + 25 * minute],
    ["ends at its maximum after any number of reverts", 5_000, now, now + 25 * minute],
    ["follows a clock that was slightly ahead", 3, now + minute, now + 11 * minute],
    ["ignores a clock that was ahead by the whole pause", 3, now + 10 * minute, undefined]
  ])("%s", (_, reverts, lastAt, end) => expect(pauseEnd(reverts, lastAt, now, 25 * minute)).toBe(end))
})

it("stored lessons can be read, and only with all of their fields", () => {
  const update = { transaction: `0x${"1".repeat(64)}`, outOfGas: true, margin: 360, at: 9 }
  expect(fromJson(GasMargins, { update })).toEqual({ update })
  expect(() => fromJson(GasMargins, { update: { margin: 360 } })).toThrow("transaction")
})
