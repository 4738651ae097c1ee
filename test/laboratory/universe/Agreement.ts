/**
 * The state of a node at rest: its roles and its store agree with L1 and with the ledger, and it has
 * no work and no alarm left.
 */
import { Context, Effect, Equal, Ref } from "effect"
import { ProverGas, sumOf } from "../../../src/domain/Amount.ts"
import { highestSignalWithin, quote } from "../../../src/domain/fees/Quote.ts"
import { isWaiting } from "../../../src/domain/settling/Activity.ts"
import { isOver } from "../../../src/domain/settling/RedundantProof.ts"
import { CheckpointWatcher } from "../../../src/prover/roles/watcher/CheckpointWatcher.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { FeeOptions } from "../../../src/prover/roles/fees/FeeOptions.ts"
import { ProofExchange } from "../../../src/prover/roles/exchange/ProofExchange.ts"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { AuditorOptions } from "../../../src/prover/roles/auditor/RewardClaims.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { followsFromLimits } from "./AlarmChecks.ts"
import { eventsIn } from "./ChainChecks.ts"
import { duties } from "./Duties.ts"
import { disagreesOnProofs, type Plan } from "./Plan.ts"
import { storeChecks } from "./StoreChecks.ts"
import { atMost, hasMet, logsHiddenUntil, ownTransactions, type Part, present } from "./Truth.ts"
import { usualGasPrice } from "./World.ts"

const watcher: Part = Effect.fnUntraced(function*(truth) {
  const { blocks, head, node } = truth
  const view = yield* present(Context.get(node.operator.roles, CheckpointWatcher).changes())
  // After a start from the contracts' state, the counts are lower bounds.
  const hasSnapshot = logsHiddenUntil(truth) > 0
  const compareCount = (count: number, all: number) => hasSnapshot ? atMost(count, all) : [count, all] as const
  return {
    "L1 block": [view.l1Block, Math.max(view.l1Block, head.number - 1)],
    tip: [view.tip.hash, head.state.tip.hash],
    "waiting checkpoints": [view.waiting, 0],
    updates: compareCount(view.updates, eventsIn(blocks, "StateUpdated").length),
    checkpoints: compareCount(view.registered, eventsIn(blocks, "CheckpointRegistered").length - 1),
    reverts: [view.reverts, eventsIn(blocks, "CheckpointsReverted").length],
    "invalid certificates": [view.disbelieved, 0]
  } as const
})

/** A node stops counting on a peer whose announced proofs do not come (OC-3). */
const trustsAll = ({ faults, gossipLoss }: Plan): boolean =>
  gossipLoss === 0 &&
  faults.every(({ _tag }) => ["Reorg", "MempoolLost", "FeeSpike", "WalletSends", "ClaimAsked"].includes(_tag))

const planner: Part = Effect.fnUntraced(function*({ head, node, plan, rollup }) {
  const view = yield* present(Context.get(node.operator.roles, TreePlanner).changes())
  const newest = rollup.blocks.at(-1)!.header
  return {
    tip: [view.tip.hash, head.state.tip.hash],
    "newest block": [view.head.hash, newest.hash],
    "last proven block": [view.provenTo.number, newest.number],
    "running proofs": [view.running.length, 0],
    ...trustsAll(plan) && { "provers that share the work": [view.provers.length, plan.provers.length] }
  } as const
})

const pool: Part = Effect.fnUntraced(function*({ node }) {
  const status = yield* present(Context.get(node.operator.roles, ProverPool).changes())
  // Over SQLite, a host sends no heartbeat after its last job, so the other host would show that job for ever.
  const running = node.hosts.length > 1
    ? yield* node.operator.jobs.list({ states: ["running"], most: 9 })
    : status.running
  return {
    hosts: [status.hosts.length, node.hosts.length],
    "running jobs": [running.length, 0],
    "waiting jobs": [status.waiting, 0],
    "reason to be idle": [status.idle?._tag, "NothingWaits"]
  } as const
})

const exchange: Part = Effect.fnUntraced(function*({ node, nodes, plan }) {
  const { gossip, registered } = yield* present(Context.get(node.operator.roles, ProofExchange).changes())
  return {
    ...!disagreesOnProofs(plan) && {
      peers: [gossip.peers.length, nodes.length - 1],
      "honest peers that it cut off": [gossip.cutOff.filter(({ id }) => id !== "stranger").length, 0]
    },
    "registered provers": [registered.length, plan.provers.length]
  } as const
})

