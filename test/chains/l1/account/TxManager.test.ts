import { assert } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer, Logger, Ref } from "effect"
import { formatEther, toFunctionSelector } from "viem"
import { L1StepFailed } from "../../../../src/chains/l1/account/AccountSteps.ts"
import { L1Account } from "../../../../src/chains/l1/account/L1Account.ts"
import { TxManager } from "../../../../src/chains/l1/account/TxManager.ts"
import { TransactionRefused } from "../../../../src/chains/l1/L1.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { openModelPayer } from "../../../support/modelPayer.ts"
import { modelGetters } from "../../../support/modelPosting.ts"

const payment = { data: toFunctionSelector("fund()"), value: 7n }

/** An account whose goal is that the vault has got 7 wei. */
const open = Effect.fnUntraced(function*(limits = {}, options = {}) {
  const model = yield* openModelPayer(options)
  const layer = Layer.provide(TxManager.layer(limits), Layer.succeed(L1Account, model.account))
  const manager = yield* Effect.provide(Effect.service(TxManager), layer)
  const paidAt = (block) => Effect.map(modelGetters(model.chain).stateAt(Number(block)), ({ paid }) => paid)
  const pay = ({ isHidden = () => false, ...more } = {}) =>
    manager.send({
      step: "paying",
      missing: (block) => Effect.map(paidAt(block), (paid) => paid === 0n || isHidden() ? payment : undefined),
      ...more
    })
  const confirmations = Effect.map(
    model.chain.blocks,
    (all) => all.length - all.findIndex((one) => one.transactions[0])
  )
  return { ...model, manager, pay, confirmations, paid: Effect.flatMap(model.account.blockNumber, paidAt) }
})

const test = (name, body) => virtual(name, () => Effect.gen(body))

test("a step ends with its confirmations, also if an interrupted run has sent it", function*() {
  const { confirmations, paid, pay } = yield* open({ confirmations: 3 })
  yield* pass("1 minute")
  assert.strictEqual((yield* Effect.timeoutOption(pay(), "20 seconds"))._tag, "None")
  assert.strictEqual((yield* pay()).paid, 0n)
  assert.deepStrictEqual([yield* confirmations, yield* paid], [3, 7n])
  assert.deepStrictEqual((yield* Effect.timed(pay()))[0].pipe(Duration.toMillis), 0)
})

for (const isMoved of [true, false]) {
  test(`a payment that a reorganisation ${isMoved ? "keeps" : "drops"} is made once, and confirmed`, function*() {
    const { chain, confirmations, paid, pay } = yield* open({ confirmations: 3 })
    const paying = yield* Effect.forkChild(pay())
    yield* pass(30)
    yield* chain.reorg(2, () => isMoved)
    assert.strictEqual((yield* Fiber.join(paying)).paid, 7n)
    assert.strictEqual(yield* paid, 7n)
    assert.isAtLeast(yield* confirmations, 3)
  })
}

for (const [chainId, outcome] of [[31_337n, "Some"], [1n, "None"]]) {
  test(`without further blocks, only a development chain ends the wait: chain ${chainId}`, function*() {
    const { pay } = yield* open({ confirmations: 3 }, { chainId, emptyBlocks: Duration.infinity })
    assert.strictEqual((yield* Effect.timeoutOption(pay(), "1 minute"))._tag, outcome)
  })
}

for (const nonces of [1, 3]) {
  test(`stale readings cause neither a failure nor a second payment: ${nonces} nonces`, function*() {
    const { paid, pay } = yield* open()
    let stale = 3
    yield* pay({ nonces, isHidden: () => stale-- > 0 })
    assert.strictEqual(yield* paid, 7n)
  })
}

test("a payment that L1 never admits is not made again", function*() {
  const { paid, pay } = yield* open()
  assert.match((yield* Effect.flip(pay({ isHidden: () => true }))).message, /does not show the transaction/)
  assert.strictEqual(yield* paid, 7n)
})

test("a short outage does not fail a step that is on its way", function*() {
  const { line, pay } = yield* open()
  const paying = yield* Effect.forkChild(pay())
  for (const isCut of [true, false]) yield* Effect.andThen(pass(8), Ref.set(line.cut, isCut))
  assert.strictEqual((yield* Fiber.join(paying)).paid, 7n)
})

