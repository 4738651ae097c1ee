import { describe, expect, it } from "vitest"
import {
  openBook,
  ProfitBook,
  totalGas,
  unknownNonces,
  withCommands,
  withPayment,
  withProofs,
  withTotals
} from "../../../src/domain/outbox/Profit.ts"
import { fromJson } from "./json.ts"

const hour = 3_600_000
const day = 24 * hour
const today = 50 * day
const thisHour = today + 3 * hour
const now = thisHour + 7
const range = (from, before) => Array.from({ length: before - from }, (_, index) => from + index)

const gas = { updates: 100n, redundant: 200n, claims: 300n, cancelled: 400n, reverted: 500n, other: 600n }
const totals = { owner: "a", snapshotAt: 9, credited: 100n, claimed: 35n }
const payment = (nonce, purpose, paid) => ({ nonce, purpose, paid })
const book = {
  profit: {
    since: 5,
    credited: 1_000n,
    gas,
    uncounted: 3,
    hasGap: false,
    hours: [{ start: thisHour, credited: 10n, gas: 20n }],
    days: [{ start: today, credited: 30n, gas: 40n }]
  },
  totals,
  payments: [payment(4, "updates", 9n)],
  checkedNonce: 4
}

/** Returns the book with other sums, and with amounts added to its hour and its day. */
const changed = (sums, added, fields) => {
  const { credited = 0n, gas = 0n, ...proofs } = added
  const hours = [{ start: thisHour, credited: 10n + credited, gas: 20n + gas, ...proofs }]
  const days = [{ start: today, credited: 30n + credited, gas: 40n + gas, ...proofs }]
  return { ...book, profit: { ...book.profit, ...sums, hours, days }, ...fields }
}

const emptyBook = (since) => {
  const gas = { updates: 0n, redundant: 0n, claims: 0n, cancelled: 0n, reverted: 0n, other: 0n }
  return {
    profit: { since, credited: 0n, gas, uncounted: 0, hasGap: false, hours: [], days: [] },
    totals: null,
    payments: []
  }
}

describe("L1's totals", () => {
  it("add nothing the first time, because those credits are older than the book", () => {
    expect(withTotals(openBook(5), totals, now)).toStrictEqual({ ...emptyBook(5), totals })
  })

  it("start a new book for another owner", () => {
    const other = { ...totals, owner: "b" }
    expect(withTotals(book, other, now)).toStrictEqual({ ...emptyBook(now), totals: other })
  })

  // The claimable amount was 65 wei.
  it.each([
    ["add a new credit", { credited: 107n }, 7n, false],
    ["count a claim as no loss", { credited: 107n, claimed: 100n }, 7n, false],
    ["take a credit back after a reorg", { credited: 96n }, -4n, false],
    [
      "add only the growth of the claimable amount across a gap",
      { snapshotAt: 20, credited: 93n, claimed: 3n },
      25n,
      true
    ],
    [
      "add no old credits when the node reads older events",
      { snapshotAt: null, credited: 900n, claimed: 833n },
      2n,
      true
    ],
    ["count a claim in a gap as no loss", { snapshotAt: 20, credited: 67n, claimed: 3n }, 0n, true]
  ])("%s", (_, change, credited, hasGap) => {
    const next = { ...totals, ...change }
    const expected = changed({ credited: 1_000n + credited, hasGap }, { credited }, { totals: next })
    expect(withTotals(book, next, now)).toStrictEqual(expected)
  })

  it("never clear an earlier gap", () => {
    const withGap = changed({ hasGap: true }, {})
    expect(withTotals(withGap, totals, now)).toStrictEqual(withGap)
  })
})

