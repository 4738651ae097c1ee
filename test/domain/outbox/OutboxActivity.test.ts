import { Schema } from "effect"
import { parseEther, parseGwei } from "viem"
import { expect, it } from "vitest"
import { explainObstacle, Obstacle } from "../../../src/domain/outbox/Obstacle.ts"
import {
  explainHold,
  explainOutbox,
  Hold,
  isAlarming,
  OutboxActivity,
  OutboxBusy
} from "../../../src/domain/outbox/OutboxActivity.ts"
import { throughJson } from "./throughJson.ts"

const resumesAt = Date.parse("2027-03-01T18:07:59Z")
const spent = {
  _tag: "BudgetSpent",
  budget: parseEther("0.3"),
  spent: parseEther("0.29"),
  needed: parseEther("0.02"),
  resumesAt
}
const reverts = (kind, more = {}) => ({ _tag: "RepeatedReverts", kind, reverts: 4, resumesAt, ...more })
const above = (_tag, more = {}) => ({
  _tag: "GasTooDear",
  price: parseGwei("30"),
  bound: { _tag, price: parseGwei("20"), ...more }
})
const earnings = { gas: 1_000_000n, earned: parseEther("0.02") }
const tooLarge = (kind) => ({ _tag: "TransactionTooLarge", kind, bytes: 140_000, most: 130_872 })

const alarming = [
  spent,
  { ...spent, isGross: true, resumesAt: null },
  { ...spent, offset: parseEther("0.01") },
  ...["OneProvider", "NoAnswer", "Disagreement"].map((unconfirmed) => ({ ...spent, unconfirmed })),
  { _tag: "AccountEmpty", balance: parseEther("0.01"), needed: parseEther("0.02") },
  reverts("update", { transaction: "0xab", outOfGas: true }),
  reverts("redundant", { transaction: "0xab", outOfGas: false }),
  ...["announce", "revert", "claim", "flag", "book"].map((kind) => reverts(kind)),
  { _tag: "ForeignTransaction", nonce: 7 },
  { _tag: "NonceUnexplained", nonce: 7, resumesAt },
  { _tag: "TransactionRefused", reason: "txpool is full" },
  tooLarge("update"),
  { _tag: "SignatureMissing", reason: "locked" },
  above("StopLoss"),
  above("Tip"),
  above("Earnings", { ...earnings, maxLoss: parseEther("0.001") }),
  { _tag: "StoredTransactionUnreadable", id: "0xcd", nonce: 7, reason: "no JSON", resumesAt }
]
const harmless = [
  above("Earnings", earnings),
  above("Worth", { gas: 1_000_000n, worth: parseEther("0.02") }),
  tooLarge("redundant"),
  { _tag: "AnotherFirst", subject: "the claim" },
  { _tag: "Done" },
  { _tag: "NonceMissing", nonce: 6 }
]
const holds = [...alarming, ...harmless]

it("ND-5: only the holds that need the operator raise an alarm", () =>
  expect(holds.filter(isAlarming)).toEqual(alarming))

