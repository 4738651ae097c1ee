/** What a poster and a command do when L1 reverts their transactions, over the model in virtual time. */
import { assert } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { toFunctionSelector } from "viem"
import { L1Account } from "../../../src/chains/l1/account/L1Account.ts"
import { TxManager } from "../../../src/chains/l1/account/TxManager.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { CertifiedCheckpoint, Checkpoint, checkpointDigest } from "../../../src/domain/Checkpoint.ts"
import { toHex32, zeroAddress } from "../../../src/domain/Hash.ts"
import { certifyDigest } from "../../../src/domain/QuorumCertificate.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { modelContracts } from "../../../src/laboratory/ModelChain.ts"
import { ModelTransaction, rawOf } from "../../../src/laboratory/ModelTransaction.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { CheckpointSource } from "../../../src/rollup/posting/CheckpointSource.ts"
import { Poster } from "../../../src/rollup/posting/Poster.ts"
import { PostingGetters } from "../../../src/rollup/posting/PostingGetters.ts"
import { prover } from "../../domain/builders.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { spoiling, starving } from "../../support/lowEstimates.ts"
import { genesis, openModelPayer } from "../../support/modelPayer.ts"
import { modelGetters } from "../../support/modelPosting.ts"
import { stubOf } from "../../support/stub.ts"

const { registry } = modelContracts
const keys = validatorKeys("payer", 4)
const deployment = { chainId: 1, registry, vault: zeroAddress, genesis: genesis.id }
const fund = toFunctionSelector("fund()")

const certified = []
for (let number = 1; number <= 6; number++) {
  const parent = certified.at(-1)?.checkpoint.id ?? genesis.id
  const checkpoint = new Checkpoint({
    ...genesis,
    parent,
    number,
    blockHash: toHex32(BigInt(number + 1)),
    totalProverFees: BigInt(9 * number)
  })
  const digest = checkpointDigest({ chainId: 1n, registry, epoch: 0n }, checkpoint.id)
  certified.push(
    new CertifiedCheckpoint({
      checkpoint,
      certificate: certifyDigest(digest, new Map(keys.map(({ secretKey }, index) => [index, secretKey])))
    })
  )
}

/** A poster whose source has six checkpoints, and offers one at a time. */
const start = Effect.fnUntraced(function*(accountOf) {
  const model = yield* openModelPayer()
  const account = accountOf(model)
  const getters = modelGetters(model.chain)
  const source = {
    after: (head) => Effect.suspend(() => {
      const next = certified.find(({ checkpoint }) => checkpoint.parent === head)
      return next === undefined ? Effect.never : Effect.succeed([next])
    }),
    wait: Effect.succeed({ text: "a checkpoint", isIdle: true }),
    confirmed: () => Effect.void
  }
  const outside = model.services.pipe(
    Context.add(L1Account, account),
    Context.add(PostingGetters, getters),
    Context.add(CheckpointSource, source)
  )
  const services = yield* Poster.layer({ deployment, validatorKeys: keys.map(({ publicKey }) => publicKey) }).pipe(
    Layer.provide([TxManager.layer({}), RollupView.layer]),
    Layer.provideMerge(Alarms.layer),
    Layer.build,
    Effect.provideContext(outside)
  )
  return {
    reverted: account.reverted,
    pauses: Effect.map(
      Context.get(services, Alarms).active,
      (all) => all.filter(({ cause }) => cause._tag === "PostingPaused")
    ),
    state: Effect.flatMap(model.account.blockNumber, getters.stateAt)
  }
})

const complete = { head: certified.at(-1).checkpoint.id, paid: 54n }
const test = (name, body) => virtual(name, () => Effect.gen(body))

test("behind low estimates, each kind reverts once at most, and everything is registered and paid exactly", function*() {
  const { pauses, reverted, state } = yield* start(({ account }) => starving(account, () => 65n))
  yield* pass("5 minutes")
  assert.include(yield* state, complete)
  assert.include([1, 2], reverted.size)
  assert.isEmpty(yield* pauses)
})

