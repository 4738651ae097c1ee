/**
 * What a validator does next with its batches: a state and facts go in, and out comes one step. Pure: no clock, no I/O.
 * `rollup/validator/BatchMaker.ts` reads the facts, does the step, and applies one of the transitions at the end.
 *
 * Final blocks should never change, but nodes have faults, and chains roll back. So L1 outranks the node, and the node
 * outranks the database. When the node has other blocks than a stored batch, the validator offers nothing, and then:
 *
 * | the batch is       | it gives way                                                                   |
 * | ------------------ | ------------------------------------------------------------------------------ |
 * | not on L1          | after 30 seconds. If a late certificate brings it to L1, the store restores it |
 * | under a checkpoint | after L1 has reverted that checkpoint, and has finalized the revert            |
 * | settled            | never. The operators name a restart (`Restart.ts`)                             |
 *
 * L1 also outranks the rule that ends a batch: a checkpoint may end one early (`Pause.ts`). The store has such a cut
 * only while L1 has that checkpoint.
 */
import type { Checkpoint } from "../Checkpoint.ts"
import { type Anchor, type Batch, type BatchRules, offerBlock, type OpenBatch } from "./Batch.ts"
import type { Pace } from "./OfferedCheckpoints.ts"
import type { RestartPlan } from "./Restart.ts"
import type { SourceBlock } from "./SourceChain.ts"
import { restartedAt, type SyncStatus } from "./SyncStatus.ts"
import { isSameSchedule } from "./Surcharge.ts"
import type { TermChanges } from "./Terms.ts"

/** In milliseconds. */
const times = {
  /** Between two comparisons with the node. A rollback need not bring a new block that would show it. */
  comparison: 2_000,
  /** How long a node must insist on other blocks. */
  dispute: 30_000,
  /** How long L1 gets to confirm a batch, and the node to agree with L1. */
  patience: 300_000,
  /** Between two requests to other validators, when no revert can bring L1 back to this validator's batches. */
  search: 20_000,
  /** Between two searches for the same cut. The node may have lacked its last block. */
  cut: 10_000
}

/** Whether the node has the stored batches. The validator signs only while it is in step. */
export type Agreement =
  | { readonly _tag: "Unchecked" }
  | { readonly _tag: "InStep" }
  | {
    readonly _tag: "Disputed"
    /** The first stored batch whose blocks the node has replaced. */
    readonly dropped: number | undefined
    /** Since when the node's blocks give another batch than the stored one. */
    readonly since: number | undefined
  }

/** The batch in work. While stored batches are computed again, its parent is not the newest one. */
export type Work =
  | { readonly _tag: "Filling"; readonly parent: Batch; readonly open: OpenBatch | undefined }
  | { readonly _tag: "Complete"; readonly parent: Batch; readonly open: OpenBatch }
  | { readonly _tag: "Restarting"; readonly anchor: Anchor; readonly height: number }

/** The state of a validator's batch maker. Times are milliseconds of uptime. */
export interface Making {
  readonly agreement: Agreement
  readonly work: Work
  /** The last stored batch to compute again. */
  readonly checkUpTo: number
  /** The reverts that it has dealt with. Until it has, a signature could bring an unprovable batch back. */
  readonly generation: number
  readonly node: NodeNotes
  /** The newest confirmed batch, and when it was first seen or last doubted. */
  readonly confirmed: { readonly number: number; readonly at: number }
  /** Since when the store lacks L1's head, or when other validators were last asked for it. */
  readonly lostSince: number | undefined
  /** The last checkpoint that was no cut of the node's blocks, and when that was found. */
  readonly noCut: { readonly id: string; readonly at: number } | undefined
}

interface NodeNotes {
  readonly finalHeight: number
  /** Whether the last step asked for the final height. */
  readonly isFresh: boolean
  readonly highestRead: number
  readonly comparedAt: number
}

