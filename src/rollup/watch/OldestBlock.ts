/**
 * Decides how long the oldest unsettled block has been final, and where it is. Pure. Times are in milliseconds.
 *
 * The contracts' clocks do not tell that: they start with a checkpoint, and a revert resets them. So the wait is the
 * longest that any validator, the ledger or L1's events show. One honest validator can then raise the alarm, and no
 * majority can hide it.
 *
 * Example: L1 has just reverted batch 3, and has its new checkpoint since a minute. One validator has had the batch's
 * first block since 25 hours, and another one, whose node is new, since an hour. The wait is 25 hours.
 *
 * If no validator answers, the wait counts from the block's first checkpoint on L1, and `watch` prints "at least". In a
 * rollup with its own sequencer, it counts from the block's timestamp.
 */
import type { ValidatorReport } from "../../domain/source/ValidatorReport.ts"
import { only, timeOf } from "./WindowActivity.ts"
import type { Heights, Progress, Settling } from "./Status.ts"
import type { Reading } from "./Summary.ts"

/** A validator's newest report about the current tip. It is kept while the validator does not answer. */
export interface Informant {
  readonly name: string
  readonly report: ValidatorReport | undefined
  readonly isSilent: boolean
}

/** The watcher's inputs that do not come from L1. */
export interface Told {
  readonly plannedWait: number
  readonly validators: ReadonlyArray<Informant>
  /** With a sequencer: the age of the block after the tip, or 0 if there is none. Undefined without an answer. */
  readonly ledgerWait?: number | undefined
  /** The address of a sequencer's ledger that has not answered. */
  readonly silentLedger?: string | undefined
  /** The first batch of each change of terms. */
  readonly termsChanges?: ReadonlyArray<number> | undefined
}

/** Returns the largest of the values that are numbers, or null if there is none. */
const highest = (values: ReadonlyArray<number | null | undefined>): number | null => {
  const known = values.filter((value) => typeof value === "number")
  return known.length === 0 ? null : Math.max(...known)
}

/**
 * Returns the wait that L1's events show. A block was final before its first checkpoint, even if L1 has reverted that
 * since.
 */
const waitByL1 = ({ events, l1, l1State }: Reading, { lag }: Settling): number => {
  const first = only(events, "CheckpointRegistered").find(({ checkpoint }) => checkpoint.number > l1State.tip)
  return Math.max(first === undefined ? 0 : l1.time - timeOf(first), lag)
}

/** Whether a validator reports that its L2 node is down. */
export const lacksNode = ({ alarms }: ValidatorReport): boolean => alarms.some(({ code }) => code === "SourceDown")

/**
 * Returns the height of each stage. Only current answers count, because the L2 continues while a validator, or its
 * node, is down.
 */
const heightsOf = (settling: Settling, validators: ReadonlyArray<Informant>): Heights => {
  const { checkpointedBlock, settledBlock, settledHeight } = settling
  const reports = validators.flatMap(({ isSilent, report }) => isSilent ? [] : report ?? [])
  const told = (step: keyof ValidatorReport["heights"]) => {
    const knowing = step === "head" || step === "final" ? reports.filter((report) => !lacksNode(report)) : reports
    return highest(knowing.map(({ heights }) => heights[step]))
  }
  const settled = settledHeight === undefined ? settledBlock : settledHeight
  const checkpointed = settledHeight === undefined ? checkpointedBlock : told("checkpointed")
  // Validators ask their nodes for these two less often than they make batches.
  const atLeastBatched = (step: "final" | "head") => told(step) === null ? null : highest([told(step), told("batched")])
  return {
    head: atLeastBatched("head"),
    final: atLeastBatched("final"),
    batched: told("batched"),
    checkpointed: checkpointedBlock > settledBlock ? checkpointed : settled,
    settled
  }
}

/** A chain has halted after this many of its usual gaps without a block. Random traffic never leaves such a gap. */
const halt = { gaps: 30, atLeast: 60_000 }

/** Returns the age of the newest block that any validator's node has. */
const newestBlockOf = (validators: ReadonlyArray<Informant>): Pick<Progress, "newestBlock"> => {
  const heads = validators.flatMap(({ isSilent, report }) =>
    isSilent || !report || lacksNode(report) ? [] : report.head ?? []
  )
  const [newest] = heads.toSorted((one, other) => one.age - other.age)
  if (newest === undefined) return {}
  const { age, usualGap } = newest
  return { newestBlock: { age, isLate: usualGap !== null && age > Math.max(halt.gaps * usualGap, halt.atLeast) } }
}

/** Computes each stage's height, and the oldest unsettled block's stage and wait, from L1 and the servers' reports. */
export const progressOf = (reading: Reading, settling: Settling, told: Told): Progress => {
  const { ledgerWait, plannedWait, termsChanges = [], validators } = told
  const { checkpointedBlock, settledBlock: tip, settledHeight } = settling
  const reports = validators.flatMap(({ report }) => report ?? [])
  // A block that waited when a validator fell silent still waits. But that none waited then says nothing about now.
  const seeing = validators.flatMap(({ isSilent, report }) => {
    return report !== undefined && (report.oldest !== null || !(report.isBlind || isSilent)) ? [report] : []
  })
  const stated = highest([ledgerWait, ...seeing.map(({ oldest }) => oldest?.waited ?? 0)])
  const hasCheckpoint = checkpointedBlock > tip
  // A reverted checkpoint may have had blocks that the chain has dropped. Then nothing waits.
  const onL1 = hasCheckpoint || stated === null ? waitByL1(reading, settling) : 0
  const waits = hasCheckpoint || onL1 > 0 || (ledgerWait ?? 0) > 0 || seeing.some(({ oldest }) => oldest !== null)
  // A rollup may start from an old block, and has promised nothing for the time before its deployment.
  const wait = Math.min(Math.max(stated ?? 0, onL1), reading.l1.time - reading.l1State.deployedAt)

  const hasSource = settledHeight !== undefined
  const newestBatch = highest(reports.map((report) => report.newestBatch))
  const isBatched = !hasSource || stated === null || (newestBatch ?? 0) > tip
  const stage = hasCheckpoint ? "checkpointed" : isBatched ? "batched" : "unbatched"
  const height = seeing.find(({ oldest }) => oldest !== null)?.oldest?.height ?? null
  const oldest = hasSource ? { block: height, batch: tip + 1 } : { block: tip + 1, batch: null }
  const coming = termsChanges.filter((batch) => batch > (newestBatch ?? checkpointedBlock))
  return {
    heights: heightsOf(settling, validators),
    wait: stated === null && !waits ? null : wait,
    isWaitExact: stated !== null,
    plannedWait,
    oldest: waits ? { ...oldest, stage } : null,
    quietFor: seeing.length === 0 ? null : Math.min(...seeing.map(({ quietFor }) => quietFor)),
    ...newestBlockOf(validators),
    termsChangeAt: coming.length === 0 ? null : Math.min(...coming)
  }
}
