import { describe, expect, it } from "vitest"
import { netSpent, overBudgets } from "../../../src/domain/outbox/NetBudget.ts"

const day = 86_400_000
const now = 9 * day
const spent = (cost, age) => ({ cost, at: now - age })
const earned = (amount, age) => ({ amount, at: now - age })

describe("ND-3: the net gas", () => {
  it.each([
    ["is all gas without earnings", [spent(50n, 9), spent(20n, 3)], [], 70n],
    ["is the gas less the earnings", [spent(50n, 9), spent(20n, 7)], [earned(4n, 12), earned(8n, 6)], 58n],
    ["is never negative", [spent(50n, 9)], [earned(400n, 8)], 0n],
    ["is offset up to the last confirmation, and not after it", [spent(50n, 5), spent(20n, 4)], [earned(400n, 8)], 20n],
    ["is not offset if all of it is newer than the confirmation", [spent(20n, 4)], [earned(400n, 8)], 20n],
    ["counts gas for 24 hours", [spent(50n, day), spent(20n, day - 1)], [], 20n],
    ["counts earnings for 24 hours", [spent(50n, 9)], [earned(30n, day), earned(4n, day - 1)], 46n],
    ["ignores gas from a clock that was a day ahead", [spent(50n, -day), spent(20n, 1 - day)], [], 20n],
    ["ignores earnings that are a day ahead", [spent(50n, 9)], [earned(4n, 1 - day), earned(30n, -day)], 46n]
  ])("%s", (_, spendings, confirmed, net) => {
    expect(netSpent(spendings, { confirmed, confirmedAt: now - 5 }, now)).toBe(net)
  })
})

describe("ND-3: with a budget of 60 wei, a transaction", () => {
  // 90 wei are spent. Earnings of 35 wei offset the oldest 50 of them. Each list has an entry that has expired.
  const spendings = [spent(40n, 10), spent(20n, 30), spent(30n, 20), spent(500n, day)]
  const confirmed = [earned(900n, day), earned(5n, 30), earned(10n, 25), earned(20n, 5)]
  const earnings = { confirmed, confirmedAt: now - 20 }
  const allConfirmed = { confirmed, confirmedAt: now }
  const oneProvider = { confirmed: [], confirmedAt: 0, unconfirmed: "OneProvider" }
  const rich = { confirmed: [earned(900n, 5)], confirmedAt: now, unconfirmed: "NoAnswer" }
  const gross = (grossDailyBudget) => ({ dailyBudget: 60n, grossDailyBudget })
  /** The hold until the cost of this age expires. */
  const until = (age, more) => ({ budget: 60n, resumesAt: now - age + day, ...more })
  const never = (more) => ({ budget: 60n, resumesAt: null, ...more })
  const offset = { offset: 35n }

  it.each([
    ["may use what earnings have freed", 5n, earnings, undefined],
    ["waits for the oldest cost if one wei is missing", 6n, earnings, until(30, offset)],
    ["resumes when the costs less their earnings have expired", 20n, earnings, until(30, offset)],
    ["waits for a cost that is newer than the confirmation", 21n, earnings, until(10, offset)],
    ["does not wait for that cost once it is confirmed", 21n, allConfirmed, until(20, offset)],
    ["counts on the earnings that outlast the expired costs", 40n, allConfirmed, until(20, offset)],
    ["does not count on the earnings that expire first", 41n, allConfirmed, until(10, offset)],
    ["names why earnings are missing", 60n, oneProvider, until(10, { unconfirmed: "OneProvider" })],
    ["does not blame the providers if it can never fit", 61n, oneProvider, never()],
    ["does not blame the gross budget if it can never fit", 400n, earnings, never(offset)],
    ["may use up the gross budget", 10n, rich, undefined, gross(100n)],
    ["obeys the gross budget despite earnings", 11n, rich, until(30, { budget: 100n, isGross: true }), gross(100n)],
    ["waits until both budgets fit", 21n, earnings, until(10, { budget: 100n, isGross: true }), gross(100n)],
    ["may use five budgets by default", 5n, rich, undefined, { dailyBudget: 19n }],
    ["may use no more by default", 6n, rich, until(30, { budget: 95n, isGross: true }), { dailyBudget: 19n }],
    ["of a sender without earnings obeys the daily budget", 21n, undefined, until(10)],
    ["of such a sender obeys a lower gross budget", 10n, undefined, until(20, { budget: 50n }), gross(50n)]
  ])("%s", (_, needed, known, hold, budgets = { dailyBudget: 60n }) => {
    const expected = hold && { _tag: "BudgetSpent", spent: 90n, needed, ...hold }
    expect(overBudgets(budgets, spendings, known, needed, now)).toStrictEqual(expected)
  })
})

it("ND-3: in every small history, a hold ends with the first expiry of a cost after which the transaction fits", () => {
  const ages = [3, 2, 1]
  const triples = (values) => values.flatMap((a) => values.flatMap((b) => values.map((c) => [a, b, c])))
  const histories = triples([1n, 3n]).flatMap((costs) =>
    triples([0n, 2n]).flatMap((amounts) =>
      [4, ...ages].map((age) => ({
        spendings: costs.map((cost, index) => spent(cost, ages[index])).toReversed(),
        earnings: { confirmed: amounts.map((amount, index) => earned(amount, ages[index])), confirmedAt: now - age }
      }))
    )
  )
  const wrong = histories.filter(({ earnings, spendings }) =>
    [1n, 3n, 4n, 5n].some((needed) => {
      const holdAt = (time) => overBudgets({ dailyBudget: 4n, grossDailyBudget: 8n }, spendings, earnings, needed, time)
      const firstFit = ages.map((age) => now - age + day).find((time) => holdAt(time) === undefined) ?? null
      return holdAt(now) !== undefined && holdAt(now).resumesAt !== firstFit
    })
  )
  expect(wrong).toEqual([])
})