test("a transaction that the provider keeps is not blamed on the price of gas, unless gas is dear", function*() {
  const { chain, line, manager, paid, pay } = yield* open()
  yield* Ref.set(line.loses, true)
  const paying = yield* Effect.forkChild(pay())
  yield* pass("1 hour")
  assert.match(yield* manager.waitsFor, /transaction 0x\w{64} with nonce 0 .* L1's price of 1 gwei .* provider passes/)
  assert.isAtMost((yield* Ref.get(line.sent)).length, 61)

  const usual = yield* Ref.getAndSet(chain.gasPrice, 500n * 10n ** 9n)
  yield* pass("2 minutes")
  assert.match(yield* manager.waitsFor, /L1 asks for .* raise max/)

  yield* Effect.all([Ref.set(chain.gasPrice, usual), Ref.set(line.loses, false), Fiber.join(paying)])
  assert.deepStrictEqual([yield* paid, yield* manager.waitsFor], [7n, undefined])
})

const gwei = 10n ** 9n

/** An earlier process has left an empty transaction, and the base fee is now 8.8 gwei with a usual tip of 0.05. */
const openBehind = Effect.fnUntraced(function*(cap, tip, limits = {}) {
  const model = yield* open(limits, { gasPrice: 885n * gwei / 100n, baseFeeOf: (price) => price - gwei / 20n })
  const fees = { maxFeePerGas: cap * gwei, maxPriorityFeePerGas: tip * gwei }
  yield* model.account.send(yield* model.account.sign({ nonce: 0, data: "0x" }, { gas: 21_000n, fees }))
  return model
})

for (const [tip, funds] of [[1n, 10n ** 18n], [4n, 10n ** 18n], [1n, 72_000n * 30n * gwei]]) {
  test(`an unknown transaction with a priority fee of ${tip} gwei is replaced within the limits and ${funds} wei`, function*() {
    const { chain, line, paid, pay } = yield* openBehind(5n, tip)
    yield* Ref.set(line.funds, funds)
    yield* Effect.timeout(pay(), "90 seconds")
    const [{ transaction }] = (yield* chain.blocks).flatMap(({ transactions }) => transactions)
    assert.strictEqual(yield* paid, 7n)
    assert.isTrue(transaction.maxFeePerGas <= 100n * gwei && transaction.maxPriorityFeePerGas < 2n * tip * gwei)
    assert.isTrue(transaction.maxPriorityFeePerGas <= 5n * gwei && transaction.gas * transaction.maxFeePerGas <= funds)
  })
}

test("an unknown transaction that the limits cannot replace is not said to offer L1's price", function*() {
  const { chain, manager, paid, pay } = yield* openBehind(5n, 5n)
  const log = []
  const logger = Logger.layer([Logger.make(({ message }) => log.push(message))])
  const paying = yield* Effect.forkChild(Effect.provide(pay(), logger))
  yield* pass("5 minutes")
  assert.match(
    yield* manager.waitsFor,
    /an earlier transaction.* 100 gwei per gas with a priority fee of 5 gwei do not replace it/
  )
  assert.notMatch(log.join(), /offers at least|provider/)
  yield* chain.forget
  yield* Effect.timeout(Fiber.join(paying), "90 seconds")
  assert.strictEqual(yield* paid, 7n)
})

/** The account's provider refuses every transaction for a while. */
const openRefusing = Effect.fnUntraced(function*(reason, seconds) {
  const model = yield* open()
  const { send } = model.account
  model.account.send = () => Effect.fail(new TransactionRefused({ reason }))
  yield* Effect.forkScoped(Effect.andThen(pass(seconds), Effect.sync(() => model.account.send = send)))
  return model
})

for (
  const reason of [
    "in-flight transaction limit reached for delegated accounts",
    "gapped-nonce tx from delegated accounts",
    "txpool is full",
    "transaction underpriced",
    "FeeTooLowToCompete",
    "nonce too high"
  ]
) {
  test(`a refusal by a full or lagging mempool is not final: ${reason}`, function*() {
    const { paid, pay } = yield* openRefusing(reason, 24)
    yield* Effect.timeout(pay(), "45 seconds")
    assert.strictEqual(yield* paid, 7n)
  })
}

for (const [reason, seconds] of [["txpool is full", 60], ["invalid sender", 0]]) {
  test(`a lasting refusal ends a step after ${seconds} seconds: ${reason}`, function*() {
    const { pay } = yield* openRefusing(reason, 600)
    const [time, { message }] = yield* Effect.timed(Effect.flip(pay()))
    assert.include(message, reason)
    assert.closeTo(Duration.toSeconds(time), seconds, 5)
  })
}

test("a cancellation replaces each pending transaction, also one for which the mempool has no room at first", function*() {
  const { account, chain, manager, paid } = yield* open()
  const usual = yield* Ref.getAndSet(chain.gasPrice, 150n * gwei)
  const fees = { maxFeePerGas: 5n * gwei, maxPriorityFeePerGas: gwei }
  for (const nonce of [0, 1]) yield* account.send(yield* account.sign({ nonce, ...payment }, { gas: 70_000n, fees }))
  const { send } = account
  account.send = (signed) => signed.nonce === 1 ? new TransactionRefused({ reason: "txpool is full" }) : send(signed)
  const cancelling = yield* Effect.forkChild(manager.cancel("cancelling"))
  yield* pass(10)
  account.send = send
  yield* pass(10)
  yield* Effect.andThen(Ref.set(chain.gasPrice, usual), Fiber.join(cancelling))
  assert.deepStrictEqual([yield* account.nonceAt("latest"), yield* paid], [2, 0n])
})

/** An account whose provider refuses fees above a share of the first offer's. Also returns the fees of all offers. */
const openCapped = Effect.fnUntraced(function*(percent, refusal) {
  const model = yield* open()
  const { send, sign } = model.account
  const fees = []
  const cap = () => fees[0] * percent / 100n
  model.account.sign = (transaction, bid) => {
    fees.push(bid.gas * bid.fees.maxFeePerGas)
    return sign(transaction, bid)
  }
  model.account.send = (signed) =>
    fees.at(-1) > cap() ? new TransactionRefused({ reason: refusal(cap()) }) : send(signed)
  return { ...model, fees }
})

const feeCapRefusals = [
  ["in ether", (cap) => `tx fee (9.99 ether) exceeds the configured cap (${formatEther(cap)} ether)`, 2],
  ["in wei", (cap) => `tx fee (999 wei) exceeds the configured cap (${cap} wei)`, 2],
  ["without a figure", () => "Transaction fee cap exceeded", 3]
]

test("a block that only one provider has fails no step by refusing a replacement's call as done", function*() {
  const { account, paid, pay } = yield* open()
  const { estimateGas, nonceAt } = account
  let isSplit = true
  account.nonceAt = (block) => isSplit && block === "latest" ? Effect.succeed(0) : nonceAt(block)
  const done = new L1StepFailed({ step: "estimating gas", reason: "AlreadyPaid" })
  account.estimateGas = (call) => Effect.flatMap(nonceAt("latest"), (next) => next > 0 ? done : estimateGas(call))
  const paying = yield* Effect.forkChild(pay({ isHidden: () => isSplit }))
  yield* pass(90)
  isSplit = false
  assert.deepStrictEqual([(yield* Fiber.join(paying)).paid, yield* paid], [7n, 7n])
})

for (const [wording, refusal, offers] of feeCapRefusals) {
  test(`a wait quotes the refusal of a replacement for a fee cap ${wording}`, function*() {
    const { fees, line, manager, pay } = yield* openCapped(130n, refusal)
    yield* Ref.set(line.loses, true)
    yield* Effect.forkChild(pay())
    yield* pass("15 minutes")
    assert.include(yield* manager.waitsFor, `L1 has refused a replacement: ${refusal(fees[0] * 130n / 100n)}`)
  })

  test(`an offer is lowered to a provider's fee cap ${wording}`, function*() {
    const { fees, paid, pay } = yield* openCapped(85n, refusal)
    yield* pay()
    assert.deepStrictEqual([yield* paid, fees.length], [7n, offers])
  })

  test(`a fee cap ${wording} is named if L1's price exceeds it`, function*() {
    const { paid, pay } = yield* openCapped(10n, refusal)
    assert.match((yield* Effect.flip(pay())).message, /provider's fee cap of .*--rpc.txfeecap/)
    assert.strictEqual(yield* paid, 0n)
  })
}
