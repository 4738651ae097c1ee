/**
 * Scenarios in which the price of gas, the budget or L1's limits hold a transaction back (ND-3).
 */
import { Clock, Effect, Ref } from "effect"
import { TransactionRefused } from "../../../../src/chains/l1/L1.ts"
import { Wei } from "../../../../src/domain/Amount.ts"
import { day } from "../../../../src/domain/outbox/Budget.ts"
import { maxCallBytes } from "../../../../src/domain/outbox/TransactionSize.ts"
import { RewardAuditor } from "../../../../src/prover/roles/auditor/RewardAuditor.ts"
import { transactionOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { present } from "../Truth.ts"
import { usualGasPrice } from "../World.ts"
import { holdOf, isHeldBy, wordsOf } from "./Observe.ts"
import { type Port, type Scenario, type Stage, wait } from "./Stage.ts"

const gwei = 10n ** 9n

/** A mempool whose transactions L1 never includes. */
const deadEnd = (sent: Array<string>): Partial<Port> => ({
  send: ({ hash }) => Effect.sync(() => void sent.push(hash)),
  knows: (hash) => Effect.sync(() => sent.at(-1) === hash)
})

const signs = (stage: Stage, kind: "update" | "claim" | "nothing", count: number, seconds: number) =>
  stage.within(seconds, `it has signed ${count} of the kind ${kind}`, () => stage.signed(kind).length >= count)

/** L1 includes nothing. The node raises its fees once a minute, and saves the last raises for a higher base fee. */
const stuckUpdate: Scenario = Effect.fnUntraced(function*(stage) {
  const sent: Array<string> = []
  const market = { baseFee: gwei, priorityFee: 5n * gwei / 2n }
  stage.quirks = () => ({ ...deadEnd(sent), gasMarket: Effect.sync(() => ({ ...market })) })
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.within(400, "the highest tip holds it back", isHeldBy(stage, "GasTooDear"))
  const seconds = stage.signed("update").map(({ second }) => second)
  stage.same("the signatures that the highest tip allows", [seconds.length, new Set(sent).size], [4, 4])
  for (const at of [1, 2, 3]) stage.between("a replacement's delay", seconds[at]! - seconds[at - 1]!, 59, 76)
  stage.says("its status", yield* wordsOf(stage), /^waiting .*; a replacement .* waits: .*maxPriorityFee/)
  yield* stage.logs(/is sent at .* per gas/)
  yield* stage.raises("GasTooDear", 19 * 60, 21 * 60)

  market.baseFee = 10n * gwei
  yield* signs(stage, "update", 5, 20)
  stage.quirks = () => ({})
  yield* stage.settles(2)
  yield* stage.ends("GasTooDear", 150)
  yield* earningsOffsetTheBudget(stage)
})

/** The budget is spent, but the node has earned. It goes on only if two providers confirm that. */
const earningsOffsetTheBudget: Scenario = Effect.fnUntraced(function*(stage) {
  const now = Math.floor(yield* Clock.currentTimeMillis)
  yield* book(stage, -1, "flag", "done", stage.node.settings.dailyBudget, now)
  stage.allow("BudgetSpent")
  yield* stage.makeBlocks(2)
  if (stage.providers > 1) return yield* stage.settles(4, 25 * 60)
  const signed = stage.signed("update").length
  yield* stage.during(25 * 60, "it signs no update", () => stage.signed("update").length === signed)
  stage.same("its hold", (yield* holdOf(stage))?._tag, "BudgetSpent")
})

/** An update would cost more than it earns. The node waits, and does not build it again and again. */
const dearGas: Scenario = Effect.fnUntraced(function*(stage) {
  yield* Ref.set(stage.chain.gasPrice, 100n * usualGasPrice)
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.within(60, "the price holds it back", isHeldBy(stage, "GasTooDear"))
  stage.says("its status", yield* wordsOf(stage), /^the update to block 2 waits: gas at .* earns/)
  const signsNothing = stage.during(60, "it signs nothing", () => stage.node.records.signatures.length === 0)
  yield* stage.asksAtMost(25 + 15 * stage.providers, signsNothing)
  yield* Ref.set(stage.chain.gasPrice, usualGasPrice)
  yield* stage.settles(2, 40)

  // After its patience it accepts a loss, but not one above `maxLoss`.
  yield* Ref.set(stage.chain.gasPrice, 80n * gwei)
  stage.allow("GasTooDear")
  yield* stage.makeBlocks(2)
  yield* stage.during(5 * 60, "it signs no further update", () => stage.signed("update").length === 1)
  stage.says("its status", yield* wordsOf(stage), /maxLoss/)
  yield* Ref.set(stage.chain.gasPrice, gwei)
  yield* stage.settles(4)
})

/** Gas becomes too expensive for a pending claim. The node cancels it, so that updates need not wait. */
const claimGivesWay: Scenario = Effect.fnUntraced(function*(stage) {
  const { chain, node } = stage
  const spike = Ref.set(chain.gasPrice, 90n * gwei)
  stage.quirks = (honest) => ({
    sign: (call, ...terms) => Effect.tap(honest.sign(call, ...terms), call.kind === "claim" ? spike : Effect.void)
  })
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* signs(stage, "claim", 1, 180)
  yield* signs(stage, "nothing", 1, 90)
  yield* stage.within(15, "it says so", Effect.map(wordsOf(stage), (words) => words.startsWith("cancelling the claim")))
  yield* stage.logs(/claim .* is cancelled at .* too expensive/)
  yield* stage.logs(/claim .* was cancelled at a cost/, 90)
  yield* wait(30)
  const { claiming } = yield* present(stage.role(RewardAuditor).changes())
  stage.same("the state of the claim", [claiming._tag, stage.signed("claim").length], ["Held", 1])
})

/** L1 refuses an update: for its fees, for the balance, and then without a cause. Only the last is cancelled. */
const explainedRefusal: Scenario = Effect.fnUntraced(function*(stage) {
  let facts: Partial<Port> = {}
  stage.quirks = (honest) => ({
    ...facts,
    send: (signed) =>
      transactionOf(signed.raw).call.kind === "update"
        ? Effect.fail(new TransactionRefused({ reason: "it is refused" }))
        : honest.send(signed)
  })
  stage.allow("TransactionRefused", "AccountLow")
  yield* stage.node.start
  yield* stage.makeBlocks(1)
  yield* stage.within(60, "the refusal holds it back", isHeldBy(stage, "TransactionRefused"))
  stage.says("its status", yield* wordsOf(stage), /update to block 1; L1 does not take/)
  yield* Ref.set(stage.chain.gasPrice, 3n * usualGasPrice)
  yield* signs(stage, "update", 2, 20)

  facts = { balance: Effect.succeed(Wei.make(1n)) }
  yield* stage.raises("AccountEmpty", 0, 30)
  yield* stage.during(240, "it does not cancel", () => stage.signed("nothing").length === 0)
  facts = {}
  yield* stage.during(170, "it does not cancel", () => stage.signed("nothing").length === 0)
  for (const [at, rest] of [300, 600].entries()) {
    yield* signs(stage, "nothing", at + 1, 300)
    const since = stage.now
    const updates = stage.signed("update").length
    yield* signs(stage, "update", updates + 1, 2 * rest)
    stage.between("its rest after a refusal", stage.now - since, rest - 5, rest + 15)
  }
})

/** No update fits into a transaction. The node halves it, and then raises an alarm. */
const tooLarge: Scenario = Effect.fnUntraced(function*(stage) {
  stage.quirks = () => ({ sizeOf: () => maxCallBytes + 1 })
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.raises("TransactionTooLarge", 0, 60)
  yield* stage.during(180, "the alarm stays", () => stage.alarm("TransactionTooLarge") !== undefined)
})

const book = (
  stage: Stage,
  nonce: number,
  kind: string,
  outcome: string,
  cost: bigint,
  at: number
) => stage.sql`INSERT INTO spendings (nonce, kind, outcome, cost, at)
    VALUES (${nonce}, ${kind}, ${outcome}, ${String(cost)}, ${at})`

/** The books have reverts from several days, and then a spent budget. The node says when it goes on. */
const spentBooks: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  const now = Math.floor(yield* Clock.currentTimeMillis)
  for (const days of [2, 3]) yield* book(stage, 100 - days, "update", "reverted", 1n, now - days * day)
  yield* book(stage, 100, "update", "reverted", 1n, now - 400_000)
  yield* book(stage, -2, "flag", "done", 1n, now - day + 260_000)
  yield* book(stage, -1, "flag", "done", node.settings.dailyBudget, now - day + 300_000)
  stage.allow("RepeatedReverts", "BudgetSpent")
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* stage.raises("RepeatedReverts", 0, 60)
  const rest = { _tag: "RepeatedReverts", kind: "update", reverts: 3, resumesAt: now + 200_000 }
  stage.same("the hold", yield* holdOf(stage), rest)
  yield* stage.raises("BudgetSpent", 0, 200)
  stage.same("the end of the wait", stage.alarm("BudgetSpent")?.resumesAt, now + 300_000)
  stage.says("its status", yield* wordsOf(stage), /the node continues at/)
  yield* stage.settles(2)
  yield* stage.ends("RepeatedReverts", 150)

  // The balance is measured in what its own updates have cost.
  const { paid } = (yield* stage.mined)[0]!
  yield* Ref.set(node.operator.line.funds, 6n * paid)
  yield* stage.raises("AccountLow", 0, 11 * 60)
  stage.same("the updates that are left", stage.alarm("AccountLow")?.updates, 5)
  yield* Ref.set(node.operator.line.funds, 1_000n * paid)
  yield* stage.ends("AccountLow", 16 * 60)
})

export const priceScenarios = { stuckUpdate, dearGas, claimGivesWay, explainedRefusal, tooLarge, spentBooks }
