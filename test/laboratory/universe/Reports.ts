/**
 * A node's log, metrics and traces must tell what has happened.
 */
import { Effect } from "effect"
import type { BlockHash } from "../../../src/domain/Hash.ts"
import type { Leaf } from "../../../src/domain/Proof.ts"
import { measures } from "../../../src/platform/telemetry/Measures.ts"
import type { Stage } from "../../../src/platform/telemetry/Traces.ts"
import { sumOf } from "../../../src/domain/Amount.ts"
import type { Mined } from "../../../src/laboratory/ModelChain.ts"
import { eventsIn } from "./ChainChecks.ts"
import type { LogEntry } from "./Journal.ts"
import { disagreesOnProofs } from "./Plan.ts"
import { hasMet, isCalm, outcomeOf, ownTransactions, type Part, timeOfBlock, type Truth } from "./Truth.ts"

/** A role that restarts reports only what is new to it, and L1 may take back what was reported. */
const hasGaps = (truth: Truth): boolean => hasMet(truth, "Kill", "Crash", "LedgerBreaks", "Reorg")

/** The lines of a node's log with a code, or those without one. */
export const logged = ({ journal, node }: Pick<Truth, "journal" | "node">, code?: string): ReadonlyArray<LogEntry> =>
  journal.entries.filter((entry) => entry.node === node.name && entry.facts["code"] === code)

/** The node's transactions that are no longer pending. */
const concluded = Effect.fnUntraced(function*(truth: Truth) {
  const spendings = yield* truth.node.operator.store.spendings(0)
  return ownTransactions(truth).flatMap((mined) => {
    const spending = spendings.find(({ nonce }) => nonce === mined.transaction.nonce)
    return spending === undefined ? [] : [{ ...mined, outcome: outcomeOf(mined), endedAt: spending.at }]
  })
})

const events: Part = Effect.fnUntraced(function*(truth) {
  if (hasGaps(truth)) return {}
  const { blocks, node, plan } = truth
  const told = (code: string, fact: string) => logged(truth, code).map(({ facts }) => facts[fact]).join()
  const ended = yield* concluded(truth)
  const done = ended.filter(({ outcome }) => outcome === "done")
  const credits = eventsIn(blocks, "Credited").filter(({ account }) => account === node.operator.account)
  const creditedIn = new Set(credits.map(({ at }) => at.block)).size
  const found = logged(truth, "PeersFound").length
  const lost = logged(truth, "PeersLost").length
  const updates = eventsIn(blocks, "StateUpdated").map(({ to }) => to.number)
  const checkpoints = eventsIn(blocks, "CheckpointRegistered").slice(1).map(({ checkpoint }) => checkpoint.number)
  const sent = logged(truth, "TransactionSent").length
  return {
    CheckpointRegistered: [logged(truth, "CheckpointRegistered").length > 0, true],
    BlocksSettled: [logged(truth, "BlocksSettled").length > 0, true],
    TransactionConfirmed: [logged(truth, "TransactionConfirmed").length, done.length],
    TransactionSent: [sent > 0 || done.length === 0, true],
    RewardCredited: [logged(truth, "RewardCredited").length > 0, creditedIn > 0],
    RewardFinal: [
      logged(truth, "RewardFinal").length > 0 || (yield* node.operator.store.earnings(1)).length === 0,
      true
    ],
    ...!disagreesOnProofs(plan) && {
      "PeersFound less PeersLost": [found - lost, plan.provers.length > 1 ? 1 : 0],
      PeerCutOff: [told("PeerCutOff", "id"), ""]
    },
    // A node that is behind hears of several blocks at once, and may miss a checkpoint that is settled by then.
    ...isCalm(plan) && {
      "blocks of CheckpointRegistered": [told("CheckpointRegistered", "block"), checkpoints.join()],
      "blocks of BlocksSettled": [told("BlocksSettled", "to"), updates.join()],
      "lines of RewardCredited": [logged(truth, "RewardCredited").length, creditedIn],
      "lines of TransactionSent": [sent, ended.length]
    }
  }
})

