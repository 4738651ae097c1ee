/**
 * Scenarios in which it is unclear what has become of a transaction (ND-3).
 */
import { Effect, Option, Ref } from "effect"
import { Wei } from "../../../../src/domain/Amount.ts"
import { day, type Outcome } from "../../../../src/domain/outbox/Budget.ts"
import { sendAs } from "../../../../src/laboratory/ModelConsensus.ts"
import { type ModelTransaction, transactionOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { usualGasPrice } from "../World.ts"
import { isHeldBy, statusOf } from "./Observe.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"

const worstOf = ({ gas, maxFeePerGas }: ModelTransaction): bigint => gas * maxFeePerGas

const counts = (stage: Stage, nonce: number, outcome: Outcome | undefined): Effect.Effect<boolean> =>
  Effect.map(stage.spending(nonce), (spending) => spending?.outcome === outcome)

const isMined = (stage: Stage, count: number) =>
  stage.within(120, `L1 has ${count} of its transactions`, Effect.map(stage.mined, ({ length }) => length >= count))

const useWallet = ({ node }: Stage) => sendAs(node.operator.account, { kind: "fund", amount: Wei.make(1n) })

/** L1 has no receipts. It shows what has used the nonce: the update, nothing, or only a block. */
const hiddenReceipt: Scenario = Effect.fnUntraced(function*(stage) {
  const receipt = () => Effect.succeedNone
  stage.quirks = () => ({ receipt })
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* isMined(stage, 1)
  yield* stage.raises("NonceUnexplained", 55, 120)
  stage.quirks = () => ({ receipt, useOf: () => Effect.succeedNone })
  yield* stage.during(8 * 60, "it waits", counts(stage, 0, undefined))
  yield* stage.within(90, "it writes the nonce off", counts(stage, 0, "foreign"))
  stage.same("the cost", (yield* stage.spending(0))?.cost, worstOf((yield* stage.mined)[0]!.transaction))
  yield* stage.logs(/Warn: .* was abandoned/)

  stage.quirks = (honest) => ({
    receipt,
    useOf: (nonce) => Effect.map(honest.useOf(nonce), Option.map(({ block }) => ({ block, hash: undefined })))
  })
  yield* stage.makeBlocks(2)
  yield* isMined(stage, 2)
  yield* stage.during(10, "it waits for confirmations", counts(stage, 1, undefined))
  yield* stage.within(12 * stage.node.settings.confirmations, "it writes the nonce off", counts(stage, 1, "foreign"))
})

/** The nonce before the node's is free again. It waits while a transaction with it is pending. */
const missingNonce: Scenario = Effect.fnUntraced(function*(stage) {
  const send = () => Effect.void
  yield* useWallet(stage)
  stage.quirks = () => ({ send })
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.within(60, "it signs", () => stage.signed("update").length > 0)
  stage.allow()
  stage.quirks = () => ({ send, nextNonce: Effect.succeed(0), pendingNonce: Effect.succeed(1) })
  yield* stage.within(30, "the gap holds it back", isHeldBy(stage, "NonceMissing"))
  yield* stage.during(120, "it waits", counts(stage, 1, undefined))
  stage.quirks = () => ({ send, nextNonce: Effect.succeed(0), pendingNonce: Effect.succeed(0) })
  yield* stage.within(30, "it writes the nonce off", counts(stage, 1, "foreign"))
})

/** Takes the node's last transaction back. */
const takeBack = Effect.fnUntraced(function*(stage: Stage) {
  const { block, hash } = (yield* stage.mined).at(-1)!
  const head = yield* stage.chain.head
  yield* stage.chain.reorg(head.number - block + 1, (mined) => mined.hash !== hash)
})

/** L1 takes confirmed updates back: one when gas has become dearer, and one whose nonce a wallet then uses. */
const deepReorg: Scenario = Effect.fnUntraced(function*(stage) {
  const { chain, node } = stage
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* stage.settles(2)
  yield* wait(20)
  stage.allow()
  yield* Ref.set(chain.gasPrice, 3n * usualGasPrice)
  yield* takeBack(stage)
  yield* stage.settles(2)
  yield* wait(60)
  const { transaction } = (yield* stage.mined)[0]!
  stage.same("the cost of a nonce that was signed twice", (yield* stage.spending(0))?.cost, worstOf(transaction))

  yield* stage.makeBlocks(2)
  yield* stage.settles(4)
  yield* node.stop
  yield* takeBack(stage)
  yield* useWallet(stage)
  yield* node.start
  yield* stage.settles(4)
  stage.same("the number of its proofs", node.records.proofsBegun.length, 4)
})

const damagePending = Effect.fnUntraced(function*(stage: Stage, signatures: number) {
  yield* stage.within(90, "it has sent an update", () => stage.node.records.sent.size >= signatures)
  const pending = Option.getOrThrow(yield* stage.node.operator.store.inFlight)
  yield* stage.sql`UPDATE outgoing SET body = '{' WHERE hash = ${pending.id}`
  return transactionOf(pending.newest.raw)
})

/** The row of a pending update is damaged. If L1 includes it, it counts. If L1 has lost it, the node waits a day. */
const lostTransaction: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  stage.allow("StoredTransactionUnreadable", "ClockOff")
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* damagePending(stage, 1)
  yield* stage.within(60, "it books the update", counts(stage, 0, "done"))
  stage.same("the cost", (yield* stage.spending(0))?.cost, (yield* stage.mined)[0]!.paid)
  yield* stage.within(15, "its status forgets it", Effect.map(statusOf(stage), ({ inFlight }) => inFlight === null))

  stage.quirks = () => ({ send: () => Effect.void })
  yield* stage.makeBlocks(2)
  yield* damagePending(stage, 2)
  yield* stage.during(60, "it signs nothing", () => stage.signed("update").length === 2)
  stage.says("the alarm", stage.alarm("StoredTransactionUnreadable")?.reason, /^(?!SchemaError).*JSON/)
  stage.quirks = () => ({})
  node.time.skip(day)
  yield* stage.settles(4)
})

export const nonceScenarios = { hiddenReceipt, missingNonce, deepReorg, lostTransaction }