test("three reverts pause the poster, the alarm names the transaction, and each pause ends within ten minutes", function*() {
  let percent = 0n
  const { pauses, reverted, state } = yield* start(({ account }) => starving(account, () => percent))
  yield* pass("8 minutes")
  assert.strictEqual(reverted.size, 5, "three registrations, and the two payments that their cap allows")
  assert.include((yield* pauses).at(-1).message, `the transaction ${[...reverted.keys()].at(-1)} ran out of gas`)
  yield* pass("2 hours")
  assert.isAtMost(reverted.size, 5 + 14)
  percent = 100n
  yield* pass("14 minutes")
  assert.include(yield* state, complete)
  assert.isEmpty(yield* pauses)
})

test("payments that pause hold up no checkpoint, and are made afterwards", function*() {
  let isBroken = true
  const usedOf = ({ data }) => Effect.succeed(isBroken && data === fund ? 22_000n : undefined)
  const { pauses, reverted, state } = yield* start(({ account }) => spoiling(account, (gas) => gas, usedOf))
  yield* pass("8 minutes")
  assert.include(yield* state, { ...complete, paid: 0n })
  assert.deepStrictEqual([reverted.size, (yield* pauses).length], [3, 1])
  isBroken = false
  yield* pass("4 minutes")
  assert.include(yield* state, complete)
})

test("a rival that wins five races in a row does not pause the poster", function*() {
  let wins = 0
  const { pauses, state } = yield* start(({ account, chain }) => stubOf(account, {
    sign: Effect.fnUntraced(function*(transaction, bid) {
      if (transaction.data !== fund && wins < 5) {
        const fees = { maxFeePerGas: 10n ** 11n, maxPriorityFeePerGas: 10n ** 10n }
        const call = { kind: "checkpoint", ...certified[wins] }
        yield* chain.send(
          rawOf(new ModelTransaction({ sender: prover(9), nonce: wins++, gas: 500_000n, ...fees, call }))
        )
      }
      return yield* account.sign(transaction, bid)
    })
  }))
  for (let minute = 0; minute < 7; minute++) {
    yield* pass("1 minute")
    assert.isEmpty(yield* pauses)
  }
  assert.deepStrictEqual([wins, (yield* state).head], [5, complete.head])
})

const openManager = Effect.fnUntraced(function*(accountOf) {
  const model = yield* openModelPayer()
  const account = accountOf(model.account)
  const manager = yield* Effect.provide(
    Effect.service(TxManager),
    Layer.provide(TxManager.layer({}), Layer.succeed(L1Account, account))
  )
  const paidAt = (block) => Effect.map(modelGetters(model.chain).stateAt(Number(block)), ({ paid }) => paid)
  const missing = (block) => Effect.map(paidAt(block), (paid) => paid === 0n ? { data: fund, value: 7n } : undefined)
  return {
    manager,
    reverted: account.reverted,
    pay: manager.send({ step: "paying", missing }),
    paid: Effect.flatMap(account.blockNumber, paidAt)
  }
})

test("a rival that makes each payment need more gas than its limit does not pause the poster", function*() {
  let needed = 30_000n
  const usedOf = (_, limit) => Effect.sync(() => (needed = limit + 1n, limit))
  const { manager } = yield* openManager((account) => spoiling(account, () => needed, usedOf))
  for (let nonce = 0; nonce < 4; nonce++) {
    assert.strictEqual(
      yield* manager.offer(nonce, [{ step: "paying", transaction: { data: fund, value: 7n } }]),
      "lost"
    )
  }
})

test("a command sends again after running out of gas, and pays once", function*() {
  const { paid, pay, reverted } = yield* openManager((account) => starving(account, () => 20n))
  assert.deepStrictEqual([(yield* pay).paid, yield* paid, reverted.size], [7n, 7n, 1])
})

test("a command gives up after three reverts, and names the last one", function*() {
  const { pay, reverted } = yield* openManager((account) => starving(account, () => 0n))
  const { message } = yield* Effect.flip(pay)
  assert.strictEqual(reverted.size, 3)
  assert.include(message, `the transaction ${[...reverted.keys()].at(-1)} ran out of gas`)
})