/** What the store and L1 say. */
export interface LedgerFacts {
  readonly syncStatus: SyncStatus
  /** The numbers of L1's newest checkpoint and of its settled batch. After a revert, the second may be higher. */
  readonly head: number
  readonly tip: number
  /** The newest batch that the node cannot replace. */
  readonly fixed: Batch
  /** Whether the store has another batch with the tip's number. */
  readonly hasOtherTip: boolean
  /** How the totals of the settled batch are below L1's claims, if they are. */
  readonly shortfall: string | undefined
  readonly restart: RestartPlan
  /** The first live checkpoint after the confirmed batch, if the rollup allows cuts. */
  readonly unmatched: Checkpoint | undefined
  /** The number of the first stored cut whose checkpoint L1 has reverted, or has lost in a reorganisation. */
  readonly looseCut: number | undefined
}

export interface Facts extends LedgerFacts {
  readonly now: number
  readonly pace: Pace
  readonly hasNewTerms: boolean
  /** Whether the batch in work must stay open, because a cut of an earlier one stands (`Pause.ts`). */
  readonly isKeptBack: boolean
  /** The last stored batch at which the terms change, or 0. A checkpoint may have kept it under the earlier terms. */
  readonly lastChange: number
  /** The number of L1's reverts, whether the last one is final, and whether no checkpoint has followed it. */
  readonly generation: number
  readonly isRevertFinal: boolean
  readonly endsWithRevert: boolean
}

export type Step =
  | { readonly _tag: "ChangeTerms" }
  | { readonly _tag: "DropRestart"; readonly batch: number }
  /** Makes the restart's batch: for the first time, or to check the stored one. */
  | { readonly _tag: "Restart"; readonly anchor: Anchor; readonly height: number; readonly isNew: boolean }
  | { readonly _tag: "DropCut"; readonly batch: number }
  /** Finds out whether a checkpoint ends its batch early, and stores that batch if so. */
  | { readonly _tag: "FollowCut"; readonly checkpoint: Checkpoint }
  /** L1 has another batch than the store. */
  | { readonly _tag: "Contradicted"; readonly reason: string }
  /** L1 can settle no further batch of this ledger. */
  | { readonly _tag: "Stranded"; readonly shortfall: string }
  /** Forgets what the node and L1 have told, because the state has gone back to compute stored batches again. */
  | { readonly _tag: "Forget" }
  | { readonly _tag: "Close"; readonly parent: Batch; readonly open: OpenBatch }
  /** Asks the node for its final height, and compares a batch with its blocks. */
  | { readonly _tag: "Look"; readonly compare: Batch | undefined }
  | { readonly _tag: "Read"; readonly after: Pick<SourceBlock, "hash" | "height"> }
  | { readonly _tag: "Behind"; readonly reason: string }
  /** The batch in work has all final blocks, or is kept back. */
  | { readonly _tag: "Wait" }

export interface Decision {
  readonly state: Making
  readonly step: Step
}

const unchecked: Agreement = { _tag: "Unchecked" }

/** Returns the batch maker's initial state: an empty batch after `newest`, not yet compared with the node. */
export const startMaking = (newest: Batch): Making => ({
  agreement: unchecked,
  work: { _tag: "Filling", parent: newest, open: undefined },
  checkUpTo: 0,
  generation: 0,
  node: { finalHeight: 0, isFresh: false, highestRead: 0, comparedAt: -Infinity },
  confirmed: { number: -1, at: 0 },
  lostSince: undefined,
  noCut: undefined
})

/** Returns the number of the batch before the one in work. */
export const parentNumber = (work: Work): number => {
  return work._tag === "Restarting" ? work.anchor.number : work.parent.header.number
}

/** Returns the first stored batch whose blocks the L2 node has replaced. Undefined if there is none. */
export const droppedIn = ({ agreement }: Making): number | undefined => {
  return agreement._tag === "Disputed" ? agreement.dropped : undefined
}

/** Whether the batch in work continues the newest stored batch. */
export const isAtNewest = ({ work }: Making, { newest }: SyncStatus): boolean => {
  return work._tag !== "Restarting" && work.parent.header.hash === newest.header.hash
}

/** The first number that L1 has neither checkpointed nor settled. A restart belongs there. */
export const nextOnL1 = ({ head, tip }: Pick<LedgerFacts, "head" | "tip">): number => Math.max(head, tip) + 1

