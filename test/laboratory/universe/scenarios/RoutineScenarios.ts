/**
 * Scenarios without a fault of the node: it tells each step of its work, and asks L1 no more than it must.
 */
import { Effect, Ref } from "effect"
import { ProverGas } from "../../../../src/domain/Amount.ts"
import { explainActivity } from "../../../../src/domain/settling/Activity.ts"
import { FeeController } from "../../../../src/prover/roles/fees/FeeController.ts"
import { ProverPool } from "../../../../src/prover/roles/pool/ProverPool.ts"
import { RewardAuditor } from "../../../../src/prover/roles/auditor/RewardAuditor.ts"
import { Settler } from "../../../../src/prover/roles/settler/Settler.ts"
import { sendAs } from "../../../../src/laboratory/ModelConsensus.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { mostEstimates } from "../Calm.ts"
import { eventsIn } from "../ChainChecks.ts"
import { rivalUpdate } from "../ParkedUpdate.ts"
import { present } from "../Truth.ts"
import { usualGasPrice } from "../World.ts"
import { record, statusOf, steps } from "./Observe.ts"
import { joinAs } from "./Peer.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"

/** Nothing happens for 20 minutes. The node keeps an eye on L1 and its peers, and does no more. */
const restingNode: Scenario = Effect.fnUntraced(function*(stage) {
  const peer = yield* joinAs("peer")
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.settles(2)
  yield* wait(60)
  const heard = peer.heard.length
  yield* stage.asksAtMost(270 + 60 * stage.providers, wait(20 * 60))
  stage.same("whether its peer still gets hints", peer.heard.length > heard, true)

  const quote = stage.role(FeeController).quote({ proverGas: ProverGas.make(1n), blocks: 1 })
  yield* stage.asksAtMost(20, Effect.replicateEffect(Effect.delay(quote, "200 millis"), 100))
})

/** One update, whose checkpoint is a block further. */
const watchedUpdate: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  yield* node.start
  const statuses = yield* record(stage.role(Settler).changes())
  const pools = yield* record(stage.role(ProverPool).changes())
  const prices = yield* record(stage.role(FeeController).changes())
  yield* stage.makeBlocks(3)
  yield* stage.asksAtMost(40 + 30 * stage.providers, Effect.andThen(stage.settles(2), wait(5)))

  const said = steps(statuses.map(({ activity }) => explainActivity(activity))).join("\n")
  const story = /assembling blocks 1 to 2.*waiting for the receipt of the update to block 2.* L1 blocks deep/s
  stage.says("what the settler says", said, story)
  const end = yield* stage.header(2)
  const checkpoint = yield* stage.header(3)
  const ancestry = yield* node.operator.store.ancestry(end.hash, checkpoint.hash)
  stage.same("the stored ancestry", ancestry._tag, "Some")
  const busy = pools.filter(({ running }) => running.length > 0)
  stage.same("the busy pool", steps(busy.map(({ capacity, idle }) => `${capacity} ${idle}`)), ["1 null"])
  stage.same("the hosts", pools.at(-1)!.hosts, [{ name: node.name, slots: 1, draining: false }])
  stage.same("the unproven gas", steps(prices.map(({ unproven }) => unproven)), [0n, 11_000n, 33_000n, 0n])
  stage.same("the audited blocks", (yield* present(stage.role(RewardAuditor).changes())).checkedBlocks, 2)

  // The last block waits alone, so the race ends. The node must know that at once.
  yield* stage.during(200, "it knows whether the race is on", knowsTurn(stage))
})

