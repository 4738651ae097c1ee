import { assert } from "@effect/vitest"
import { Ref } from "effect"
import { L1StepFailed } from "../../../src/chains/l1/account/AccountSteps.ts"
import { budgetInMemory } from "../../../src/chains/l1/account/GasBudget.ts"
import { Header } from "../../../src/domain/Block.ts"
import { test, wait } from "../validator/committee.ts"
import { batchesUpTo } from "../validator/model.ts"
import { openPoster } from "./committeePoster.ts"

const ether = 10n ** 18n
const batches = batchesUpTo(8)

for (const [funds, daily] of [[3n, 5n], [3n, undefined], [2_000n, undefined]]) {
  test(
    `a head with false totals is not paid, and holds nothing up: ${funds} ETH, limit ${daily}`,
    function*(committee) {
      const poster = yield* openPoster(committee)
      yield* Ref.set(poster.line.funds, funds * ether)
      yield* committee.after(5, { final: 2 })
      yield* committee.steal(batches[2], { totalProverFees: 1_000n * ether })
      const validatorKeys = committee.join.validators.map(({ publicKey }) => publicKey)
      yield* poster.start({ paymentBudget: daily && budgetInMemory(daily * ether), validatorKeys })
      yield* wait(60)
      assert.isEmpty(yield* poster.included)
      yield* committee.after(40, { final: 4 })
      assert.deepStrictEqual(
        [(yield* poster.registered).at(-1).number, yield* poster.paid],
        [4, batches[4].totals.fees]
      )
    }
  )
}

test("a true head whose payment fails holds no checkpoint up", function*(committee) {
  const poster = yield* openPoster(committee)
  yield* committee.after(5, { final: 2 })
  yield* committee.post(2)
  const { sign } = poster.account
  let failures = 0
  poster.account.sign = (transaction, bid) => {
    const isForHead = transaction.value === batches[2].totals.fees && ++failures > 0
    return isForHead ? new L1StepFailed({ step: "signing", reason: "the signer refuses" }) : sign(transaction, bid)
  }
  yield* poster.start()
  yield* wait(10)
  yield* committee.after(30, { final: 4 })
  assert.isAbove(failures, 0)
  assert.deepStrictEqual([(yield* poster.registered).at(-1).number, yield* poster.paid], [4, batches[4].totals.fees])
})

test("a true head of another account is paid once the account can, without a further checkpoint", function*(committee) {
  const poster = yield* openPoster(committee)
  yield* Ref.set(poster.line.funds, 0n)
  yield* committee.after(5, { final: 2 })
  yield* committee.post(2)
  yield* poster.start()
  yield* wait(120)
  assert.lengthOf(poster.log.filter((line) => /has 0 ETH.*Checkpoints go on/.test(line)), 1)
  yield* Ref.set(poster.line.funds, ether)
  yield* wait(60)
  assert.strictEqual(yield* poster.paid, batches[2].totals.fees)
})

/** A thief settles two batches of a fork, and the validator restarts its ledger. */
function* restartAfterTheft(committee, validator, { claimed, stated }) {
  const fork = batchesUpTo(2, 1)
  fork[2] = { ...fork[2], header: new Header({ ...fork[2].header, proverFees: claimed }) }
  const poster = yield* openPoster(committee)
  yield* committee.after(5, { final: 1 })
  yield* poster.start()
  yield* committee.steal(fork[2], { totalProverFees: fork[1].totals.fees + stated })
  yield* committee.settle(fork, 2)
  committee.chain.final = 4
  yield* validator.start({ restartAt: { batch: 3, height: 3 } })
  yield* wait(40)
  // A new process knows the head only as its validators' own checkpoint.
  yield* poster.start()
  yield* wait(40)
  assert.deepStrictEqual(yield* poster.included, ["checkpoint"])
  const [{ cause, message }] = yield* poster.alarms
  assert.deepStrictEqual(cause, { _tag: "DebtNotAccepted", debt: fork[1].totals.fees + stated })
  assert.include(message, "1000.000000000000007 ETH")
  return poster
}

test("false fees that have settled are named, and paid only with the team's word", function*(committee, validator) {
  const poster = yield* restartAfterTheft(committee, validator, { claimed: 1_000n * ether, stated: 1_000n * ether })
  yield* committee.resume((yield* poster.registered).at(-1))
  yield* committee.after(40, { final: 6 })
  const [{ cause: { debt } }] = yield* poster.alarms
  assert.strictEqual(debt, (yield* committee.l1.head).state.vault.debts.owed)
  yield* poster.start({ acceptedDebt: debt - 1n })
  yield* wait(60)
  assert.deepStrictEqual(yield* poster.included, ["checkpoint", "checkpoint"])
  yield* poster.start({ acceptedDebt: debt })
  yield* wait(60)
  assert.strictEqual(yield* poster.paid, (yield* poster.registered).at(-1).totalProverFees)
  assert.isEmpty(yield* poster.alarms)
})

test("a false total that a recovery skips is never paid", function*(committee, validator) {
  const poster = yield* restartAfterTheft(committee, validator, { claimed: 0n, stated: 1_000n * ether })
  yield* committee.resume((yield* poster.registered).at(-1))
  yield* committee.after(40, { final: 6 })
  const [{ cause: { debt } }] = yield* poster.alarms
  assert.strictEqual(debt, batches[1].totals.fees)
  yield* poster.start({ acceptedDebt: debt })
  yield* wait(60)
  assert.strictEqual((yield* committee.l1.head).state.vault.unallocated, batches[2].totals.fees)
})