it("ND-5: each hold says what holds the transaction back, with its figures", () => {
  expect(holds.map(explainHold).join("\n")).toMatchInlineSnapshot(`
    "0.29 ETH of the 0.3 ETH for 24 hours are spent, and the next transaction may cost 0.02 ETH; the node continues at 2027-03-01 18:07 UTC
    0.29 ETH of the 0.3 ETH for 24 hours are spent (grossDailyBudget), and the next transaction may cost 0.02 ETH; that never fits into the budget
    0.28 ETH of the 0.3 ETH for 24 hours are spent beyond earnings of 0.01 ETH, and the next transaction may cost 0.02 ETH; the node continues at 2027-03-01 18:07 UTC
    0.29 ETH of the 0.3 ETH for 24 hours are spent, and the next transaction may cost 0.02 ETH; the node continues at 2027-03-01 18:07 UTC; earnings offset nothing, because two L1 providers must confirm them and l1.url has one
    0.29 ETH of the 0.3 ETH for 24 hours are spent, and the next transaction may cost 0.02 ETH; the node continues at 2027-03-01 18:07 UTC; some earnings offset nothing, because fewer than two L1 providers show the finalized blocks' credits
    0.29 ETH of the 0.3 ETH for 24 hours are spent, and the next transaction may cost 0.02 ETH; the node continues at 2027-03-01 18:07 UTC; some earnings offset nothing, because the L1 providers state different credits
    its gas may cost 0.02 ETH, and the account has 0.01 ETH
    L1 reverted 4 transactions in a row that were to settle blocks; the transaction 0xab ran out of gas, so the L1 provider's estimate was too low for its gas limit; the node tries again at 2027-03-01 18:07 UTC
    L1 reverted 4 transactions in a row that were to send a redundant proof; the transaction 0xab was reverted; the node tries again at 2027-03-01 18:07 UTC
    L1 reverted 4 transactions in a row that were to announce a revert; the node tries again at 2027-03-01 18:07 UTC
    L1 reverted 4 transactions in a row that were to revert unsettled checkpoints; the node tries again at 2027-03-01 18:07 UTC
    L1 reverted 4 transactions in a row that were to claim rewards; the node tries again at 2027-03-01 18:07 UTC
    L1 reverted 4 transactions in a row that were to vote for a higher price; the node tries again at 2027-03-01 18:07 UTC
    L1 reverted 4 transactions in a row that were to book a run; the node tries again at 2027-03-01 18:07 UTC
    a transaction with nonce 7 that this node did not send is on its way from its account
    L1 says that nonce 7 is used, and shows no transaction that used it; the node continues at 2027-03-01 18:07 UTC at the latest
    L1 does not take the transaction: txpool is full
    the smallest transaction to settle blocks has 140000 bytes, and L1 takes 130872
    the remote signer gives no signature: locked
    gas at 30 gwei is above the operator's stop-loss of 20 gwei (maxFeePerGas)
    gas at 30 gwei is above the 20 gwei that the operator gives to block builders at most (maxPriorityFeePerGas)
    gas at 30 gwei is above the 20 gwei that the update can afford: it costs 0.03 ETH, earns 0.02 ETH, and may lose at most 0.001 ETH (raise settling.maxLoss to send it)
    the row 0xcd of the database's table outgoing, a transaction with nonce 7, cannot be read: no JSON; nothing else is signed until L1 has used the nonce, or until 2027-03-01 18:07 UTC if L1 shows nothing of the transaction
    gas at 30 gwei is above the 20 gwei that the update can afford: it costs 0.03 ETH, earns 0.02 ETH, and may make a loss only once patience runs out
    gas at 30 gwei is above the 20 gwei at which it still pays: it costs 0.03 ETH, and is worth 0.02 ETH
    the smallest transaction to send a redundant proof has 140000 bytes, and L1 takes 130872
    the claim is on its way
    it is done already
    a reorganisation of L1 removed the transaction with nonce 6, which must come first"
  `)
})

const subject = "the update to block 6"
const waiting = (held, undone = false) => ({ _tag: "Waiting", subject, undone, held })
const activities = [
  waiting(null),
  waiting(null, true),
  ...[above("StopLoss"), spent, harmless.at(-1)].map((hold) => waiting(hold)),
  { _tag: "Confirming", subject, depth: 2, confirmations: 5 }
]
const obstacles = [
  { _tag: "Held", subject, hold: harmless.at(-3) },
  { _tag: "Failed", error: "L1Unavailable", message: "no answer" }
]

it("ND-5: a status says what the pending transaction waits for", () => {
  const busy = harmless.slice(-3, -1).map((hold) => new OutboxBusy({ subject, hold }))
  const lines = [...activities.map(explainOutbox), ...obstacles.map(explainObstacle), ...busy.map(String)]
  expect(lines.join("\n")).toMatchInlineSnapshot(`
    "waiting for the receipt of the update to block 6
    cancelling the update to block 6: it is no longer needed
    waiting for the receipt of the update to block 6; a replacement at a higher fee waits: gas at 30 gwei is above the operator's stop-loss of 20 gwei (maxFeePerGas)
    waiting for the receipt of the update to block 6; a replacement at a higher fee waits: 0.29 ETH of the 0.3 ETH for 24 hours are spent, and the next transaction may cost 0.02 ETH; the node continues at 2027-03-01 18:07 UTC
    waiting for the receipt of the update to block 6; a reorganisation of L1 removed the transaction with nonce 6, which must come first
    the update to block 6 is 2 of 5 L1 blocks deep
    the update to block 6 waits: the claim is on its way
    no answer
    OutboxBusy: the update to block 6 waits: the claim is on its way
    OutboxBusy: the update to block 6 is done already"
  `)
})

it("the API carries each state whole", () => {
  for (const [schema, values] of [[Hold, holds], [OutboxActivity, activities], [Obstacle, obstacles]])
    expect(throughJson(Schema.Array(schema), values)).toEqual(values)
})
