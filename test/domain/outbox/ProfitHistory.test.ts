import { expect, it } from "vitest"
import { day } from "../../../src/domain/outbox/Budget.ts"
import { openBook, totalGas, withPayment, withProofs, withTotals } from "../../../src/domain/outbox/Profit.ts"

const hour = day / 24
const noGas = { updates: 0n, redundant: 0n, claims: 0n, cancelled: 0n, reverted: 0n, other: 0n }
const totals = (credited, claimed = 0n, snapshotAt = 1) => ({ owner: "o", snapshotAt, credited, claimed })
const payment = (nonce, paid, kind = "update") => ({ nonce, paid, kind, outcome: "done" })

it("adds credits, gas and bought proofs to their hour and their day", () => {
  const first = 3 * day + hour
  const second = first + hour
  let book = withTotals(openBook(5), totals(100n), first)
  book = withTotals(book, totals(130n), first + 1)
  book = withPayment(book, payment(7, 4n), first + 2)
  book = withProofs(book, 9n, second)
  book = withProofs(book, -2n, second + 1)
  // After a reorg, the same nonce costs 6 wei.
  book = withPayment(book, payment(7, 6n), second + 2)
  expect(withProofs(book, 0n, second + hour)).toStrictEqual({
    profit: {
      since: 5,
      credited: 30n,
      gas: { ...noGas, updates: 6n },
      proofs: 7n,
      uncounted: 0,
      hasGap: false,
      hours: [{ start: first, credited: 30n, gas: 4n }, { start: second, credited: 0n, gas: 2n, proofs: 7n }],
      days: [{ start: 3 * day, credited: 30n, gas: 6n, proofs: 7n }]
    },
    totals: totals(130n),
    payments: [{ nonce: 7, purpose: "updates", paid: 6n }]
  })
})

it("counts each kind of transaction under its purpose", () => {
  const kinds = ["update", "redundant", "claim", "book", "flag"]
  const { profit } = kinds.reduce(
    (book, kind, i) => withPayment(book, payment(i, 1n << BigInt(i), kind), 0),
    openBook(0)
  )
  expect([profit.gas, totalGas(profit)]).toEqual([{
    ...noGas,
    updates: 1n,
    redundant: 2n,
    claims: 4n,
    bookings: 8n,
    other: 16n
  }, 31n])
})

it.each([[90n, 25n], [60n, 0n]])("across a gap, a claimable %d wei counts as %d more", (claimable, credited) => {
  const before = withTotals(openBook(0), totals(100n, 35n), 0)
  expect(withTotals(before, totals(claimable + 3n, 3n, 2), 0).profit).toMatchObject({ credited, hasGap: true })
})

it.each([[undefined, 1_084], [1_050, 1_050], [0, 76]])(
  "with the checked nonce %s, keeps the payments from nonce %d on",
  (checkedNonce, oldest) => {
    const payments = Array.from({ length: 1_099 }, (_, nonce) => ({ nonce, purpose: "updates", paid: 1n }))
    const kept = withPayment({ ...openBook(0), payments, checkedNonce }, payment(1_099, 1n), 0).payments
    expect([kept[0].nonce, kept.length]).toEqual([oldest, 1_100 - oldest])
  }
)
