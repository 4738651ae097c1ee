import { expect, it } from "vitest"
import { day } from "../../../src/domain/outbox/Budget.ts"
import { agreedEarning, isConfirmationDue, nextRange, withPeriod } from "../../../src/domain/outbox/EarningsQuorum.ts"

const now = 9 * day
const minute = 60_000

it("ND-3: of two pairs of providers, the one with more credits counts", () => {
  const pruned = { amount: 2n, at: 5 }
  const whole = { amount: 7n, at: 5 }
  for (const stated of [[pruned, pruned, whole, whole], [whole, whole, pruned, pruned]])
    expect(agreedEarning(stated)).toEqual(whole)
})

it.each([
  [0, [], { from: 401, to: 500 }],
  [500, [], { from: 500, to: 500 }],
  [501, [], undefined],
  [0, [{ from: 440, to: 449 }, { from: 460, to: 500 }], { from: 450, to: 459 }]
])("from block %d on, and beside %j, the next blocks to read are %j", (oldest, periods, range) => {
  expect(nextRange({ oldest, periods }, 500)).toEqual(range)
})

it.each([[0, 3], [1, 20], [2, 30]])("drops %d periods that are a day old", (expired, oldest) => {
  const [first, ...later] = [10, 20, 30].map((from, i) => ({
    from,
    to: from + 9,
    amount: 1n,
    at: now - day + (i < expired ? 0 : 1)
  }))
  expect(withPeriod({ oldest: 3, periods: later }, first, now)).toEqual({
    oldest,
    periods: [first, ...later].slice(expired)
  })
})

const epoch = 384_000
const longAgo = now - 60 * minute

it.each([
  ["nothing is spent", 0n, 90n, undefined, false],
  ["half of the budget is left", 30n, 20n, undefined, false],
  ["less is left", 30n, 21n, undefined, true],
  ["no earnings would make the transaction fit", 30n, 101n, undefined, false],
  ["the transaction needs the whole budget", 30n, 100n, undefined, true],
  ["it fits exactly, and was asked within an epoch", 30n, 70n, now - epoch + 1, false],
  ["it fits exactly, and was asked an epoch ago", 30n, 70n, now - epoch, true],
  ["it is held, and was asked within two minutes", 30n, 71n, now - 2 * minute + 1, false],
  ["it is held, and was asked two minutes ago", 30n, 71n, now - 2 * minute, true],
  ["it is held by gas since the last question", 30n, 71n, now - 5, true, now],
  ["it is held by gas that the last question knew", 30n, 71n, now - 5, false, now - 5],
  ["it is held by gas of a wrong clock", 30n, 71n, now - 5, false, now + 1]
])("whether to ask the providers if %s", (_, cost, needed, askedAt, isDue, at = longAgo) => {
  const facts = {
    now,
    spendings: [{ cost: 0n, at: longAgo }, { cost, at }],
    earnings: { confirmed: [], confirmedAt: 0 },
    needed,
    askedAt
  }
  expect(isConfirmationDue({ dailyBudget: 100n }, facts)).toBe(isDue)
})
