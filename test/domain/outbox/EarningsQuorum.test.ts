import { describe, expect, it } from "vitest"
import {
  agreedEarning,
  agreedFinalized,
  isConfirmationDue,
  nextRange,
  withPeriod
} from "../../../src/domain/outbox/EarningsQuorum.ts"

const minute = 60_000
const day = 1_440 * minute
const now = 9 * day
const blocks = (from, to) => ({ from, to })

describe("ND-3: the finalized block", () => {
  it.each([
    ["is unknown with one provider", [90], undefined],
    ["is the older one of two", [90, 9_000], 90],
    ["is the second newest of more", [80, 9_000, 7, 90], 90],
    ["is the newest if two providers state it", [80, 90, 90], 90]
  ])("%s", (_, stated, block) => expect(agreedFinalized(stated)).toBe(block))
})

describe("ND-3: an earning", () => {
  const truth = { amount: 7n, at: 5 }
  const pruned = { amount: 2n, at: 5 }
  const invented = { amount: 9n, at: 5 }

  it.each([
    ["does not count with one provider", [truth], undefined],
    ["does not count if the amounts differ", [truth, invented], undefined],
    ["does not count if the times differ", [truth, { ...truth, at: 6 }], undefined],
    ["counts if two providers state it, whatever a third one states", [truth, invented, { ...truth }], truth],
    ["is the larger of two pairs, if that is stated last", [pruned, pruned, truth, truth], truth],
    ["is the larger of two pairs, if that is stated first", [truth, truth, pruned, pruned], truth]
  ])("%s", (_, stated, earning) => expect(agreedEarning(stated)).toEqual(earning))
})

describe("the next blocks to read", () => {
  it.each([
    ["are the newest hundred at first", 3, [], blocks(401, 500)],
    ["begin at the oldest block that counts", 500, [], blocks(500, 500)],
    ["are none if all blocks are too old", 501, [], undefined],
    ["follow the newest period", 3, [blocks(300, 399), blocks(400, 499)], blocks(500, 500)],
    ["are the newest hundred of a long gap", 3, [blocks(100, 199)], blocks(401, 500)],
    ["fill the newest gap", 3, [blocks(410, 419), blocks(440, 449), blocks(460, 500)], blocks(450, 459)],
    ["precede periods without a gap", 3, [blocks(440, 459), blocks(460, 500)], blocks(340, 439)],
    ["end at the finalized block, even if that has fallen back", 3, [blocks(520, 560)], blocks(401, 500)],
    ["are none if all are read", 440, [blocks(440, 459), blocks(460, 500)], undefined],
    ["include the 86,400th newest block", 3, [blocks(13_602, 100_000)], blocks(13_601, 13_601), 100_000],
    ["include no older block", 3, [blocks(10, 19), blocks(13_601, 100_000)], undefined, 100_000]
  ])("%s", (_, oldest, periods, range, finalized = 500) => {
    expect(nextRange({ oldest, periods }, finalized)).toEqual(range)
  })

  it("cover each block of the last day once, also if reading is interrupted and the finalized block falls back", () => {
    let read = { oldest: 1, periods: [] }
    for (const [finalized, requests] of [[10_000, 3], [10_250, 1], [10_120, 2], [10_400, 100]]) {
      for (let i = 0, range; i < requests && (range = nextRange(read, finalized)); i++) {
        read = withPeriod(read, { ...range, amount: 1n, at: 12_000 * range.from }, 12_000 * 10_464)
      }
    }
    // Block 3,264 is a day old, so the period from 3,201 to 3,300 has expired.
    const { oldest, periods } = read
    expect([...periods.map(({ from }) => from - 1), 10_400]).toEqual([3_300, ...periods.map(({ to }) => to)])
    expect(oldest).toBe(3_301)
  })
})

describe("a new period", () => {
  const period = (from, age) => ({ from, to: from + 9, amount: 1n, at: now - age })

  it.each([
    ["is sorted in by its blocks", [day - 1, 20, 10], 3, [10, 20, 30]],
    ["drops a period that is a day old", [day, day - 1, 10], 20, [20, 30]],
    ["is dropped if it is a day old, with all earlier periods", [day + 1, day, 10], 30, [30]],
    ["is dropped if a later period is a day old", [10, 20, day], 40, []]
  ])("%s", (_, ages, oldest, kept) => {
    const all = ages.map((age, index) => period(10 * (index + 1), age))
    const periods = all.filter(({ from }) => kept.includes(from))
    expect(withPeriod({ oldest: 3, periods: [all[0], all[2]] }, all[1], now)).toEqual({ oldest, periods })
  })
})

describe("with a budget of 100 wei, the providers", () => {
  const epoch = 384_000
  const longAgo = now - 60 * minute

  it.each([
    ["are not asked if nothing is spent", { cost: 0n, needed: 90n }, false],
    ["are not asked if earnings offset all gas", { earned: 30n, needed: 90n }, false],
    ["are not asked if half of the budget would be left", { needed: 20n }, false],
    ["are asked if less would be left", { needed: 21n }, true],
    ["are asked if the transaction needs the whole budget", { needed: 100n }, true],
    ["are not asked if no earnings would make the transaction fit", { needed: 101n }, false],
    ["are not asked twice in an epoch while the transaction fits", { needed: 70n, askedAt: now - epoch + 1 }, false],
    ["are not asked for new gas while the transaction fits", { needed: 70n, askedAt: now - 5, at: now }, false],
    ["are asked again after an epoch", { needed: 70n, askedAt: now - epoch }, true],
    ["are asked again if the clock was an epoch ahead", { needed: 70n, askedAt: now + epoch }, true],
    ["are not asked twice in two minutes for a held transaction", { askedAt: now - 2 * minute + 1 }, false],
    ["are asked after two minutes for a held transaction", { askedAt: now - 2 * minute }, true],
    ["are asked at once if gas since the last request holds it", { askedAt: now - 5, at: now }, true],
    ["are not asked for gas that the last request covered", { askedAt: now - 5, at: now - 5 }, false],
    ["are not asked for gas from a clock that was ahead", { askedAt: now - 5, at: now + 1 }, false]
  ])("%s", (_, { askedAt, at = longAgo, cost = 30n, earned = 0n, needed = 71n }, isDue) => {
    const spendings = [{ cost: 0n, at: longAgo }, { cost, at }]
    const earnings = { confirmed: [{ amount: earned, at: longAgo }], confirmedAt: longAgo }
    expect(isConfirmationDue({ dailyBudget: 100n }, { now, spendings, earnings, needed, askedAt })).toBe(isDue)
  })
})
