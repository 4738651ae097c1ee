import { expect, it } from "vitest"
import { day } from "../../../src/domain/outbox/Budget.ts"
import { openBook, withCommands, withPayment, withTotals } from "../../../src/domain/outbox/Profit.ts"

const sees = (credited, more = {}) => (book, now) => {
  return withTotals(book, { owner: "a", snapshotAt: null, credited, claimed: 0n, ...more }, now)
}
const pays = (nonce, paid, outcome = "done") => (book, now) => {
  return withPayment(book, { nonce, paid, outcome, kind: "update" }, now)
}
const looks = (before, paid = []) => (book, now) => withCommands(book, { before, paid: new Map(paid) }, now)

/** Takes one step a day. */
const profitAfter = (steps) => steps.reduce((book, step, days) => step(book, days * day), openBook(0)).profit

it.for([
  ["credits from before the book do not count", [sees(100n), sees(107n)], { credited: 7n }],
  ["a claim is no loss", [sees(0n), sees(7n), sees(7n, { claimed: 7n })], { credited: 7n }],
  ["a reorganisation takes a credit back", [sees(0n), sees(7n), sees(3n)], { credited: 3n, hasGap: false }],
  [
    "older events bring no profit when the node reads them",
    [sees(5n, { snapshotAt: 9 }), sees(107n, { claimed: 100n })],
    { credited: 2n, hasGap: true }
  ],
  ["another account starts anew", [sees(0n), sees(7n), sees(50n, { owner: "b" })], { credited: 0n, since: 2 * day }],
  ["failures cost gas", [pays(0, 2n, "undone"), pays(1, 3n, "reverted")], { gas: { cancelled: 2n, reverted: 3n } }],
  ["a nonce is charged once", [pays(4, 9n), pays(4, 2n, "undone")], { gas: { updates: 0n, cancelled: 2n } }],
  ["unknown gas is named", [looks(4), pays(4, 1n), pays(5, 0n, "foreign"), pays(7, 1n), looks(8), looks(8)], {
    uncounted: 2
  }],
  ["a command's gas counts once", [looks(4), looks(5, [[4, 3n]]), looks(5, [[4, 3n]])], {
    gas: { commands: 3n },
    uncounted: 0
  }],
  ["the node's own gas is no command's", [looks(4), pays(4, 1n), looks(5, [[4, 1n]])], {
    gas: { updates: 1n },
    uncounted: 0
  }],
  ["a late receipt of the outbox takes its nonce back", [looks(4), looks(5, [[4, 3n]]), pays(4, 3n)], {
    gas: { commands: 0n, updates: 3n }
  }]
])("%s", ([, steps, expected]) => expect(profitAfter(steps)).toMatchObject(expected))

it("the history stays small, and the sums keep all of it", () => {
  const { days, gas, hours } = profitAfter(Array.from({ length: 100 }, (_, nonce) => pays(nonce, 10n ** 18n + 1n)))
  expect([hours.length, days.length, days[0].start, gas.updates]).toEqual([24, 30, 70 * day, 10n ** 20n + 100n])
})