const fees: Part = Effect.fnUntraced(function*({ head, node, plan, rollup }) {
  const view = yield* present(Context.get(node.operator.roles, FeeController).changes())
  const headers = rollup.blocks.map(({ header }) => header)
  const unproven = headers.filter(({ number }) => number > head.state.tip.number)
  return {
    "newest block": [view.block, headers.at(-1)!.number],
    price: [view.price, headers.at(-1)!.proverPrice],
    "has a state of flagging": [view.flagging !== null, plan.provers[node.prover]!.flags],
    "unproven gas": [view.unproven, sumOf(unproven.map(({ proverGasUsed }) => proverGasUsed))]
  } as const
})

/** A quote follows from the newest block, L1's price and the question (FM-5). */
const quotes: Part = Effect.fnUntraced(function*({ head, node: { operator: { ports, roles } }, rollup }) {
  const { blockGas, rule, settlement, signal } = Context.get(ports, FeeOptions)
  const { header } = rollup.blocks.at(-1)!
  const { market } = head.state.parameters
  const parts = { settlement: { gas: settlement!.gas, l1GasPrice: usualGasPrice, market } }
  const isRight = (bounds: { readonly overdue?: ProverGas; readonly highestSignal?: bigint }) => {
    const asked = { proverGas: ProverGas.make(1_000n), blocks: 40, ...bounds }
    const highestSignal = highestSignalWithin(header.signalMultiplier, asked.blocks, signal!)
    const due = quote(header, asked.proverGas, { rule, blockGas, highestSignal, ...asked }, parts)
    return Effect.map(Context.get(roles, FeeController).quote(asked), (given) => Equal.equals(given, due))
  }
  return {
    "one without bounds is right": [yield* isRight({}), true],
    "one with bounds is right": [
      yield* isRight({ overdue: ProverGas.make(0n), highestSignal: header.signalMultiplier }),
      true
    ]
  } as const
})

const settler: Part = Effect.fnUntraced(function*(truth) {
  const { head, node } = truth
  const status = yield* present(Context.get(node.operator.roles, Settler).changes())
  // A node that flags has a transaction in every epoch.
  if (status.inFlight?.kind === "flag") return {}
  const turn = status.redundancy
  const updates = ownTransactions(truth).flatMap(({ error, transaction: { call } }) =>
    call.kind === "update" && error === undefined ? [call.update.statement.to.number] : []
  )
  const { account, line } = node.operator
  const balance = (yield* Ref.get(line.funds)) + (head.received.get(account) ?? 0n) - (head.paid.get(account) ?? 0n)
  return {
    ...!hasMet(truth, "Kill", "Crash", "LedgerBreaks", "Reorg") &&
      { "last update": [status.lastSettled, updates.at(-1) ?? null] },
    ...!hasMet(truth, "WalletSends", "Crash", "LedgerBreaks", "Reorg", "Provider") &&
      { balance: [status.balance, balance] },
    "pending transaction": [status.inFlight?.subject, undefined],
    activity: [isWaiting(status.activity) ? "waiting" : status.activity._tag, "waiting"],
    "works on a closed redundancy turn": [
      turn !== null && !isOver(turn.activity) && turn.closesAt + 24n < head.timestamp && turn.activity._tag,
      false
    ],
    "turn on L1": [status.turn?.inFallback, false]
  } as const
})

const auditor: Part = Effect.fnUntraced(function*({ blocks, head, node }) {
  const { account, ports, roles } = node.operator
  const { claiming, compared, differences, l1Block, notCompared, own } = yield* present(
    Context.get(roles, RewardAuditor).changes()
  )
  const credits = eventsIn(blocks, "Credited").filter((credit) => credit.account === account)
  const claimable = head.state.vault.accounts.get(account)?.credit ?? 0n
  return {
    "L1 block": [l1Block, Math.max(l1Block, head.number - 1)],
    compared: [compared, true],
    "reason not to compare": [notCompared, null],
    claiming: [claiming._tag === "TooLittle" ? claiming.claimable : claiming._tag, claimable],
    differences: [differences.length, 0],
    credited: [own.credited, sumOf(credits.map(({ amount }) => amount))],
    claimable: [own.claimable, claimable],
    "credit is worth a claim": [claimable >= Context.get(ports, AuditorOptions).claimAtLeast, false],
    "expected credit": [own.expected, 0n]
  } as const
})

const alarms: Part = ({ node, plan }) => {
  const on = node.staleAlarms.filter(({ cause }) => !node.script?.leaves.includes(cause._tag))
    .filter(({ cause }) => !followsFromLimits(plan, node.prover, cause._tag))
    .map(({ cause, message }) => `${cause._tag}: ${message}`)
  return Effect.succeed({ on: [on.join("; "), ""] })
}

export const atRest = {
  alarms,
  watcher,
  planner,
  pool,
  exchange,
  fees,
  quotes,
  settler,
  auditor,
  ...duties,
  ...storeChecks
}
