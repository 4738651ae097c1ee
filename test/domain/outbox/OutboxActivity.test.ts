import { parseEther, parseGwei } from "viem"
import { describe, expect, it } from "vitest"
import {
  explainHold,
  explainOutbox,
  Hold,
  isAlarming,
  OutboxActivity,
  OutboxBusy
} from "../../../src/domain/outbox/OutboxActivity.ts"
import { throughJson } from "./json.ts"

const resumesAt = Date.parse("2027-03-01T18:07:59Z")
const time = "2027-03-01 18:07 UTC"
const spent = {
  _tag: "BudgetSpent",
  budget: parseEther("0.3"),
  spent: parseEther("0.29"),
  needed: parseEther("0.02"),
  resumesAt
}
const next = "and the next transaction may cost 0.02 ETH"
const spentText = `0.29 ETH of the 0.3 ETH for 24 hours are spent, ${next}; the node continues at ${time}`
const reverts = (kind, more) => ({ _tag: "RepeatedReverts", kind, reverts: 4, resumesAt, ...more })
const revertsText = (purpose) =>
  `L1 reverted 4 transactions in a row that were to ${purpose}; the node tries again at ${time}`
const above = (_tag, more) => ({
  _tag: "GasTooDear",
  price: parseGwei("30"),
  bound: { _tag, price: parseGwei("20"), ...more }
})
const stopLossText = "gas at 30 gwei is above the operator's stop-loss of 20 gwei (maxFeePerGas)"
const earnings = { gas: 1_000_000n, earned: parseEther("0.02") }
const tooLarge = (kind) => ({ _tag: "TransactionTooLarge", kind, bytes: 140_000, most: 130_872 })
const anotherFirst = { _tag: "AnotherFirst", subject: "the claim" }

/** Each row has a name, a hold, and its message. `GasPolicy.test.ts` has the messages of the other price limits. */
const alarming = [
  ["a spent budget", spent, spentText],
  [
    "a gross budget that is too small",
    { ...spent, isGross: true, resumesAt: null },
    `0.29 ETH of the 0.3 ETH for 24 hours are spent (grossDailyBudget), ${next}; that never fits into the budget`
  ],
  [
    "a budget that is spent beyond earnings",
    { ...spent, offset: parseEther("0.01") },
    `0.28 ETH of the 0.3 ETH for 24 hours are spent beyond earnings of 0.01 ETH, ${next}; the node continues at ${time}`
  ],
  [
    "a budget that is far smaller than the earnings",
    { ...spent, budget: parseGwei("9"), spent: parseEther("1") + parseGwei("8"), offset: parseEther("1") },
    `8 gwei of the 9 gwei for 24 hours are spent beyond earnings of 1 ETH, ${next}; the node continues at ${time}`
  ],
  [
    "a spent budget with one provider",
    { ...spent, unconfirmed: "OneProvider" },
    `${spentText}; earnings offset nothing, because two L1 providers must confirm them and l1.url has one`
  ],
  [
    "a spent budget with silent providers",
    { ...spent, unconfirmed: "NoAnswer" },
    `${spentText}; some earnings offset nothing, because fewer than two L1 providers show the finalized blocks' credits`
  ],
  [
    "a spent budget with providers that disagree",
    { ...spent, unconfirmed: "Disagreement" },
    `${spentText}; some earnings offset nothing, because the L1 providers state different credits`
  ],
  [
    "an empty account",
    { _tag: "AccountEmpty", balance: parseGwei("5"), needed: parseEther("0.02") },
    "its gas may cost 0.02 ETH, and the account has 0.000000005 ETH"
  ],
  [
    "updates that ran out of gas",
    reverts("update", { transaction: "0xab", outOfGas: true }),
    revertsText(
      "settle blocks; the transaction 0xab ran out of gas, so the L1 provider's estimate was too low for its gas limit"
    )
  ],
  [
    "reverted redundant proofs",
    reverts("redundant", { transaction: "0xab", outOfGas: false }),
    revertsText("send a redundant proof; the transaction 0xab was reverted")
  ],
  ["reverted announcements", reverts("announce"), revertsText("announce a revert")],
  ["reverted checkpoint reverts", reverts("revert"), revertsText("revert unsettled checkpoints")],
  ["reverted claims", reverts("claim"), revertsText("claim rewards")],
  ["reverted price votes", reverts("flag"), revertsText("vote for a higher price")],
  ["reverted bookings", reverts("book"), revertsText("book a run")],
  [
    "a foreign transaction",
    { _tag: "ForeignTransaction", nonce: 7 },
    "a transaction with nonce 7 that this node did not send is on its way from its account"
  ],
  [
    "an unexplained nonce",
    { _tag: "NonceUnexplained", nonce: 7, resumesAt },
    `L1 says that nonce 7 is used, and shows no transaction that used it; the node continues at ${time} at the latest`
  ],
  ["a refusal", { _tag: "TransactionRefused", reason: "pool full" }, "L1 does not take the transaction: pool full"],
  [
    "an update that is too large",
    tooLarge("update"),
    "the smallest transaction to settle blocks has 140000 bytes, and L1 takes 130872"
  ],
  [
    "a missing signature",
    { _tag: "SignatureMissing", reason: "locked" },
    "the remote signer gives no signature: locked"
  ],
  [
    "an unreadable row",
    { _tag: "StoredTransactionUnreadable", id: "0xcd", nonce: 7, reason: "no JSON", resumesAt },
    "the row 0xcd of the database's table outgoing, a transaction with nonce 7, cannot be read: no JSON; " +
    `nothing else is signed until L1 has used the nonce, or until ${time} if L1 shows nothing of the transaction`
  ],
  ["the stop-loss", above("StopLoss"), stopLossText],
  ["the maximum tip", above("Tip")],
  ["the maximum loss", above("Earnings", { ...earnings, maxLoss: parseEther("0.001") })]
]
const harmless = [
  ["an update that does not pay yet", above("Earnings", earnings)],
  ["a call that is not worth its gas", above("Worth", { gas: 1_000_000n, worth: parseEther("0.02") })],
  [
    "a redundant proof that is too large",
    tooLarge("redundant"),
    "the smallest transaction to send a redundant proof has 140000 bytes, and L1 takes 130872"
  ],
  ["another pending transaction", anotherFirst, "the claim is on its way"],
  ["a finished action", { _tag: "Done" }, "it is done already"],
  [
    "a nonce that a reorg has freed",
    { _tag: "NonceMissing", nonce: 6 },
    "a reorganisation of L1 removed the transaction with nonce 6, which must come first"
  ]
]
const holds = [...alarming, ...harmless]

