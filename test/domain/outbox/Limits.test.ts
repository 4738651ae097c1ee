/** The outbox's limits at their exact boundaries. */
import { Result } from "effect"
import { expect, it } from "vitest"
import { savesLastRaises } from "../../../src/domain/outbox/Bid.ts"
import {
  countedCost,
  day,
  overBudget,
  revertBackoff,
  updatesAt,
  updatesLeft
} from "../../../src/domain/outbox/Budget.ts"
import { backoffAfterRefusal } from "../../../src/domain/outbox/CancelledCall.ts"
import { priceLimit, replacementOffer, stopLoss, worthLimit } from "../../../src/domain/outbox/GasPolicy.ts"
import { netSpent, overBudgets } from "../../../src/domain/outbox/NetBudget.ts"
import { updateGasMargins, marginFor } from "../../../src/domain/outbox/Reverts.ts"
import { estimateBehind, gasCap, gasLimit } from "../../../src/domain/outbox/TransactionSize.ts"

const now = 9 * day
const tooDear = (price, bound) => ({ _tag: "GasTooDear", price, bound })

// Three raises take these fees to 7,290 and 729 wei.
const pending = { maxFeePerGas: 5_120n, maxPriorityFeePerGas: 512n }

it.each([
  [7_290n, 729n, 4_000n, 300n, undefined],
  [7_289n, 2_000n, 4_608n, 512n, tooDear(7_290n, stopLoss(7_289n))],
  [7_289n, 2_000n, 4_609n, 512n, undefined],
  [7_289n, 2_000n, 4_000n, 513n, undefined],
  [9_000n, 728n, 4_000n, 300n, tooDear(729n, { _tag: "Tip", price: 728n })]
])(
  "saves the last raises under the limits %d and %d, at the prices %d and %d",
  (maxFeePerGas, maxPriorityFeePerGas, baseFee, priorityFee, saved) => {
    const limits = { maxFeePerGas, maxPriorityFeePerGas, minPriorityFeePerGas: 0n }
    expect(savesLastRaises(limits, { baseFee, priorityFee }, pending)).toEqual(saved)
  }
)

it("a replacement may reach both limits, and the stop-loss names a tie", () => {
  const fees = replacementOffer(pending, { baseFee: 1n, priorityFee: 1n }, stopLoss(5_760n), 576n)
  expect(fees).toEqual(Result.succeed({ maxFeePerGas: 5_760n, maxPriorityFeePerGas: 576n }))
  const policy = { maxFeePerGas: 7n, profitableOnly: true }
  expect([priceLimit(policy, 70n, 10n, false), worthLimit(policy, 70n, 10n), worthLimit(policy, 90n, 10n)]).toEqual(
    Array(3).fill(stopLoss(7n))
  )
})

it.each([["done", 25n], ["reverted", 25n], ["undone", 50n], ["foreign", 50n]])(
  "a transaction that is %s counts at least %d % of its worst cost",
  (outcome, cost) => {
    expect(countedCost(outcome, 1n, 100n)).toBe(cost)
  }
)

it("the operator's retry ends a pause of earlier reverts", () => {
  const reverts = [1, 2, 3].map((nonce) => ({ nonce, kind: "claim", outcome: "reverted", at: now }))
  expect([now - 1, now].map((retriedAt) => revertBackoff("claim", reverts, now, retriedAt)?.reverts)).toEqual([
    3,
    undefined
  ])
})

it("a balance lasts for so many updates, by L1's price or by the ten newest ones", () => {
  expect([updatesAt({ baseFee: 7n, priorityFee: 3n }, 999n, 20n), updatesAt({ baseFee: 0n, priorityFee: 0n }, 5n, 20n)])
    .toEqual([4, 5])
  const updates = Array.from({ length: 11 }, (_, at) => ({
    kind: "update",
    outcome: "done",
    at,
    cost: at === 0 ? 900n : 10n
  }))
  expect(updatesLeft(70n, updates)).toBe(7)
})