/** The first batch that the node may replace. */
const firstOpenWork = ({ fixed, restart }: LedgerFacts): Work =>
  restart._tag === "Made"
    ? { _tag: "Restarting", anchor: restart.anchor, height: restart.height }
    : { _tag: "Filling", parent: fixed, open: undefined }

/** Whether L1 has settled another batch than the stored one. After a revert, no checkpoint may be left to show that. */
export const contradictsTip = ({ hasOtherTip, syncStatus, tip }: LedgerFacts): boolean =>
  hasOtherTip && tip > syncStatus.confirmed.header.number && tip >= restartedAt(syncStatus)

/** Returns the state with some of its notes about the L2 node replaced. */
const withNode = (state: Making, notes: Partial<NodeNotes>): Making => ({ ...state, node: { ...state.node, ...notes } })

/** Returns the state with a new, empty batch in work after `parent`. */
export const goOnFrom = (state: Making, parent: Batch): Making => ({
  ...state,
  work: { _tag: "Filling", parent, open: undefined }
})

/** Stops the signing until the node has been compared again. A dispute goes on. */
export const outOfStep = (state: Making): Making => ({
  ...withNode(state, { comparedAt: -Infinity }),
  agreement: state.agreement._tag === "InStep" ? unchecked : state.agreement
})

/** Checks the batches that the next checkpoint or update may cover. A taken number moves that checkpoint on. */
const computeAgain = (state: Making, facts: Facts): Decision => {
  const work = firstOpenWork(facts)
  const last = parentNumber(work) + 2 * Math.max(facts.pace.checkpointInterval, facts.pace.maxBlocks)
  const checkUpTo = droppedIn(state) === undefined ? Math.max(last, facts.lastChange) : Infinity
  return { state: { ...state, work, checkUpTo }, step: { _tag: "Forget" } }
}

/**
 * Returns the step that checks whether a checkpoint is a cut: the node's blocks give another batch with its number, or
 * leave that batch open.
 */
const possibleCut = ({ noCut, node, work }: Making, { now, syncStatus, unmatched }: Facts): Step | undefined => {
  if (unmatched === undefined || work._tag === "Restarting") return undefined
  if (unmatched.id === noCut?.id && now < noCut.at + times.cut) return undefined
  const isLeftOpen = work._tag === "Filling" && (work.open?.last.height ?? -1) >= node.finalHeight &&
    unmatched.number === parentNumber(work) + 1
  const isOther = unmatched.number === syncStatus.contradicted
  return isOther || (isLeftOpen && unmatched.number > syncStatus.newest.header.number)
    ? { _tag: "FollowCut", checkpoint: unmatched }
    : undefined
}

/** What L1, the terms and the operator demand before any further block. */
const obstacle = (state: Making, facts: Facts): Step | undefined => {
  const { work } = state
  const { hasNewTerms, looseCut, restart, shortfall, syncStatus, tip } = facts
  const { contradicted = Infinity } = syncStatus
  if (hasNewTerms) return { _tag: "ChangeTerms" }
  if (restart._tag === "Withdrawn") return { _tag: "DropRestart", batch: restart.batch }
  if (restart._tag === "Due") return { _tag: "Restart", anchor: restart.anchor, height: restart.height, isNew: true }
  if (looseCut !== undefined) return { _tag: "DropCut", batch: looseCut }
  const cut = possibleCut(state, facts)
  if (cut !== undefined) return cut
  if (parentNumber(work) >= contradicted) {
    return { _tag: "Contradicted", reason: `L1 has a checkpoint of another batch ${contradicted}` }
  }
  if (contradictsTip(facts) && tip <= parentNumber(work)) {
    return { _tag: "Contradicted", reason: `L1 has settled another batch ${tip}` }
  }
  return shortfall === undefined || restartedAt(syncStatus) > tip ? undefined : { _tag: "Stranded", shortfall }
}

/** Returns the step once all final blocks are read: `Behind` if the node lags the store or L1, and otherwise `Wait`. */
const atChainsEnd = ({ finalHeight }: NodeNotes, { head, syncStatus: { newest } }: Facts): Step => {
  const has = `its final block is ${finalHeight}`
  if (finalHeight < newest.height) {
    return { _tag: "Behind", reason: `${has}, and this validator has had block ${newest.height}` }
  }
  if (newest.header.number < head) return { _tag: "Behind", reason: `${has}, and L1 has a checkpoint of later blocks` }
  return { _tag: "Wait" }
}

