/**
 * What a node's store must hold at rest: books that agree with L1, and nothing that is no longer needed.
 */
import { Context, Effect, Option } from "effect"
import { replaceable } from "../../../src/chains/l1/view/Follower.ts"
import { BlockNumber, sumOf } from "../../../src/domain/Amount.ts"
import { aboutOf } from "../../../src/prover/jobs/ProofJobs.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import type { Earning } from "../../../src/prover/store/Store.ts"
import type { Mined } from "../../../src/laboratory/ModelChain.ts"
import { blocksOf, eventsIn } from "./ChainChecks.ts"
import { hadWrongVerifier } from "./Plan.ts"
import {
  hasMet,
  isCalm,
  logsHiddenUntil,
  outcomeOf,
  ownTransactions,
  type Part,
  timeOfBlock,
  type Truth
} from "./Truth.ts"

/** The budget counts every transaction that L1 has charged for, once it has its confirmations (ND-3). */
const books: Part = Effect.fnUntraced(function*(truth) {
  const { operator: { store }, settings } = truth.node
  const pending = Option.getOrUndefined(yield* store.inFlight)
  const spendings = yield* store.spendings(0)
  // A transaction may end otherwise once L1 has replaced its confirmed block.
  const isExact = !hasMet(truth, "Reorg")
  // A spending has the time of the node's clock.
  const hasTrueTimes = truth.node.script === undefined && !hasMet(truth, "ClockJump")
  const spendingsOf = (mined: Mined) => spendings.filter(({ nonce }) => nonce === mined.transaction.nonce)
  const isCounted = (mined: Mined) => {
    return spendingsOf(mined)
      .some(({ cost, outcome }) => !isExact || (outcome === outcomeOf(mined) && cost >= mined.paid))
  }
  const ended = ownTransactions(truth).filter(({ transaction }) => transaction.nonce !== pending?.nonce)
  const hasty = ended.filter((mined) => {
    return spendingsOf(mined).some(({ at }) => at < timeOfBlock(truth, mined.block + settings.confirmations - 1))
  })
  // An honest receipt of a first offer is above the least that counts.
  const inflated = ended.filter((mined) =>
    outcomeOf(mined) === "done" && spendingsOf(mined).some(({ cost }) => cost > mined.paid) &&
    4n * mined.paid >= mined.transaction.gas * mined.transaction.maxFeePerGas
  )
  const noncesOf = (all: ReadonlyArray<Mined>) => [all.map(({ transaction }) => transaction.nonce).join(), ""] as const
  return {
    "pending transaction": [pending?.kind === "flag" ? undefined : pending?.subject, undefined],
    "nonces that the budget does not count": noncesOf(ended.filter((mined) => !isCounted(mined))),
    ...isExact && hasTrueTimes && { "nonces that lacked confirmations": noncesOf(hasty) },
    ...isCalm(truth.plan) && { "nonces that count for more than they cost": noncesOf(inflated) }
  } as const
})

/** Whether an earning is what L1 has credited for its transaction. */
const isTrue = (truth: Truth, { earned, firstBlock, includedAt, lastBlock, transaction }: Earning): boolean => {
  const mined = ownTransactions(truth).find(({ hash }) => hash === transaction)
  if (mined === undefined || includedAt !== timeOfBlock(truth, mined.block)) return false
  const { call } = mined.transaction
  const credits = eventsIn(truth.blocks, "Credited").filter(({ account, at }) => {
    return at.transaction === transaction && account === truth.node.operator.account
  })
  if (earned !== sumOf(credits.map(({ amount }) => amount))) return false
  if (call.kind !== "update") return true
  return firstBlock === call.update.statement.from.number + 1 && lastBlock === call.update.statement.to.number
}

/** What L1 can no longer take back is audited, and its proofs are deleted. All else stays. */
const retention: Part = Effect.fnUntraced(function*(truth) {
  const { blocks, head, node: { operator: { store } } } = truth
  const final = head.number - replaceable - 2
  const settled = eventsIn(blocks.slice(0, final), "StateUpdated").at(-1)?.to.number ?? 0
  const stored = yield* store.proofsBeyond(BlockNumber.make(0))
  const earnings = yield* store.earnings(1_000)
  const audited = new Set(earnings.map(({ transaction }) => transaction))
  const earning = new Set(eventsIn(blocks.slice(0, final), "Credited").map(({ at }) => at.transaction))
  // After a start from the contracts' state, the audit begins there.
  const isAuditable = (block: number) => truth.journal.secondOf(timeOfBlock(truth, block)) >= logsHiddenUntil(truth)
  const unaudited = ownTransactions(truth)
    .filter(({ block, hash }) => earning.has(hash) && !audited.has(hash) && isAuditable(block))
  const early = ownTransactions(truth)
    .filter(({ block, hash }) => audited.has(hash) && block > head.number - replaceable)
  const left = (yield* store.allOutgoing).filter(({ variants }) => variants.some(({ hash }) => audited.has(hash)))
  const isRecent = (number: number) => {
    return number > (eventsIn(blocks.slice(0, final + 3), "StateUpdated").at(-1)?.to.number ?? 0)
  }
  // A node deletes its proofs of earlier keys.
  const upgradedIn = eventsIn(blocks, "SuccessorInstalled").at(-1)?.at.block ?? 0
  const recent = eventsIn(blocks.slice(upgradedIn), "Credited")
    .filter(({ account, kind }) => kind === "leaf" && account === truth.node.operator.account)
    .flatMap(blocksOf).filter(isRecent)
  const lost = recent.filter((block) => !stored.some(({ statement }) => statement.to.number === block))
  return {
    "proofs of final blocks": [stored.filter(({ statement }) => statement.to.number <= settled).length, 0],
    ...!hadWrongVerifier(truth.plan, truth.node.prover) &&
      { "its proofs of other blocks that are gone": [lost.length, 0] },
    "final transactions without an audit": [unaudited.length, 0],
    "audits of transactions that are not final": [early.length, 0],
    "audited transactions that it keeps": [left.length, 0],
    "earnings that differ from L1": [earnings.filter((earning) => !isTrue(truth, earning)).length, 0]
  } as const
})

/** Jobs of settled blocks are deleted (ND-4), and the count of proofs outlives them. */
const work: Part = Effect.fnUntraced(function*(truth) {
  const { blocks, node: { operator: { account, jobs, ports, store } } } = truth
  const { sql } = Context.get(ports, Database)
  const orphans = yield* sql`SELECT hash FROM variants WHERE outgoing NOT IN (SELECT hash FROM outgoing)
    UNION SELECT hash FROM expected_credits WHERE hash NOT IN (SELECT hash FROM outgoing)`
  const paid = eventsIn(blocks, "Credited").filter((credit) => credit.kind === "leaf" && credit.account === account)
    .flatMap(blocksOf)
  // A redundancy turn may prove the last update's blocks again.
  const before = eventsIn(blocks, "StateUpdated").at(-1)?.from.number ?? 0
  const old = (yield* jobs.list({ states: ["done", "cancelled"], most: 1_000 }))
    .filter(({ id }) => Option.exists(aboutOf(id), ({ block }) => block.number <= before))
  return {
    "rows of deleted transactions": [orphans.length, 0],
    // A wrong verifier makes a node delete proofs, and its peers may still settle their copies.
    ...!hadWrongVerifier(truth.plan, truth.node.prover) &&
      { "count of proven blocks covers the paid ones": [(yield* store.blocksProven(account)) >= paid.length, true] },
    ...truth.plan.provers.length === 1 && { "finished jobs of settled blocks": [old.length, 0] }
  } as const
})

export const storeChecks = { books, retention, work }
