import { assert } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { budgetInMemory } from "../../../src/chains/l1/account/GasBudget.ts"
import { test, wait } from "../validator/committee.ts"
import { batchesUpTo } from "../validator/model.ts"
import { gwei, openPoster } from "./committeePoster.ts"

const batches = batchesUpTo(100)
const { fees } = batches[100].totals

/** A test in which 100 batches have settled while the paying account was away. Then the chain has paused. */
const indebted = (name, body) =>
  test(name, function*(committee) {
    const poster = yield* openPoster(committee)
    yield* poster.setPrice(1n)
    yield* committee.after(30, { final: 100 })
    for (const last of [50, 100]) {
      yield* committee.post(last)
      yield* committee.settle(batches, last)
    }
    const owed = Effect.map(committee.l1.head, ({ state }) => state.vault.debts.owed)
    assert.strictEqual(yield* owed, fees)
    yield* body({ committee, owed, poster })
  }, { maxBlocks: 50 })

indebted("RW-9: the provers of a paused chain get all that the vault owes", function*({ owed, poster }) {
  yield* poster.start()
  yield* wait(600)
  assert.deepStrictEqual([yield* owed, yield* poster.paid], [0n, fees])
  assert.deepStrictEqual(yield* poster.included, ["fund", "payDebts", "payDebts"])
})

indebted("a running poster credits the debts that another account has paid", function*({ committee, owed, poster }) {
  yield* committee.steal(batchesUpTo(102, 1)[102])
  yield* poster.start()
  yield* wait(300)
  assert.isEmpty(yield* poster.included)
  yield* committee.call({ _tag: "Fund", amount: fees })
  yield* wait(300)
  assert.strictEqual(yield* owed, 0n)
})

indebted("a poster that only registers leaves the debts to the payer", function*({ committee, poster }) {
  yield* committee.call({ _tag: "Fund", amount: fees })
  yield* poster.start({ registersOnly: true })
  yield* wait(300)
  assert.isEmpty(yield* poster.included)
})

indebted("a poor account keeps its ether for checkpoints, and credits the debts once it has more", function*({ committee, owed, poster }) {
  yield* Ref.set(poster.line.funds, 10_000_000n * gwei)
  yield* poster.start()
  yield* wait(1_000)
  assert.lengthOf(poster.log.filter((line) => /debts.*Send ether to it/.test(line)), 4, "after 1, 3, 7 and 15 minutes")
  yield* committee.after(60, { final: 102 })
  assert.deepStrictEqual(yield* poster.included, ["fund", "fund", "checkpoint"])
  yield* Ref.set(poster.line.funds, 10n ** 18n)
  yield* wait(300)
  assert.strictEqual(yield* owed, 0n)
})

indebted("the debts leave half of the daily budget for checkpoints", function*({ committee, owed, poster }) {
  yield* poster.start({ budget: budgetInMemory(4_000_000n * gwei) })
  yield* wait(600)
  assert.match(poster.log.join("\n"), /half of `l1.dailyBudget`/)
  yield* committee.after(60, { final: 102 })
  assert.deepStrictEqual(yield* poster.included, ["fund", "payDebts", "fund", "checkpoint"])
  yield* poster.start({ budget: budgetInMemory(50_000_000n * gwei) })
  yield* wait(120)
  assert.strictEqual(yield* owed, 0n)
})
