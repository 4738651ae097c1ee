import { describe, expect, it } from "vitest"
import { afterRefusal, backoffAfterRefusal } from "../../../src/domain/outbox/CancelledCall.ts"

const minute = 60_000
const now = 1_000 * minute
const refusal = (rest, resumesAt) => ({ gas: 2_000n, reason: "too large", rest, resumesAt })

describe("the backoff after a refusal", () => {
  it.each([
    ["lasts five minutes at first", undefined, 5],
    ["doubles if the last one has just ended", refusal(5 * minute, now), 10],
    ["doubles if the last one is still on", refusal(10 * minute, now + minute), 20],
    ["doubles if the last one ended less than an hour ago", refusal(20 * minute, now - 60 * minute + 1), 40],
    ["starts anew if the last one ended an hour ago", refusal(20 * minute, now - 60 * minute), 5],
    ["lasts an hour at most", refusal(40 * minute, now), 60]
  ])("%s", (_, before, minutes) => {
    const rest = minutes * minute
    expect(afterRefusal(before, 700n, "no", now)).toEqual({ gas: 700n, reason: "no", rest, resumesAt: now + rest })
  })

  const held = { _tag: "TransactionRefused", reason: "too large" }

  it.each([
    ["holds the same size until its last millisecond", refusal(minute, now + 1), 2_000n, held],
    ["holds nothing once it has ended", refusal(minute, now), 2_000n, undefined],
    ["holds a larger transaction", refusal(minute, now + 1), 9_000n, held],
    ["holds a transaction with a twentieth less gas", refusal(minute, now + 1), 1_900n, held],
    ["lets a smaller transaction pass", refusal(minute, now + 1), 1_899n, undefined],
    ["holds nothing before the first refusal", undefined, 2_000n, undefined]
  ])("%s", (_, last, gas, hold) => expect(backoffAfterRefusal(last, gas, now)).toEqual(hold))
})