/** Returns the next step for the batch in work: restart, close it, poll the node, read a block, or wait. */
const workOn = ({ node, work }: Making, facts: Facts): Step => {
  if (work._tag === "Restarting") return { _tag: "Restart", anchor: work.anchor, height: work.height, isNew: false }
  if (work._tag === "Complete" && !facts.isKeptBack) return { _tag: "Close", parent: work.parent, open: work.open }
  const { open, parent } = work
  if (facts.now >= node.comparedAt + times.comparison) return { _tag: "Look", compare: parent }
  if (work._tag === "Complete") return { _tag: "Wait" }
  const after = open?.last ?? { hash: parent.header.transactionsRoot, height: parent.height }
  if (after.height < node.finalHeight) return { _tag: "Read", after }
  return node.isFresh ? atChainsEnd(node, facts) : { _tag: "Look", compare: undefined }
}

/**
 * Decides a validator's next step, and its state for that step. What L1, the terms and the operator demand comes first,
 * then the recomputing of doubtful batches, and then the batch in work.
 */
export const nextStep = (before: Making, facts: Facts): Decision => {
  const { generation, now, pace, syncStatus } = facts
  const step = obstacle(before, facts)
  if (step?._tag === "ChangeTerms" || step?._tag === "FollowCut") return { state: before, step }
  if (step !== undefined) return { state: outOfStep(before), step }

  // If a quorum's nodes had the same fault, only the missing proof shows it.
  const current = { ...before, generation }
  if (generation !== before.generation && facts.endsWithRevert) return computeAgain(outOfStep(current), facts)

  // A node that told a wrong state for a while leaves no trace in later blocks. Only the missing quorum shows it.
  const { number } = syncStatus.confirmed.header
  const hasMoved = number !== before.confirmed.number
  const hasWaited = !hasMoved && now >= before.confirmed.at + times.patience
  const state = hasMoved || hasWaited ? { ...current, confirmed: { number, at: now } } : current
  const isOverdue = hasWaited && number + pace.checkpointInterval <= syncStatus.newest.header.number
  if (isOverdue && isAtNewest(state, syncStatus)) return computeAgain(state, facts)

  return { state: withNode(state, { isFresh: false }), step: workOn(state, facts) }
}

/**
 * Records the node's final height, and the result of a comparison.
 *
 * @param comparison set if a batch was compared: when, and whether the node has the newest batch
 */
export const afterLook = (
  state: Making,
  finalHeight: number,
  comparison?: { readonly at: number; readonly agrees: boolean }
): Making => ({
  ...withNode(state, { finalHeight, isFresh: true, comparedAt: comparison?.at ?? state.node.comparedAt }),
  agreement: comparison?.agrees ? { _tag: "InStep" } : state.agreement
})

/**
 * Adds a final block to the batch in work.
 *
 * @param rules those of the batch in work
 */
export const afterBlock = (state: Making, rules: BatchRules, block: SourceBlock): Making => {
  const { node, work } = state
  if (work._tag !== "Filling") return state
  const { isComplete, ...open } = offerBlock(rules, work.parent.header, work.open, block)
  return {
    ...withNode(state, { highestRead: Math.max(node.highestRead, block.height) }),
    work: { _tag: isComplete ? "Complete" : "Filling", parent: work.parent, open }
  }
}

/** Moves on after the node's blocks have given the stored batch again. */
export const afterSameBatch = (state: Making, batch: Batch, { newest }: SyncStatus): Making =>
  goOnFrom(state, batch.header.number < state.checkUpTo ? batch : newest)

/** Begins the next batch after a new one was stored, and marks the validator as in step with its node. */
export const afterNewBatch = (state: Making, batch: Batch, hasReplaced: boolean): Making => ({
  // A chain that has rolled back may need days to reach its former height.
  ...goOnFrom(hasReplaced ? withNode(state, { highestRead: 0 }) : state, batch),
  agreement: { _tag: "InStep" }
})

