/**
 * What a run without faults must show beside all else: a node is quick, wastes nothing, and its status
 * follows its work.
 */
import { Context, Effect, Option, Ref } from "effect"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { eventsIn } from "./ChainChecks.ts"
import {
  atMost,
  type Comparison,
  isCalm,
  ownTransactions,
  type Part,
  present,
  timeOfBlock,
  type Truth
} from "./Truth.ts"

const slowest = (seconds: ReadonlyArray<number>): number => Math.max(0, ...seconds)

/** A node has no reason to simulate a call again before L1 has a new block. One transaction takes a few estimates. */
export const mostEstimates = 8

/** All times are in seconds. */
const pace: Part = Effect.fnUntraced(function*(truth) {
  const { journal, node, nodes, plan, rollup } = truth
  if (!isCalm(plan)) return {}
  const hasFreeWorker = plan.provers.length === 1 && plan.proofs === "joined"
  const begun = nodes.flatMap(({ records }) => records.proofsBegun)
  const untilBegun = rollup.blocks.slice(1).map(({ header: { number, timestamp } }) =>
    Math.min(...begun.filter(({ block }) => block === number).map(({ second }) => second)) -
    journal.secondOf(1_000 * Number(timestamp))
  )
  const published = nodes.flatMap(({ records }) => records.spans).filter(({ stage }) => stage === "published")
  const untilReceived = node.records.spans.filter(({ stage }) => stage === "received").map(({ block, end }) =>
    Math.min(...published.filter((span) => span.block === block && span.end <= end).map((span) => end - span.end)) /
    1_000
  )
  const spendings = yield* node.operator.store.spendings(0)
  const untilConcluded = ownTransactions(truth).flatMap(({ block, transaction }) =>
    spendings.filter(({ nonce }) => nonce === transaction.nonce)
      .map(({ at }) => (at - timeOfBlock(truth, block + node.settings.confirmations - 1)) / 1_000)
  )
  const untilIncluded = ownTransactions(truth).flatMap(({ block, hash }) =>
    node.records.signatures.filter((signature) => signature.hash === hash && signature.kind === "update")
      .map(({ second }) => journal.secondOf(timeOfBlock(truth, block)) - second)
  )
  return {
    "time until a prover begins a block": atMost(slowest(untilBegun), hasFreeWorker ? 2 : 30),
    "time until a peer's proof arrives": atMost(slowest(untilReceived), 1),
    "time from an update's signature into a block": atMost(slowest(untilIncluded), plan.inclusionDelay + 15),
    "time from the last confirmation to the conclusion": atMost(slowest(untilConcluded), 10)
  }
})

const slotsWithUnusedTurn = ({ blocks, node }: Truth): number => {
  const used = new Set(eventsIn(blocks, "RedundancyProven").map(({ to }) => to))
  const turns = eventsIn(blocks, "RedundancyOpened").filter(({ holder, to }) =>
    holder === node.operator.account && !used.has(to)
  )
  return blocks.filter(({ timestamp }) =>
    turns.some(({ at, closesAt }) => at.timestamp <= timestamp && timestamp < closesAt)
  ).length
}

const thrift: Part = Effect.fnUntraced(function*(truth) {
  const { blocks, journal, node: { operator, prover, records }, plan } = truth
  if (!isCalm(plan)) return {}
  const { flags, providers } = plan.provers[prover]!
  const slots = journal.now / 12
  const transactions = ownTransactions(truth).length
  const updates = eventsIn(blocks, "StateUpdated").length
  // A node needs about two thirds of this.
  const usual = 20 + slots * (3 + providers + Number(flags)) + 18 * (1 + providers) * transactions + 20 * updates
  // While a turn does not pay, the node reads its account and the price of gas once in each slot.
  const forTurns = slotsWithUnusedTurn(truth) * (2 + 2 * providers)
  // A reader of the stream has the blocks that are not final read and proven again in each slot.
  const allowed = usual + forTurns + (plan.isDefault ? slots * 8 : 0)
  const replacements = records.signatures.filter(({ kind, replaces }) => {
    // An update is cancelled if a rival's comes first.
    return replaces && (kind !== "nothing" || plan.provers.length === 1)
  })
  return {
    "L1 requests": atMost(records.requests, Math.round(allowed)),
    "estimates of gas within one slot": atMost(records.mostEstimatesInSlot, mostEstimates),
    replacements: [replacements.length, 0],
    // Each provider gets each transaction once.
    "transactions that it sent": atMost(
      (yield* Ref.get(operator.line.sent)).length,
      providers * records.signatures.length
    )
  } as const
})

export const calm = { pace, thrift }

/** What the roles say about work in progress. They may be behind for a moment. */
export const workInProgress: Part = Effect.fnUntraced(function*(truth): Effect.fn.Return<Comparison, unknown> {
  const { head, node: { operator: { account, jobs, roles, store } } } = truth
  const { activity, inFlight } = yield* present(Context.get(roles, Settler).changes())
  const { running } = yield* present(Context.get(roles, ProverPool).changes())
  const pending = Option.getOrUndefined(yield* store.inFlight)
  // Another role's transaction is sent once the settler has built its update.
  if (activity._tag === "Assembling") return {}
  const ofAll = {
    "pending transaction": [inFlight?.subject, pending?.subject],
    "running jobs": [running.length, (yield* jobs.list({ states: ["running"], most: 100 })).length]
  } as const
  if (pending === undefined) return ofAll
  const mined = ownTransactions(truth).find(({ transaction }) => transaction.nonce === pending.nonce)
  const state = activity._tag === "Sending" ? activity.transaction : undefined
  const { own } = yield* present(Context.get(roles, RewardAuditor).changes())
  const credits = (yield* store.unauditedCredits).filter(({ transaction }) => transaction === pending.id)
  const expected = credits.reduce((sum, credit) => credit.account === account ? sum + credit.amount : sum, 0n)
  const signedAt = truth.node.records.signatures.findLast(({ hash }) => hash === pending.id)!.second
  const isPaid = eventsIn(truth.blocks, "Credited").some(({ at }) => at.transaction === mined?.hash)
  return {
    ...ofAll,
    confirmations: [state?._tag === "Confirming" ? state.depth : state && 0, mined ? head.number - mined.block + 1 : 0],
    // The auditor reports once in each L1 block.
    ...(isPaid || (mined === undefined && signedAt < truth.journal.secondOf(timeOfBlock(truth, head.number)))) &&
      { "expected credit": [own.expected, isPaid ? 0n : expected] }
  }
})
