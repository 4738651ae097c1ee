/**
 * Puts a block's location into sentences, the same for the terminal and the page. Pure.
 */
import { spanText } from "../../domain/SpanText.ts"
import type { Whereabouts } from "../watch/Locate.ts"

interface Facts extends Whereabouts {
  readonly isFinal: boolean | null
  readonly settledHeight: number | null
  readonly alarms: ReadonlyArray<string>
  readonly wait: number | null
  readonly plannedWait: number
}

interface Circumstances {
  /** The validator on whose word the heights rest. Undefined if a node of the L2 has confirmed the hashes. */
  readonly informant: string | undefined
  /** The height of the L2's newest block, or at least of the block in question. `null` if it is unknown. */
  readonly head: number | null
  /** The last batch that an update has covered. A bridge may be unable to open it. */
  readonly acceptedBatch: number
  /** Whether a validator reports a fork. */
  readonly hasFork: boolean
  /** The message of the alarm `SettlementOverdue`, if that is on. */
  readonly overdue: string | undefined
}

/**
 * Returns the sentence on how far a block has come: unbatched, batched, checkpointed, settled, or not after the start.
 */
const placeText = (
  { batch, batchedHeight, block, settledHeight, stage }: Facts,
  { acceptedBatch, informant }: Circumstances
): string => {
  const inBatch = batch === null ? "" : `, in batch ${batch}`
  if (stage === "settled" && informant !== undefined) {
    return `L1 has settled ${batch === null ? "a batch" : `batch ${batch}`}, and ${informant} reports that it has a ` +
      `block with the number ${block}.`
  }
  const checkpointed = settledHeight === null || batch === null
    ? "is not settled, because L1 can open no batch until the next update"
    : batch <= acceptedBatch
    ? `is in batch ${batch}, which L1 has accepted. ` +
      "It counts as settled after the next update, when a bridge can open it"
    : `is in batch ${batch}, which has a checkpoint on L1, and waits for the provers`
  const places = {
    start: "is not after the rollup's start, whose state L1 took without a proof",
    settled: `is settled on L1${inBatch}`,
    checkpointed,
    batched: `is in batch ${batch}, which waits for a checkpoint`,
    unbatched: `is in no batch yet. Batches take only final L2 blocks, and the newest ends with block ${batchedHeight}`
  }
  return `Block ${block} ${places[stage]}.`
}

/** Returns the sentence on when an unsettled block should settle, or on why that is unknown. */
const outlookText = ({ alarms, checkpointIn, lateFor, settledIn }: Facts, { head }: Circumstances): string => {
  if (lateFor !== null) {
    return `Settlement is late: the oldest unsettled batch was due ${spanText(lateFor)} ago. ` +
      "When this block settles is unknown."
  }
  if (head === null) return "No validator reports the L2's newest block, so it is unknown whether this block exists."
  if (settledIn !== null && settledIn >= 0) return `It should settle in about ${spanText(settledIn)}.`
  if (settledIn !== null) return `At the pace of the last updates, it would have settled ${spanText(-settledIn)} ago.`
  if (alarms.length > 0) return "When it settles is unknown."
  const checkpoint = checkpointIn !== null && checkpointIn > 0
    ? `Its checkpoint is due in about ${spanText(checkpointIn)}. `
    : ""
  return `${checkpoint}L1 shows too few recent updates to tell when it settles.`
}

/** Returns the sentence on whether L1 has finalized a settled block's update, or on why that is unknown. */
const finalityText = ({ isFinal, stage }: Facts, { hasFork, informant }: Circumstances): string => {
  if (stage === "start" && isFinal !== null) return isFinal ? "It is final." : "It is not final yet."
  if (isFinal === true) return "It is final: L1 has finalized the update that settled it."
  if (isFinal === false) return "It is not final yet: L1 must first finalize the update that settled it."
  if (informant !== undefined) {
    return "Whether that is true of your block, and whether it is final, is unknown. Add --source with your node's URL."
  }
  return hasFork
    ? "It does not count as final, until the fork is resolved."
    : "Whether it is final is unknown, because L1's finalized block cannot be read. Ask again later."
}

/** Returns the sentences on a block's stage, its finality or expected settlement, and any fork or delay. */
export const explainLocation = (facts: Facts, circumstances: Circumstances): ReadonlyArray<string> => {
  const { hasFork, head, informant, overdue } = circumstances
  const fork = hasFork ? ["A validator reports that the L2 has forked."] : []
  if (head !== null && head < facts.block) {
    const by = informant === undefined ? "" : `, as ${informant} reports`
    return [`The L2 has no block ${facts.block} yet. Its newest block is ${head}${by}.`, ...fork]
  }
  const isSettled = facts.stage === "start" || facts.stage === "settled"
  const delays = facts.alarms.filter((code) => code !== "SourceForked")
  return [
    placeText(facts, circumstances),
    ...fork,
    isSettled ? finalityText(facts, circumstances) : outlookText(facts, circumstances),
    ...isSettled || informant === undefined ? [] : [`Without --source, this is the word of ${informant}.`],
    ...overdue === undefined ? [] : [`Settlement is overdue: ${overdue}.`],
    ...delays.length === 0 ? [] : [`It may take much longer: the rollup has the alarm ${delays.join(" and ")}.`]
  ]
}