describe("ND-5: a hold", () => {
  it.each(alarming)("raises an alarm for %s", (_, hold) => expect(isAlarming(hold)).toBe(true))

  it.each(harmless)("raises no alarm for %s", (_, hold) => expect(isAlarming(hold)).toBe(false))

  it.each(holds.filter(([, , text]) => text))("describes %s", (_, hold, text) => expect(explainHold(hold)).toBe(text))

  it.each(holds)("keeps all fields of %s in the API", (_, hold) => expect(throughJson(Hold, hold)).toEqual(hold))
})

const subject = "the update to block 6"

describe("ND-5: the status of the pending transaction", () => {
  const waiting = (held, undone = false) => ({ _tag: "Waiting", subject, undone, held })
  const receipt = "waiting for the receipt of the update to block 6"
  const replacement = `${receipt}; a replacement at a higher fee waits:`

  it.each([
    ["names the missing receipt", waiting(null), receipt],
    ["names a cancellation", waiting(null, true), "cancelling the update to block 6: it is no longer needed"],
    ["says that the price holds only the replacement", waiting(above("StopLoss")), `${replacement} ${stopLossText}`],
    ["says that the budget holds only the replacement", waiting(spent), `${replacement} ${spentText}`],
    ["names any other hold", waiting(anotherFirst), `${receipt}; the claim is on its way`],
    [
      "counts the confirmations",
      { _tag: "Confirming", subject, depth: 2, confirmations: 5 },
      "the update to block 6 is 2 of 5 L1 blocks deep"
    ]
  ])("%s", (_, activity, text) => {
    expect(explainOutbox(activity)).toBe(text)
    expect(throughJson(OutboxActivity, activity)).toEqual(activity)
  })
})

describe("the error of a busy outbox", () => {
  it.each([
    ["names the hold", anotherFirst, "the update to block 6 waits: the claim is on its way"],
    ["does not say that a finished action waits", { _tag: "Done" }, "the update to block 6 is done already"]
  ])("%s", (_, hold, message) => {
    const error = throughJson(OutboxBusy, new OutboxBusy({ subject, hold }))
    expect([error._tag, error.hold, String(error)]).toEqual(["OutboxBusy", hold, `OutboxBusy: ${message}`])
  })
})
