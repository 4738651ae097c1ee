import { describe, expect, it } from "vitest"
import {
  countedCost,
  overBudget,
  revertBackoff,
  Spending,
  updatesAt,
  updatesLeft
} from "../../../src/domain/outbox/Budget.ts"
import { fromJson } from "./json.ts"

const minute = 60_000
const day = 1_440 * minute
const now = 400 * day
const spent = (cost, age, outcome = "done", kind = "update") => ({ kind, outcome, cost, at: now - age })

describe("the cost that counts, of a worst cost of 1,000 wei,", () => {
  it.each([
    ["is the receipt's above a quarter", "done", 251n, 251n],
    ["is at least a quarter for a success", "done", 249n, 250n],
    ["is at least a quarter for a revert", "reverted", 1n, 250n],
    ["is at least half for a cancellation", "undone", 499n, 500n],
    ["is the receipt's for a cancellation above half", "undone", 501n, 501n],
    ["is half for a foreign transaction", "foreign", 0n, 500n]
  ])("%s", (_, outcome, paid, cost) => expect(countedCost(outcome, paid, 1_000n)).toBe(cost))
})

describe("a budget of 100 wei", () => {
  const eighty = [spent(40n, 10), spent(15n, 30), spent(25n, 20)]

  it.each([
    ["may be used up", eighty, 20n],
    ["may be used by one transaction", [], 100n],
    ["forgets a cost after 24 hours", [spent(90n, day)], 100n],
    ["ignores a cost from a clock that was a day ahead", [spent(90n, -day)], 100n]
  ])("%s", (_, spendings, needed) => expect(overBudget(100n, spendings, needed, now)).toBeUndefined())

  it.each([
    ["lacks one wei until the oldest cost expires", eighty, 21n, now - 30 + day],
    ["resumes when just enough has expired", eighty, 35n, now - 30 + day],
    ["waits for the second cost if the first is one wei short", eighty, 36n, now - 20 + day],
    ["waits for all costs if the transaction needs all of it", eighty, 100n, now - 10 + day],
    ["never resumes for a larger transaction", eighty, 101n, null],
    ["does not wait for a cost that has expired", [...eighty, spent(500n, day)], 21n, now - 30 + day],
    ["counts a cost until its last millisecond", [spent(80n, day - 1)], 21n, now + 1],
    ["counts a cost that is less than a day ahead", [spent(80n, 1 - day)], 21n, now + 2 * day - 1]
  ])("%s", (_, spendings, needed, resumesAt) => {
    const hold = { _tag: "BudgetSpent", budget: 100n, spent: 80n, needed, resumesAt }
    expect(overBudget(100n, spendings, needed, now)).toStrictEqual(hold)
  })
})

describe("a kind of transaction", () => {
  const reverts = (count, age = 5) => Array.from({ length: count }, () => spent(1n, age, "reverted", "claim"))
  const claim = (outcome, age = 1) => spent(1n, age, outcome, "claim")
  const paused = (reverts, minutes) => {
    return { _tag: "RepeatedReverts", kind: "claim", reverts, resumesAt: now - 5 + minutes * minute }
  }

  it.each([
    ["is not paused before its first transaction", [], undefined],
    ["is not paused after two reverts", reverts(2), undefined],
    ["pauses for ten minutes after the third revert", [...reverts(2, 2 * day), ...reverts(1)], paused(3, 10)],
    ["pauses twice as long after each further revert", reverts(5), paused(5, 40)],
    ["pauses for a day at most", reverts(11), paused(11, 1_440)],
    ["resumes when its pause ends", reverts(3, 10 * minute), undefined],
    ["resumes after a success", [...reverts(3), claim("done")], undefined],
    ["counts only the reverts since its last success", [...reverts(2), claim("done"), ...reverts(3)], paused(3, 10)],
    [
      "ignores cancellations and foreign transactions",
      [...reverts(3), claim("undone"), claim("foreign")],
      paused(3, 10)
    ],
    ["ignores another kind's success", [...reverts(3), spent(1n, 1)], paused(3, 10)],
    ["ignores another kind's revert", [...reverts(2), spent(1n, 1, "reverted")], undefined],
    ["is not paused by reverts from a clock that was ahead", reverts(3, -60 * minute), undefined],
    ["is not resumed by an earlier success from such a clock", [claim("done", -day), ...reverts(3)], paused(3, 10)],
    ["resumes when the operator retries", reverts(3), undefined, now - 5],
    ["pauses again after a revert since that retry", [...reverts(3, 9), ...reverts(1)], paused(4, 20), now - 6]
  ])("%s", (_, history, hold, retriedAt = undefined) => {
    const spendings = history.map((spending, nonce) => ({ ...spending, nonce }))
    expect(revertBackoff("claim", spendings, now, retriedAt)).toStrictEqual(hold)
    expect(revertBackoff("claim", spendings.toReversed(), now, retriedAt)).toStrictEqual(hold)
  })
})

describe("the number of updates that a balance pays", () => {
  it.each([
    ["follows from the base fee and the tip", 7n, 3n, 1_000n, 5],
    ["is rounded down", 7n, 3n, 999n, 4],
    ["is the balance in wei if gas is free", 0n, 0n, 999n, 999]
  ])("%s", (_, baseFee, priorityFee, balance, count) => {
    expect(updatesAt({ baseFee, priorityFee }, balance, 20n)).toBe(count)
  })

  const nine = Array.from({ length: 9 }, (_, age) => spent(10n, age))

  it.each([
    ["is unknown before an update has succeeded", [spent(5n, 1, "done", "claim"), spent(5n, 2, "reverted")], undefined],
    ["follows from the mean cost of the updates", [spent(10n, 1), spent(50n, 2), spent(900n, 3, "undone")], 6],
    ["follows from the ten newest updates", [spent(9_000n, 11), ...nine, spent(110n, 10)], 10],
    ["is the balance in wei if the last update was free", [spent(0n, 1)], 200]
  ])("%s", (_, spendings, count) => expect(updatesLeft(200n, spendings)).toBe(count))
})

it.each(["done", "reverted", "undone", "foreign"])("a stored spending with the outcome %s can be read", (outcome) => {
  const stored = { nonce: 7, kind: "claim", outcome, cost: "8", at: 9 }
  expect(fromJson(Spending, stored)).toEqual({ ...stored, cost: 8n })
})