it("only a call with a twentieth less gas ends the rest after a refusal", () => {
  const refusal = { gas: 2_000n, reason: "too large", rest: 1, resumesAt: now + 1 }
  const rests = [
    backoffAfterRefusal(refusal, 1_900n, now),
    backoffAfterRefusal(refusal, 1_899n, now),
    backoffAfterRefusal(undefined, 1n, now)
  ]
  expect(rests).toEqual([{ _tag: "TransactionRefused", reason: "too large" }, undefined, undefined])
})

it("the usual margin can be undone, and never crosses the cap", () => {
  for (let estimate = 21_000n; estimate < 21_012n; estimate++) expect(estimateBehind(gasLimit(estimate))).toBe(estimate)
  expect(gasLimit(gasCap)).toBe(gasCap)
})

it.each([
  [88n, false, false, 200, { outOfGas: true, margin: 600 }],
  [50n, false, true, 200, { outOfGas: false, margin: 600 }],
  [50n, true, false, 200, undefined],
  [99n, true, false, 120, undefined]
])("learns from a receipt with %d % of its gas", (gasUsed, succeeded, isRepeated, margin, lesson) => {
  const { claim } = updateGasMargins(
    {},
    "claim",
    { transaction: "0x1", succeeded, gasUsed, gasLimit: 100n, margin },
    isRepeated,
    now
  )
  expect(claim).toEqual(lesson && { ...lesson, transaction: "0x1", at: now })
})

it("a kind borrows the margin of a recent lack of gas", () => {
  expect(marginFor({ claim: { outOfGas: true, margin: 360, at: now - 1 } }, "update", now)).toEqual({
    wanted: 360,
    least: 120
  })
})

// 90 wei are spent. Earnings of 35 wei offset the first 50 of them. The last entry of each list is a day old.
const spendings = [
  { cost: 40n, at: now - 10 },
  { cost: 20n, at: now - 30 },
  { cost: 30n, at: now - 20 },
  { cost: 500n, at: now - day }
]
const confirmed = [
  { amount: 900n, at: now - day },
  { amount: 5n, at: now - 30 },
  { amount: 10n, at: now - 25 },
  { amount: 20n, at: now - 5 }
]
const earnings = { confirmed, confirmedAt: now - 20 }
const spent = (needed, leavingAge, more) => {
  return {
    _tag: "BudgetSpent",
    budget: 60n,
    spent: 90n,
    needed,
    resumesAt: leavingAge && now - leavingAge + day,
    ...more
  }
}

it("ND-3: earnings offset the gas of the same 24 hours", () => expect(netSpent(spendings, earnings, now)).toBe(55n))

it.each([
  [5n, {}, undefined],
  [20n, {}, spent(20n, 30, { offset: 35n })],
  [21n, {}, spent(21n, 10, { offset: 35n })],
  [6n, { confirmedAt: now }, spent(6n, 30, { offset: 35n })],
  [21n, { confirmedAt: now }, spent(21n, 20, { offset: 35n })],
  [40n, { confirmedAt: now }, spent(40n, 20, { offset: 35n })],
  [41n, { confirmedAt: now }, spent(41n, 10, { offset: 35n })],
  [21n, { confirmed: [{ amount: 5n, at: now - 30 }], confirmedAt: now }, spent(21n, 10, { offset: 5n })],
  [60n, { confirmed: [], unconfirmed: "OneProvider" }, spent(60n, 10, { unconfirmed: "OneProvider" })],
  [61n, { confirmed: [], unconfirmed: "OneProvider" }, spent(61n, null)],
  [400n, { confirmed: [] }, spent(400n, null)]
])("ND-3: the hold of a transaction of %d wei, with the earnings %o", (needed, changes, hold) => {
  expect(overBudgets({ dailyBudget: 60n }, spendings, { ...earnings, ...changes }, needed, now)).toStrictEqual(hold)
})

it("a sender without earnings obeys the lower budget, until just enough has left it", () => {
  expect(overBudgets({ dailyBudget: 500n, grossDailyBudget: 60n }, spendings, undefined, 20n, now)).toEqual(
    spent(20n, 20)
  )
  expect(overBudget(60n, spendings, 21n, now)).toEqual(spent(21n, 10))
})
