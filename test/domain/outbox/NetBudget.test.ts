import { describe, expect, it } from "vitest"
import { explainHold } from "../../../src/domain/outbox/OutboxActivity.ts"
import { day } from "../../../src/domain/outbox/Budget.ts"
import {
  agreedEarning,
  agreedFinalized,
  isConfirmationDue,
  nextRange,
  withPeriod
} from "../../../src/domain/outbox/EarningsQuorum.ts"
import { overBudgets } from "../../../src/domain/outbox/NetBudget.ts"

const now = 2 * day
const hoursAgo = (hours) => now - hours * 3_600_000
const spent = (cost, hours) => ({ cost, at: hoursAgo(hours) })
const earned = (amount, hours) => ({ amount, at: hoursAgo(hours) })
const budgets = { dailyBudget: 100n }

describe("ND-3: a budget of 100, and a transaction of 10", () => {
  const holdOf = (spendings, confirmed, confirmedAt = now, more = {}) =>
    overBudgets({ ...budgets, ...more }, spendings, { confirmed, confirmedAt }, 10n, now)

  it("counts gas less earnings", () => {
    expect(holdOf([spent(300n, 2)], [earned(210n, 1)])).toBeUndefined()
    const hold = holdOf([spent(300n, 2)], [earned(209n, 1)])!
    expect(hold).toMatchObject({ budget: 100n, spent: 300n, offset: 209n, resumesAt: hoursAgo(2) + day })
    expect(explainHold(hold)).toMatch(/^91 wei of the 100 wei for 24 hours are spent beyond earnings of 209 wei/)
  })

  it("stops at the gross limit, whatever was earned", () => {
    expect(holdOf([spent(490n, 2)], [earned(10_000n, 1)])).toBeUndefined()
    expect(explainHold(holdOf([spent(491n, 2)], [earned(10_000n, 1)])!)).toMatch(
      /491 wei of the 500 wei .*grossDailyBudget/
    )
    expect(holdOf([spent(50n, 2)], [], now, { grossDailyBudget: 55n })).toMatchObject({ budget: 55n, isGross: true })
  })

  it("counts no earnings of an earlier day", () => {
    expect(holdOf([spent(100n, 2)], [earned(100n, 24)])).toMatchObject({ spent: 100n })
  })

  it("saves no earnings for gas that is spent while a provider is alone", () => {
    expect(holdOf([spent(50n, 5), spent(90n, 1)], [earned(400n, 4)], hoursAgo(3))).toBeUndefined()
    expect(holdOf([spent(50n, 5), spent(91n, 1)], [earned(400n, 4)], hoursAgo(3))).toMatchObject({ offset: 50n })
  })

  it("resumes only when more costs than earnings have left the 24 hours", () => {
    expect(holdOf([spent(50n, 9), spent(50n, 5), spent(50n, 1)], [earned(50n, 10)])?.resumesAt).toBe(hoursAgo(5) + day)
  })

  it.each([
    ["with half of the budget left", 40n, 1, undefined, false],
    ["with less", 41n, 1, undefined, true],
    ["twice in an epoch", 41n, 1, 0.1, false],
    ["after two minutes, while a transaction waits", 91n, 1, 0.04, true],
    ["sooner", 91n, 1, 0.02, false],
    ["sooner, after another transaction", 91n, 0.01, 0.02, true]
  ])("asks the providers %s: %s", (_, cost, hours, asked, isDue) => {
    const facts = { now, spendings: [spent(cost, hours)], earnings: { confirmed: [], confirmedAt: 0 }, needed: 10n }
    expect(isConfirmationDue(budgets, { ...facts, askedAt: asked && hoursAgo(asked) })).toBe(isDue)
  })
})

describe("ND-3: confirmed earnings", () => {
  it("need two providers for the finalized block, the amount and its time", () => {
    expect([[90], [90, 9_000], [80, 9_000, 90]].map(agreedFinalized)).toEqual([undefined, 90, 90])
    const truth = earned(5n, 2)
    const more = earned(6n, 2)
    const later = earned(5n, 1)
    expect([[truth], [truth, more], [truth, later], [more, truth, truth]].map(agreedEarning)).toEqual([
      undefined,
      undefined,
      undefined,
      truth
    ])
  })

  it("reach back no further than a day of blocks of a second", () => {
    const periods = [{ from: 913_601, to: 1_000_000, amount: 0n, at: now }]
    expect(nextRange({ oldest: 1, periods }, 1_000_000)).toBeUndefined()
  })

  it("cover each block of the last day once, also if reading is interrupted and the finalized block falls back", () => {
    let read = { oldest: 1, periods: [] } as Parameters<typeof nextRange>[0]
    for (const [finalized, most] of [[10_000, 3], [10_250, 1], [10_120, 2], [10_400, Infinity]]) {
      for (let i = 0, range; i < most && (range = nextRange(read, finalized)); i++) {
        read = withPeriod(read, { ...range, amount: 1n, at: 12_000 * range.from }, 12_000 * 10_464)
      }
    }
    const { periods } = read
    expect(periods.slice(1).map(({ from }) => from - 1)).toEqual(periods.slice(0, -1).map(({ to }) => to))
    expect([Math.floor((periods[0].from - 3_264) / 100), periods.at(-1)!.to]).toEqual([0, 10_400])
  })
})
