import { assert } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { budgetInMemory } from "../../../src/chains/l1/account/GasBudget.ts"
import { sumOf } from "../../../src/domain/Amount.ts"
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

indebted(
  "a poor account keeps its ether for checkpoints, and credits the debts once it has more",
  function*({ committee, owed, poster }) {
    yield* Ref.set(poster.line.funds, 10_000_000n * gwei)
    yield* poster.start()
    yield* wait(1_000)
    assert.lengthOf(
      poster.log.filter((line) => /debts.*Send ether to it/.test(line)),
      4,
      "after 1, 3, 7 and 15 minutes"
    )
    yield* committee.after(60, { final: 102 })
    assert.deepStrictEqual(yield* poster.included, ["fund", "fund", "checkpoint"])
    yield* Ref.set(poster.line.funds, 10n ** 18n)
    yield* wait(300)
    assert.strictEqual(yield* owed, 0n)
  }
)

indebted("the debts leave half of the daily budget for checkpoints", function*({ committee, owed, poster }) {
  const budget = budgetInMemory(4_000_000n * gwei)
  yield* poster.start({ budget })
  yield* wait(600)
  assert.isTrue(sumOf((yield* budget.read).map(({ cost }) => cost)) <= budget.daily / 2n)
  assert.match(poster.log.join("\n"), /half of dailyBudget/)
  yield* committee.after(60, { final: 102 })
  assert.deepStrictEqual(yield* poster.included, ["fund", "payDebts", "fund", "checkpoint"])
  yield* poster.start({ budget: budgetInMemory(50_000_000n * gwei) })
  yield* wait(120)
  assert.strictEqual(yield* owed, 0n)
})

indebted("a checkpoint takes the nonce of a call that is stuck at the budget", function*({ committee, poster }) {
  yield* committee.call({ _tag: "Fund", amount: fees })
  yield* poster.start({ budget: budgetInMemory(4_000_000n * gwei) })
  while ((yield* poster.pending) === 0) yield* wait(0.1)
  yield* poster.setPrice(4n)
  yield* committee.after(120, { final: 102 })
  assert.deepStrictEqual(yield* poster.included, ["fund", "checkpoint"])
})

indebted("a stranger's small payments do not prolong the wait after a lost race", function*({ committee, poster }) {
  const { account, line } = poster
  yield* poster.start({ paymentBudget: budgetInMemory(1n) })
  yield* wait(60)
  yield* Ref.set(line.loses, true)
  yield* committee.after(20, { final: 102 })
  yield* Ref.set(line.loses, false)
  const rival = { to: account.address, data: "0x", nonce: yield* account.nonceAt("latest") }
  const bid = { gas: 30_000n, fees: { maxFeePerGas: 9n * gwei, maxPriorityFeePerGas: 3n * gwei } }
  yield* account.send(yield* account.sign(rival, bid))
  for (let i = 0; i < 10; i++) yield* committee.call({ _tag: "Fund", amount: 1n })
  assert.include(yield* poster.included, "checkpoint")
})
