/** The made-up rollup has 160 million gas a day, at a floor of 1 gwei. */
import { expect, it } from "vitest"
import { Alarm } from "../../../src/domain/Alarm.ts"
import { conditionsOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { config, events, summaryOf } from "./readings.ts"

const { floor } = config.price
const alarmsAt = (multiplier, ceiling, shown = events) => {
  const found = conditionsOf(summaryOf({ multiplier, shown }), { ...config, price: { floor, ceiling } })
  return found.map((cause) => new Alarm({ cause, since: 0 }))
}

it.each([
  [1_000_001n, 4n * floor, "PriceRaised", /1.01 times/],
  [1_600_000n, 4n * floor, "PriceRaised", /1.6 times.* 0.096 ETH a day/],
  [4_000_000n, 4n * floor, "PriceRaised", / 0.48 ETH a day/],
  [8_000_000n, 4n * floor, "PriceAtCeiling", /8 times.* 0.48 ETH a day/],
  [8_000_000n, undefined, "PriceRaised", / 1.12 ETH a day/]
])(
  "a vote for %s under the ceiling %s raises %s, with its cost and the command",
  (multiplier, ceiling, code, message) => {
    const [alarm, ...others] = alarmsAt(multiplier, ceiling)
    expect([alarm.cause._tag, alarm.message, others]).toEqual([code, expect.stringMatching(message), []])
    expect(alarm.cure).toContain("`lignum terms change --ceiling '1 gwei'`")
  }
)

it("the cure for a real rise keeps the vote from multiplying the new floor", () => {
  expect(alarmsAt(4_000_000n, 4n * floor)[0].cure).toMatch(
    /If it has, raise the floor.*keep the ceiling at that floor until/
  )
})

it("the alarm needs no history", () => {
  expect(alarmsAt(1_600_000n, undefined, events.slice(-1))[0].message).toContain("its daily cost is unknown")
})

it("under a ceiling at the floor, the alarm stays until the vote has decayed", () => {
  const [{ cure, message }] = alarmsAt(1_600_000n, floor)
  expect(`${message} ${cure}`).toMatch(/costs nothing.*restore the ceiling only after/)
  expect(alarmsAt(1_000_000n, floor)).toEqual([])
})
