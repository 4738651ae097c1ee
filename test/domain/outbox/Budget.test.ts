import { assert, describe, it } from "@effect/vitest"
import type { Hold } from "../../../src/domain/outbox/OutboxActivity.ts"
import {
  countedCost,
  day,
  type Outcome,
  overBudget,
  revertBackoff,
  Spending,
  updatesLeft
} from "../../../src/domain/outbox/Budget.ts"
import type { OutgoingKind } from "../../../src/domain/outbox/Outgoing.ts"

const minute = 60_000
const spent = (nonce: number, at: number, cost = 10n, outcome: Outcome = "done", kind: OutgoingKind = "update") =>
  new Spending({ nonce, kind, outcome, cost, at })
const resumesAt = (hold: Hold | undefined) => hold !== undefined && "resumesAt" in hold ? hold.resumesAt : undefined

describe("the budget of 24 hours", () => {
  const now = 3 * day
  const spendings = [spent(2, now - minute, 50n), spent(0, now - day - 1, 1_000n), spent(1, now - 60 * minute, 30n)]

  it("counts what was spent in the last 24 hours, and the worst price of the next transaction", () => {
    assert.isUndefined(overBudget(100n, spendings, 20n, now))
    assert.deepStrictEqual(overBudget(100n, spendings, 21n, now), {
      _tag: "BudgetSpent",
      budget: 100n,
      spent: 80n,
      needed: 21n,
      resumesAt: now - 60 * minute + day
    })
  })

  it("resumes as soon as enough of it has left, and never for what is larger than all of it", () => {
    assert.strictEqual(resumesAt(overBudget(100n, spendings, 60n, now)), now - minute + day)
    assert.isUndefined(overBudget(100n, spendings, 60n, now - minute + day))
    assert.isNull(resumesAt(overBudget(100n, spendings, 101n, now)))
  })

  it("is not spent for a year because the machine's clock was a year ahead", () => {
    assert.isUndefined(overBudget(100n, [spent(0, now + 365 * day, 100n)], 20n, now))
    assert.isDefined(overBudget(100n, [spent(0, now + minute, 100n)], 20n, now))
  })

  it("does not believe that a transaction cost next to nothing", () => {
    assert.strictEqual(countedCost("done", 40n, 100n), 40n)
    assert.strictEqual(countedCost("done", 1n, 100n), 25n)
    assert.strictEqual(countedCost("undone", 1n, 100n), 50n)
  })
})

describe("a kind of transaction that L1 reverts", () => {
  const reverts = (count: number, last: number) =>
    Array.from({ length: count }, (_, i) => spent(10 + i, last - (count - 1 - i), 1n, "reverted"))

  it("rests after three reverts in a row, and twice as long after each further one", () => {
    assert.isUndefined(revertBackoff("update", reverts(2, 0), 1))
    const rests = [3, 4, 5].map((count) => resumesAt(revertBackoff("update", reverts(count, 0), 1)))
    assert.deepStrictEqual(rests, [10 * minute, 20 * minute, 40 * minute])
    assert.isUndefined(revertBackoff("update", reverts(3, 0), 10 * minute))
  })

  it("rests no longer, and no less, because the machine's clock was a year ahead", () => {
    const year = 365 * day
    for (const ahead of [60 * minute, year]) assert.isUndefined(revertBackoff("update", reverts(3, ahead), 1))
    assert.strictEqual(resumesAt(revertBackoff("update", [spent(9, year), ...reverts(3, 0)], 1)), 10 * minute)
  })

  it("does not rest because of another kind, nor of what was undone, and begins anew after a success", () => {
    assert.isUndefined(revertBackoff("claim", reverts(3, 0), 1))
    const mixed = [...reverts(3, 0), spent(20, 5, 1n, "undone"), spent(21, 6, 1n, "foreign")]
    assert.strictEqual(resumesAt(revertBackoff("update", mixed, 7)), 10 * minute)
    assert.isUndefined(revertBackoff("update", [...mixed, spent(22, 8)], 9))
  })
})

it("a balance lasts for as many updates as the latest ones cost", () => {
  assert.isUndefined(updatesLeft(100n, [spent(1, 1, 5n, "done", "claim"), spent(2, 2, 5n, "reverted")]))
  assert.strictEqual(updatesLeft(100n, [spent(1, 1, 10n), spent(2, 2, 30n)]), 5)
  const cheaperNow = [...Array.from({ length: 10 }, (_, i) => spent(i + 1, i + 1, 10n)), spent(0, 0, 10_000n)]
  assert.strictEqual(updatesLeft(100n, cheaperNow), 10)
})