/** A rival overtakes the node's pending update. The next update is ready, and waits until that one is cancelled. */
const overtakenUpdate: Scenario = Effect.fnUntraced(function*(stage) {
  const { chain, ledger, node, run } = stage
  stage.allow()
  stage.quirks = () => ({ send: () => Effect.void })
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* stage.within(60, "it signs an update", () => stage.signed("update").length > 0)
  const rival = simulatedAccount(1)
  const update = rivalUpdate(run, yield* chain.blocks, yield* ledger.rollup, rival)!
  yield* Effect.andThen(stage.makeBlocks(2), wait(30))
  yield* Effect.andThen(sendAs(rival, { kind: "update", update }), wait(24))
  stage.quirks = () => ({})
  yield* stage.settles(4, 240)
  stage.between("the most estimates of gas within one slot", node.records.mostEstimatesInSlot, 0, mostEstimates)
})

const knowsTurn = Effect.fnUntraced(function*(stage: Stage) {
  const { turn } = yield* statusOf(stage)
  const { timestamp } = yield* stage.chain.head
  return turn !== null && (turn.endsAt === null || turn.endsAt + 12n >= timestamp)
})

/** Lets the second prover settle two blocks while the node is stopped, until the node gets the turn. */
const awaitTurn = Effect.fnUntraced(function*(stage: Stage) {
  const { node, nodes: [, other] } = stage
  yield* other!.start
  const turns = Effect.map(stage.chain.blocks, (blocks) => eventsIn(blocks, "RedundancyOpened"))
  while (true) {
    const before = (yield* turns).length
    yield* stage.makeBlocks(2)
    yield* stage.within(400, "an update opens a turn", Effect.map(turns, ({ length }) => length > before))
    const turn = (yield* turns).at(-1)!
    if (turn.holder === node.operator.account) return yield* Effect.as(other!.stop, turn)
  }
})

/** The node holds a redundancy turn. It proves only once that pays, and tells how far it is (RW-4). */
const usedTurn: Scenario = Effect.fnUntraced(function*(stage) {
  const { chain, node } = stage
  const { shares } = yield* awaitTurn(stage)
  yield* Ref.set(chain.gasPrice, 1_000n * usualGasPrice)
  yield* node.start
  const statuses = yield* record(stage.role(Settler).changes())
  yield* stage.during(20, "it proves nothing at a loss", () => node.records.proofsBegun.length === 0)
  yield* Ref.set(chain.gasPrice, usualGasPrice)
  yield* stage.within(90, "it uses its turn", () => stage.signed("redundant").length > 0)
  yield* wait(90)
  const said = statuses.map(({ redundancy }) => {
    const activity = redundancy?.activity
    return activity?._tag === "TurnUsed" && activity.confirmed ? "confirmed" : activity?._tag ?? "none"
  })
  stage.says("the states of its turn", steps(said).join(), /Held,.*Gathering,.*TurnUsed,.*none$/)
  stage.same("the number of its proofs", node.records.proofsBegun.length, shares.length)
  yield* stage.logs(/redundant proof of .* earns/)
})

/** L1's balances differ from the events: once, and then for good. Only the second is an alarm (RW-7). */
const wrongBalances: Scenario = Effect.fnUntraced(function*(stage) {
  let wrongAnswers = 1
  stage.quirks = (honest) => ({
    factsAt: (...asked) => Effect.map(honest.factsAt(...asked), (facts) => {
      return facts.ether !== undefined && wrongAnswers-- > 0 ? { ...facts, ether: facts.ether - 1n } : facts
    })
  })
  stage.allow()
  yield* stage.node.start
  yield* stage.during(60, "one wrong answer is no alarm", () => stage.node.alarms.length === 0)
  wrongAnswers = Infinity
  // The node cannot tell a faulty vault from a faulty provider.
  stage.allow("MoneyDiffers", "ProviderFailing")
  yield* stage.raises("MoneyDiffers", 0, 15 * 60)
  const audits = yield* record(stage.role(RewardAuditor).changes())
  yield* wait(60)
  const reported = steps(audits.map(({ compared, differences }) => compared && differences.length))
  stage.same("the number of differences in its reports", reported, [1])
  wrongAnswers = 0
  yield* stage.ends("MoneyDiffers", 60)
})

export const routineScenarios = { restingNode, watchedUpdate, overtakenUpdate, usedTurn, wrongBalances }
