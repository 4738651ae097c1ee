import { Schema } from "effect"
import { openBook, Profit, withPayment, withTotals } from "../../../../src/domain/outbox/Profit.ts"

const hour = 3_600_000
const hours = 24 * 24

/** An invented profit of 24 days, for the page's tests and pictures. Gas is expensive on two days and in one hour. */
export const modelProfit = (now: number): typeof Profit.Encoded => {
  let book = openBook(now - hours * hour)
  let credited = 0n
  for (let nonce = 0; nonce <= hours; nonce++) {
    const at = now - (hours - nonce) * hour
    const isExpensive = (nonce > 240 && nonce < 290) || nonce === hours - 9
    const kind = nonce % 31 === 0 ? "claim" : "update"
    const outcome = nonce % 53 === 0 ? "undone" : "done"
    credited += BigInt(Math.round(1e13 * (9 + 2 * Math.sin(nonce / 40) + 2 * Math.sin(nonce * nonce))))
    book = withTotals(book, { owner: "", snapshotAt: null, credited, claimed: 0n }, at)
    book = withPayment(book, { nonce, kind, outcome, paid: (isExpensive ? 13n : 3n) * 10_123_456_789_012n }, at)
  }
  return Schema.encodeSync(Profit)(book.profit)
}
