/**
 * What a node must have done by the end of a run, beside settling: kept its books, flagged, used its
 * redundancy turns, deleted old data, and told its operator.
 */
import { Effect, Option } from "effect"
import { BlockNumber, sumOf } from "../../domain/Amount.ts"
import { observe } from "../../domain/contracts/Settlement.ts"
import { replaceable } from "../../chains/l1/Follower.ts"
import type { Mined } from "../ModelChain.ts"
import { eventsIn } from "./ChainChecks.ts"
import { endOf } from "./Plan.ts"
import { hasMet, ownTransactions, type Part, type Truth } from "./Truth.ts"
import { parameters, usualGasPrice } from "./World.ts"

const outcomeOf = ({ error, transaction: { call } }: Mined) => {
  return call.kind === "nothing" ? "undone" : error === undefined ? "done" : "reverted"
}

/** The budget counts every transaction that L1 has charged for (ND-3). */
const books: Part = Effect.fnUntraced(function*(truth) {
  const { store } = truth.node.operator
  const pending = Option.getOrUndefined(yield* store.inFlight)
  const spendings = yield* store.spendings(0)
  // A transaction may end otherwise once L1 has replaced its confirmed block.
  const isExact = !hasMet(truth, "Reorg")
  const isCounted = (mined: Mined) =>
    spendings.filter(({ nonce }) => nonce === mined.transaction.nonce)
      .some(({ cost, outcome }) => !isExact || (outcome === outcomeOf(mined) && cost >= mined.paid))
  const uncounted = ownTransactions(truth).filter((mined) => {
    return mined.transaction.nonce !== pending?.nonce && !isCounted(mined)
  })
  return {
    "pending transaction": [pending?.kind === "flag" ? undefined : pending?.subject, undefined],
    "nonces that the budget does not count": [uncounted.map(({ transaction }) => transaction.nonce).join(), ""]
  } as const
})

/** A node flags in every epoch if its costs are too high, and otherwise never (FM-3). */
const flags: Part = ({ blocks, head, node, plan }) => {
  const { account } = node.operator
  const { accounts: [own], signal } = observe(head.state, head.timestamp, [account])
  const last = eventsIn(blocks, "Flagged").findLast(({ prover }) => prover === account)
  if (!plan.provers[node.prover]!.flags) return Effect.succeed({ epoch: [last?.epoch, undefined] })
  const mayFlag = own!.updates >= parameters.minUpdates && own!.reputation > 0n
  return Effect.succeed({
    "a recent flag": [!mayFlag || (last !== undefined && last.epoch >= signal.epoch - 1n), true]
  })
}

/** Turns of few blocks, whose shares are worth twice the gas, and that began after the faults (RW-4). */
const easyTurns = ({ blocks, journal, node, plan }: Truth) => {
  const calmFrom = Math.max(0, ...plan.faults.map((fault) => endOf(fault) + 300))
  return eventsIn(blocks, "RedundancyOpened").filter(({ at, holder, provers, shares }) =>
    holder === node.operator.account && shares.length <= 2 &&
    journal.secondOf(1_000 * Number(at.timestamp)) >= calmFrom &&
    sumOf(shares.filter((_, i) => provers[i] !== holder)) > 2_000_000n * usualGasPrice
  )
}

const turns: Part = (truth) => {
  const used = new Set(eventsIn(truth.blocks, "RedundancyProven").map(({ to }) => to))
  const missed = hasMet(truth, "ProverHangs") ? [] : easyTurns(truth).filter(({ to }) => !used.has(to))
  return Effect.succeed({ missed: [missed.length, 0] })
}

/** What L1 can no longer take back is audited, and its proofs are deleted. */
const retention: Part = Effect.fnUntraced(function*(truth) {
  const { blocks, head, node: { operator: { store } } } = truth
  const final = head.number - replaceable - 2
  const settled = eventsIn(blocks.slice(0, final), "StateUpdated").at(-1)?.to.number ?? 0
  const stored = yield* store.proofsBeyond(BlockNumber.make(0))
  const kept = stored.filter(({ statement }) => statement.to.number <= settled)
  const audited = new Set((yield* store.earnings(1_000)).map(({ transaction }) => transaction))
  const earning = new Set(eventsIn(blocks.slice(0, final), "Credited").map(({ at }) => at.transaction))
  const unaudited = ownTransactions(truth).filter(({ hash }) => earning.has(hash) && !audited.has(hash))
  return {
    "proofs of final blocks": [kept.length, 0],
    "final transactions without an audit": [unaudited.length, 0]
  } as const
})

/** The log has the events that operators and their programs look for. */
const log: Part = (truth) => {
  const { blocks, journal, node, plan } = truth
  // A role that restarts logs only what is new to it.
  if (hasMet(truth, "Kill", "Crash", "LedgerBreaks", "Reorg")) return Effect.succeed({})
  const hasSent = ownTransactions(truth).some((mined) => outcomeOf(mined) === "done")
  const wasCredited = eventsIn(blocks, "Credited").some(({ account }) => account === node.operator.account)
  const logged = (code: string) => journal.codes.has(`${node.name} ${code}`)
  return Effect.succeed({
    CheckpointRegistered: [logged("CheckpointRegistered"), true],
    BlocksSettled: [logged("BlocksSettled"), true],
    TransactionConfirmed: [logged("TransactionConfirmed"), hasSent],
    TransactionSent: [logged("TransactionSent") || !hasSent, true],
    RewardCredited: [logged("RewardCredited"), wasCredited],
    PeersFound: [logged("PeersFound"), plan.provers.length > 1]
  })
}

export const duties = { books, flags, turns, retention, log }
