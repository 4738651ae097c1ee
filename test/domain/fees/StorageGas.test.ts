import { expect, it } from "vitest"
import { firstPayOf } from "../../../src/domain/fees/StorageGas.ts"

const refund = { account: "known", kind: "refund" }
const leaves = (...accounts) => accounts.map((account) => ({ account, kind: "leaf" }))
const strangers = (count) => leaves(...Array.from({ length: count }, (_, index) => `stranger ${index}`))

// A new payee takes 97,200 gas under Amsterdam.
it.each([
  ["nothing without a refund", strangers(2), 0n],
  ["nothing for known payees", [...leaves("known"), refund], 0n],
  ["once for a payee with two credits", [...leaves("a", "known", "a"), refund], 972_000n],
  ["for each of 16 payees", [...strangers(16), refund], 15_552_000n],
  ["for only 16 of 17 payees", [...strangers(17), refund], 15_552_000n]
])("RW-11: the accepted loss for new payees' storage is %s", (_, credits, wei) => {
  expect(firstPayOf(credits, (payee) => payee !== "known", 10n)).toBe(wei)
})