describe("the cost of bought proofs", () => {
  it.each([
    ["is absent while it is 0", [0n], book],
    ["counts in the sum, the hour and the day", [9n], changed({ proofs: 9n }, { proofs: 9n })],
    ["falls with a correction", [9n, -2n], changed({ proofs: 7n }, { proofs: 7n })]
  ])("%s", (_, costs, expected) => {
    expect(costs.reduce((sum, cost) => withProofs(sum, cost, now), book)).toStrictEqual(expected)
  })

  it("stays in its hour when gas is added, and adds no hour if it is 0", () => {
    const bought = withProofs(withProofs(book, 9n, now), 0n, now + hour)
    const { hours } = withPayment(bought, { nonce: 5, kind: "update", outcome: "done", paid: 1n }, now).profit
    expect(hours).toStrictEqual([{ start: thisHour, credited: 10n, gas: 21n, proofs: 9n }])
  })
})

describe("the gas of the node's transactions", () => {
  it.each([
    ["update", "done", "updates", 107n],
    ["redundant", "done", "redundant", 207n],
    ["claim", "done", "claims", 307n],
    ["book", "done", "bookings", 7n],
    ["flag", "done", "other", 607n],
    ["announce", "done", "other", 607n],
    ["revert", "done", "other", 607n],
    ["update", "undone", "cancelled", 407n],
    ["claim", "reverted", "reverted", 507n]
  ])("of the kind %s with the outcome %s counts under %s", (kind, outcome, purpose, sum) => {
    const payments = [...book.payments, payment(5, purpose, 7n)]
    const expected = changed({ gas: { ...gas, [purpose]: sum } }, { gas: 7n }, { payments })
    expect(withPayment(book, { nonce: 5, kind, outcome, paid: 7n }, now)).toStrictEqual(expected)
  })

  it.each([
    ["counts once if a commit is retried", "done", 9n, "updates", {}, 0n],
    ["follows a new receipt after a reorg", "done", 11n, "updates", { updates: 102n }, 2n],
    ["moves to the purpose of a new receipt", "undone", 2n, "cancelled", { updates: 91n, cancelled: 402n }, -7n]
  ])("%s", (_, outcome, paid, purpose, sums, added) => {
    const expected = changed({ gas: { ...gas, ...sums } }, { gas: added }, { payments: [payment(4, purpose, paid)] })
    expect(withPayment(book, { nonce: 4, kind: "update", outcome, paid }, now)).toStrictEqual(expected)
  })

  it("does not include a foreign transaction", () => {
    expect(withPayment(book, { nonce: 5, kind: "update", outcome: "foreign", paid: 7n }, now)).toStrictEqual(book)
  })

  it("is summed over all purposes", () => {
    expect(totalGas({ gas: { ...gas, bookings: 20n, commands: 1n } })).toBe(2_121n)
  })
})

describe("the book keeps", () => {
  const update = (nonce) => ({ nonce, kind: "update", outcome: "done", paid: 1n })

  it.each([
    ["the newest 16 payments before the first check", undefined, 1_084],
    ["the newest 16 payments, even if they are checked", 1_099, 1_084],
    ["all payments that are not checked yet", 1_050, 1_050],
    ["1,024 payments at most", 0, 76]
  ])("%s", (_, checkedNonce, oldest) => {
    const payments = range(0, 1_099).map((nonce) => payment(nonce, "updates", 1n))
    const kept = withPayment({ ...book, payments, checkedNonce }, update(1_099), now).payments
    expect(kept.map(({ nonce }) => nonce).join()).toBe(range(oldest, 1_100).join())
  })

  it("each hour and each day apart, up to its last millisecond", () => {
    const times = [thisHour + hour - 1, thisHour + hour, today + day - 1, today + day]
    const { days, hours } = times.reduce((sum, time, index) => withPayment(sum, update(5 + index), time), book).profit
    const later = (start) => ({ start, credited: 0n, gas: 1n })
    expect(hours).toStrictEqual([
      { start: thisHour, credited: 10n, gas: 21n },
      ...[thisHour + hour, today + 23 * hour, today + day].map(later)
    ])
    expect(days).toStrictEqual([{ start: today, credited: 30n, gas: 43n }, later(today + day)])
  })

  it("the newest 24 hours and 30 days, and the sum of all time", () => {
    const { profit } = range(0, 40).reduce((sum, nonce) => withPayment(sum, update(nonce), nonce * day), openBook(0))
    const daysOf = (periods) => periods.map(({ start }) => start / day)
    expect([daysOf(profit.hours), daysOf(profit.days), profit.gas.updates]).toEqual([range(16, 40), range(10, 40), 40n])
  })
})