/** The log says why a node has signed anything but an update or a claim, and why a transaction has failed. */
const explanations: Part = Effect.fnUntraced(function*(truth) {
  if (hasGaps(truth) || hasMet(truth, "DiskFull")) return {}
  const { journal, node } = truth
  const lines = logged(truth)
  const hasLine = (second: number) => lines.some((line) => Math.abs(line.second - second) < 2)
  const ended = yield* concluded(truth)
  const unexplained = node.records.signatures.filter(({ hash, kind, replaces, second }) =>
    (replaces || (kind !== "update" && kind !== "claim")) && ended.some((mined) => mined.hash === hash) &&
    !hasLine(second)
  )
  // `endedAt` is by the node's clock, and the log's times are the true ones.
  const timed = hasMet(truth, "ClockJump") ? [] : ended
  const failed = timed.filter(({ endedAt, outcome }) => outcome !== "done" && !hasLine(journal.secondOf(endedAt)))
  return {
    "signatures without a line": [unexplained.map(({ kind }) => kind).join(), ""],
    "failed transactions without a line": [failed.length, 0]
  } as const
})

const metrics: Part = Effect.fnUntraced(function*(truth) {
  const { node: { records }, plan } = truth
  if (hasGaps(truth) || hasMet(truth, "Provider")) return {}
  const ended = yield* concluded(truth)
  const updates = ended.filter(({ outcome, transaction }) => outcome === "done" && transaction.call.kind === "update")
  const counted = yield* records.measured(measures.transactions, { kind: "update", outcome: "done" })
  const hints = yield* records.measured(measures.messages, { kind: "hint", verdict: "accept" })
  const { value: delay } = yield* records.measured(measures.ledgerDelay)
  return {
    updates: [counted.count, updates.length],
    "gas cost": [(yield* records.measured(measures.gasCost)).count, sumOf(ended.map(({ paid }) => paid))],
    "any accepted hint": [hints.count > 0, plan.provers.length > 1],
    // The ledger is in the same process, but only its first block is older than the node.
    ...isCalm(plan) && { "delay of the ledger is under a second": [delay < 1, true] }
  } as const
})

/** The stages of an update, in order. */
const updateStages: ReadonlyArray<Stage> = ["assembled", "sent", "included", "confirmed"]

const traces: Part = Effect.fnUntraced(function*(truth) {
  const { blocks, node: { operator: { account }, records: { spans } }, plan, rollup } = truth
  if (!isCalm(plan)) return {}
  const spanOf = (stage: Stage, block: BlockHash) => {
    return spans.findLast((span) => span.stage === stage && span.block === block)
  }
  const lacking = (stages: ReadonlyArray<Stage>, hashes: ReadonlyArray<BlockHash>) =>
    [stages.filter((stage) => hashes.some((hash) => spanOf(stage, hash) === undefined)).join(), ""] as const

  const done = (yield* concluded(truth)).filter(({ outcome }) => outcome === "done")
  const leavesOf = ({ transaction: { call } }: Mined): ReadonlyArray<Leaf> => {
    return call.kind === "update" ? call.update.statement.leaves : []
  }
  const hashesOf = (leaves: ReadonlyArray<Leaf>) => leaves.map(({ blockHash }) => blockHash)
  const settled = blocks.flatMap(({ transactions }) => transactions.flatMap(leavesOf))
  const lastClaim = done.findLastIndex(({ transaction }) => transaction.call.kind === "claim")
  const paid = hashesOf(done.slice(0, Math.max(lastClaim, 0)).flatMap(leavesOf))
  const mistimed = done.filter((mined) => leavesOf(mined).length > 0).filter(({ block, hash }) => {
    const endOf = (stage: Stage) =>
      spans.find((span) => span.stage === stage && span.facts["transaction"] === hash)?.end
    const sent = endOf("sent") ?? Infinity
    const included = endOf("included") ?? Infinity
    const at = timeOfBlock(truth, block)
    // L1 may make its block before the answer to the sender arrives.
    return sent > at + 1_000 || included < at || included > at + 15_000
  })
  const checkpoints = eventsIn(blocks, "CheckpointRegistered").slice(1).map(({ checkpoint }) => checkpoint.blockHash)
  return {
    "stages that blocks lack": lacking(["seen"], rollup.blocks.slice(1).map(({ header }) => header.hash)),
    "stages that checkpoints lack": lacking(["registered"], checkpoints),
    "stages that its proofs lack": lacking(
      ["planned", "proven", "published"],
      hashesOf(settled.filter(({ prover }) => prover === account))
    ),
    "stages that others' proofs lack": lacking(
      ["received"],
      hashesOf(settled.filter(({ prover }) => prover !== account))
    ),
    "stages that its updates lack": lacking(updateStages, hashesOf(done.flatMap(leavesOf))),
    "updates whose spans contradict L1": [mistimed.length, 0],
    "claimed blocks": [spans.filter(({ stage }) => stage === "claimed").length, paid.length]
  } as const
})

export const reports = { events, explanations, metrics, traces }