/** Marks the node and the store as in dispute, and merges `news` into what is known of that dispute. */
const disputed = (state: Making, news: { readonly dropped?: number | undefined; readonly since?: number }): Making => {
  const known = state.agreement._tag === "Disputed" ? state.agreement : { dropped: undefined, since: undefined }
  return { ...state, agreement: { ...known, ...news, _tag: "Disputed" } }
}

/**
 * Records that the node's blocks give another batch than the stored one. Without a refusal, the stored one gives way.
 */
export const dispute = (
  before: Making,
  facts: Facts,
  number: number
): { readonly state: Making; readonly refusal: string | undefined } => {
  const since = (before.agreement._tag === "Disputed" ? before.agreement.since : undefined) ?? facts.now
  const state = disputed(before, { since })
  const reason = `its blocks give another batch ${number} than this validator has stored`
  if (number <= facts.fixed.header.number) return { state, refusal: reason }
  if (facts.syncStatus.contradicted !== undefined || number <= facts.head) return { state, refusal: undefined }
  if (!facts.isRevertFinal) return { state, refusal: `${reason}, and L1's revert is not final yet` }
  return { state, refusal: facts.now < since + times.dispute ? reason : undefined }
}

/**
 * Whether late terms can explain why the node's blocks give another batch than the stored one. They change where a
 * batch ends and what it costs, and never the roots of the same blocks. Only another schedule changes their gas.
 */
export const differsByTerms = (first: BatchRules, changes: TermChanges, stored: Batch, computed: Batch): boolean => {
  const due = changes.filter(({ fromBatch }) => fromBatch <= stored.header.number)
  const differsIn = (field: "proverGasUsed" | "proverPrice"): boolean => stored.header[field] !== computed.header[field]
  if (stored.height !== computed.height || differsIn("proverPrice")) return due.length > 0
  return differsIn("proverGasUsed") && due.some(({ schedule }) => !isSameSchedule(schedule, first.schedule))
}

/** Records that a checkpoint was found to be no cut of the node's blocks, which delays the next search for it. */
export const afterNoCut = (state: Making, { id }: Checkpoint, at: number): Making => ({ ...state, noCut: { id, at } })

/** Makes the next comparison with the L2 node due at once, after a fault. */
export const afterFault = (state: Making): Making => withNode(state, { comparedAt: -Infinity })

/** Records a dispute after the L2 node has forked. `dropped` is the first stored batch whose blocks it replaced. */
export const afterFork = (state: Making, dropped: number | undefined): Making => disputed(state, { dropped })

/** The first batch on which the node, the store and L1 do not all agree, or `Infinity`. */
export const firstInDispute = (state: Making, facts: LedgerFacts): number =>
  Math.min(
    droppedIn(state) ?? Infinity,
    facts.syncStatus.contradicted ?? Infinity,
    contradictsTip(facts) ? facts.tip : Infinity
  )

/**
 * Goes back to recompute the stored batches after a dispute.
 *
 * @param sound a stored batch that the dispute does not touch
 */
export const computeFrom = (state: Making, facts: LedgerFacts, sound: Batch | undefined): Making => {
  const work = firstOpenWork(facts)
  const isLater = sound !== undefined && sound.header.number > parentNumber(work)
  return { ...isLater ? goOnFrom(state, sound) : { ...state, work }, checkUpTo: Infinity }
}

/**
 * Decides whether to ask other validators for batches now. After a rollback or a restart, L1 may have batches that no
 * node's blocks give.
 */
export const searchPeers = (state: Making, facts: Facts): { readonly state: Making; readonly isDue: boolean } => {
  const { head, now, syncStatus: { confirmed, newest }, tip } = facts
  if (confirmed.header.number >= head) return { state: { ...state, lostSince: undefined }, isDue: false }
  const isBeyondRevert = Math.min(firstInDispute(state, facts), newest.header.number + 1) <= tip
  const since = state.lostSince ?? now
  const isDue = now >= since + (isBeyondRevert || facts.restart._tag === "Made" ? times.search : times.patience)
  return { state: { ...state, lostSince: isDue ? undefined : since }, isDue }
}
