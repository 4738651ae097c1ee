/** Tests what `NextStep.ts` offers for a transaction that is not signed yet. */
import { Result } from "effect"
import { describe, expect, it } from "vitest"
import { firstOffer } from "../../../src/domain/outbox/NextStep.ts"
import { account, at, fees, gas, now, policy, tooDear } from "./account.ts"

const bid = (feeCap, tip, limit = 120_000n) => ({ gas: limit, fees: fees(feeCap, tip) })
const usual = bid(352n, 32n)
const worst = 42_240_000n

const expectOffer = (_, { facts, limits, overdue = false, ...call }, expected) => {
  const estimate = { kind: "update", gas, worth: null, ...call }
  const offered = firstOffer({ ...policy, ...limits }, { ...account, ...facts }, estimate, overdue)
  expect(Result.merge(offered)).toStrictEqual(expected)
}

describe("ND-3: a new transaction", () => {
  const spendings = [1, 2, 3].map((nonce) => ({ nonce, kind: "update", outcome: "reverted", cost: 1n, at: now - 5 }))
  const paused = { _tag: "RepeatedReverts", kind: "update", reverts: 3, resumesAt: now - 5 + 600_000 }
  const lessons = { update: { transaction: "0x3", outOfGas: true, margin: 360, at: now - 5 } }

  it.each([
    [
      "may use the whole budget and the whole balance",
      { limits: { dailyBudget: worst }, facts: { balance: worst } },
      usual
    ],
    [
      "waits if the budget lacks one wei",
      { limits: { dailyBudget: worst - 1n } },
      { _tag: "BudgetSpent", budget: worst - 1n, spent: 0n, needed: worst, resumesAt: null }
    ],
    [
      "waits if the balance lacks one wei",
      { facts: { balance: worst - 1n } },
      { _tag: "AccountEmpty", balance: worst - 1n, needed: worst }
    ],
    ["waits above the stop-loss", { facts: at(869n) }, tooDear(901n, "StopLoss", 900n)],
    ["may have 200 bytes less than 128 kB", { bytes: 130_872 }, usual],
    [
      "is refused with more bytes",
      { kind: "redundant", bytes: 130_873 },
      { _tag: "TransactionTooLarge", kind: "redundant", bytes: 130_873, most: 130_872 }
    ],
    ["waits for a foreign transaction", { facts: { pendingNonce: 8 } }, { _tag: "ForeignTransaction", nonce: 7 }],
    ["ignores a pending nonce that lags", { facts: { pendingNonce: 6 } }, usual],
    ["waits while its kind is paused", { facts: { spendings } }, paused],
    [
      "names the last revert of a pause",
      { facts: { spendings, lessons } },
      { ...paused, transaction: "0x3", outOfGas: true }
    ],
    ["does not wait for another kind's pause", { kind: "claim", facts: { spendings } }, usual],
    ["does not wait after the operator's retry", { facts: { spendings, retriedAt: now } }, usual],
    ["has the gas margin of its kind", { facts: { lessons } }, bid(352n, 32n, 360_000n)],
    [
      "has another margin than a kind that has succeeded since",
      { kind: "claim", facts: { lessons: { update: { ...lessons.update, outOfGas: false } } } },
      usual
    ]
  ])("%s", expectOffer)
})

describe("ND-3: the first fee cap", () => {
  const worth = 17_000_000n
  const notWorth = tooDear(192n, "Worth", 170n, { gas, worth })

  it.each([
    ["of an update is what it earns", { worth: 25_000_000n }, bid(250n, 32n)],
    ["of an update that does not pay is refused", { worth }, tooDear(192n, "Earnings", 170n, { gas, earned: worth })],
    ["of an overdue update includes maxLoss", { worth, overdue: true }, bid(200n, 32n)],
    [
      "of an overdue update includes no more",
      { worth: 16_199_999n, overdue: true },
      tooDear(192n, "Earnings", 191n, { gas, earned: 16_199_999n, maxLoss: 3_000_000n })
    ],
    [
      "of an overdue update includes its new payees, beyond the default loss",
      { gas: 10n ** 15n, worth: 0n, firstPay: 10n ** 17n, overdue: true, limits: { maxLoss: undefined } },
      tooDear(192n, "Earnings", 110n, { gas: 10n ** 15n, earned: 0n, maxLoss: 11n * 10n ** 16n })
    ],
    ["of a reduced update includes no loss", { worth, mustPay: true, overdue: true }, notWorth],
    ["of a claim is what it is worth", { kind: "claim", worth: 25_000_000n }, bid(250n, 32n)],
    ["of a claim includes no loss", { kind: "claim", worth, overdue: true }, notWorth]
  ])("%s", expectOffer)
})

describe("ND-3: a low tip", () => {
  // The update pays up to 185 wei. A replacement of that fee cap needs 209 wei, and offers 215 wei within maxLoss.
  const worth = 18_500_000n
  const low = bid(185n, 20n)
  const waits = tooDear(192n, "Earnings", 185n, { gas, earned: worth })

  it.each([
    ["is offered if the suggested tip would lose one wei", { worth: 19_199_999n }, bid(191n, 20n)],
    ["is not offered if the suggested tip just pays", { worth: 19_200_000n }, bid(192n, 32n)],
    ["is offered if its replacement just fits maxLoss", { worth, limits: { maxLoss: 2_400_000n } }, low],
    ["is not offered if its replacement would lose more", { worth, limits: { maxLoss: 2_399_999n } }, waits],
    ["is offered if its replacement just fits the balance", { worth, facts: { balance: 25_800_000n } }, low],
    ["is not offered if its replacement would cost more", { worth, facts: { balance: 25_799_999n } }, waits],
    ["is not offered if its fee cap already includes maxLoss", { worth, overdue: true }, bid(215n, 32n)],
    [
      "is offered for an overdue update with room to spare",
      { worth, overdue: true, limits: { maxLoss: 30_000_000n } },
      bid(340n, 20n)
    ],
    [
      "is not offered if the suggested tip is lower",
      { worth: 16_000_000n, overdue: true, limits: { maxLoss: 30_000_000n }, facts: at(160n, 19n) },
      bid(339n, 19n)
    ],
    ["is not offered for a claim", { kind: "claim", worth }, tooDear(192n, "Worth", 185n, { gas, worth })],
    ["is not offered for a reduced update", { worth, mustPay: true }, tooDear(192n, "Worth", 185n, { gas, worth })]
  ])("%s", expectOffer)
})