describe("the nonces with unknown gas", () => {
  it.each([
    ["are none before the first check", undefined, 8, []],
    ["are those since the last check that have no payment", 2, 7, [2, 3, 5, 6]],
    ["are none if no nonce was used since", 7, 7, []],
    ["are none if a provider names an older nonce", 7, 3, []],
    ["are the newest 1,024 at most", 2, 5_000, range(3_976, 5_000)]
  ])("%s", (_, checkedNonce, before, nonces) => {
    expect(unknownNonces({ ...book, checkedNonce }, before)).toEqual(nonces)
  })
})

describe("the account's other transactions", () => {
  const checked = withCommands(book, { before: 9, paid: new Map([[3, 50n], [4, 9n], [5, 3n], [7, 4n], [9, 60n]]) }, now)

  it("count as commands if the nonce is new and has a receipt, and otherwise as uncounted", () => {
    const payments = [...book.payments, payment(5, "commands", 3n), payment(7, "commands", 4n)]
    const sums = { gas: { ...gas, commands: 7n }, uncounted: 5 }
    expect(checked).toStrictEqual(changed(sums, { gas: 7n }, { payments, checkedNonce: 9 }))
  })

  it("count once", () => {
    expect(withCommands(checked, { before: 9, paid: new Map([[5, 3n]]) }, now)).toStrictEqual(checked)
  })

  it("count once, even if a lagging provider names an older nonce in between", () => {
    const paid = new Map([[3, 50n]])
    const lagged = withCommands(checked, { before: 2, paid }, now)
    expect(withCommands(lagged, { before: 9, paid }, now)).toStrictEqual(checked)
  })

  it.each([
    ["are not checked again if the nonce falls by 1,024", 1_033, 1_033],
    ["are checked again if the nonce falls further, because a provider has invented it", 1_034, 9]
  ])("%s", (_, before, after) => {
    const next = withCommands({ ...book, checkedNonce: before }, { before: 9, paid: new Map() }, now)
    expect(next).toStrictEqual({ ...book, checkedNonce: after })
  })

  it("give a nonce back if the outbox gets its receipt late", () => {
    const { profit } = withPayment(checked, { nonce: 5, kind: "update", outcome: "done", paid: 3n }, now)
    expect(profit).toStrictEqual({ ...checked.profit, gas: { ...gas, updates: 103n, commands: 4n } })
  })

  it("do not count if they are older than the book", () => {
    const first = withCommands(openBook(5), { before: 9, paid: new Map([[8, 3n]]) }, now)
    expect(first).toStrictEqual({ ...emptyBook(5), checkedNonce: 9 })
  })
})

describe("a stored book can be read", () => {
  const period = { start: 1, credited: 2n, gas: 3n, proofs: 4n }
  const sums = { gas: { ...gas, bookings: 7n, commands: 8n }, proofs: 3n, hours: [period], days: [period] }

  it.each([
    ["without any optional field", emptyBook(5)],
    ["without bookings, commands and proofs", book],
    ["with all fields", { ...book, profit: { ...book.profit, ...sums }, payments: [payment(8, "commands", 9n)] }]
  ])("%s", (_, value) => {
    const text = JSON.stringify(value, (_, field) => typeof field === "bigint" ? String(field) : field)
    expect(fromJson(ProfitBook, JSON.parse(text))).toEqual(value)
  })
})
