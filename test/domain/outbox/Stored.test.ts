/** What the outbox stores must open again with all of its fields. */
import { expect, it } from "vitest"
import { Spending } from "../../../src/domain/outbox/Budget.ts"
import { Outgoing, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { ProfitBook } from "../../../src/domain/outbox/Profit.ts"
import { GasMargins } from "../../../src/domain/outbox/Reverts.ts"
import { throughJson } from "./throughJson.ts"

const hashOf = (digit) => `0x${digit.repeat(64)}`

it.each([
  ["update", "pending"],
  ["announce", "confirmed"],
  ["revert", "abandoned"],
  ["book", "pending"]
])("a transaction of the kind %s that is %s", (kind, state) => {
  const variants = [
    { raw: "0x01", hash: hashOf("1"), cancels: false },
    { raw: "0x02", hash: hashOf("2"), cancels: true }
  ]
  const fields = {
    kind,
    key: "k",
    subject: "s",
    block: 6,
    nonce: 7,
    state,
    worth: 8n,
    mustPay: true,
    firstPay: 9n,
    expiresAt: 10n
  }
  const read = throughJson(Outgoing, new Outgoing({ ...fields, variants: variants.map((each) => new Variant(each)) }))
  expect(read).toEqual({ ...fields, variants })
  expect([read.id, read.newest, read.cancelled]).toEqual([hashOf("1"), { ...variants[1], nonce: 7 }, true])
})

it("a spending, a lesson and a book of profit", () => {
  const spending = { nonce: 7, kind: "claim", outcome: "undone", cost: 8n, at: 9 }
  expect(throughJson(Spending, new Spending(spending))).toEqual(spending)
  const lessons = { update: { transaction: hashOf("1"), outOfGas: true, margin: 360, at: 9 } }
  expect(throughJson(GasMargins, lessons)).toEqual(lessons)
  const gas = {
    updates: 1n,
    redundant: 2n,
    claims: 3n,
    cancelled: 4n,
    reverted: 5n,
    other: 6n,
    bookings: 7n,
    commands: 8n
  }
  const periods = [{ start: 1, credited: 2n, gas: 3n, proofs: 4n }]
  const book = {
    profit: { since: 1, credited: 2n, gas, proofs: 3n, uncounted: 4, hasGap: true, hours: periods, days: periods },
    totals: { owner: "o", snapshotAt: 5, credited: 6n, claimed: 7n },
    payments: [{ nonce: 8, purpose: "bookings", paid: 9n }],
    checkedNonce: 10
  }
  expect(throughJson(ProfitBook, book)).toEqual(book)
})
