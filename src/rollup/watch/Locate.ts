/**
 * Finds where a block of the chain is on its way to L1, and estimates when it arrives. Times are in milliseconds.
 */
import { Duration, Effect } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { Batch } from "../../domain/source/Batch.ts"
import { overdueBy } from "../../platform/monitor/Health.ts"
import type { Progress, Summary } from "./Status.ts"

export interface Whereabouts {
  readonly block: number
  /** `start`: L1 took it without a proof. `unbatched`: it is not final yet, or its batch is still open. */
  readonly stage: "start" | "settled" | "checkpointed" | "batched" | "unbatched"
  /** `null` without a batch, or if the validator has only later ones. */
  readonly batch: number | null
  /** The chain's last block in a batch. */
  readonly batchedHeight: number
  /** Estimates from now on, and negative if overdue. `null` if that step is done, or its time cannot be estimated. */
  readonly checkpointIn: number | null
  readonly settledIn: number | null
  /** For how long the rollup's oldest unsettled batch has been overdue. `null` if it is not, or the block is settled. */
  readonly lateFor: number | null
}

/** Fetches a validator's batches from a number on. */
export type Ask<E, R> = (from: number) => Effect.Effect<ReadonlyArray<Batch>, E, R>

/**
 * Finds the first number whose batch passes a test, or does not exist yet. It searches outwards from a recent batch, so
 * it prefers the current heights of a chain that has restarted its count.
 */
const firstWhere = Effect.fnUntraced(function*<E, R>(ask: Ask<E, R>, near: number, test: (batch: Batch) => boolean) {
  let below = -1
  let passing = Infinity
  for (let probe = near, step = 64; passing - below > 1 && Number.isSafeInteger(2 * probe); step *= 2) {
    const [batch] = yield* ask(probe)
    if (batch === undefined || test(batch)) passing = probe
    else below = probe
    const middle = Math.floor((below + passing) / 2)
    probe = passing === Infinity ? below + step : Math.max(passing - step, middle)
  }
  return below + 1
})

/** Fetches the batches from which the pace is measured. */
export const fetchRecentBatches = <E, R>(ask: Ask<E, R>, newest: number): Effect.Effect<ReadonlyArray<Batch>, E, R> =>
  Effect.map(ask(Math.max(newest - 63, 0)), (batches) => batches.filter(({ header }) => header.number <= newest))

/** The mean time and the mean number of blocks of the newest batches. */
interface Pace {
  readonly time: number
  readonly blocks: number
}

/** Returns the mean milliseconds and blocks per batch since the last restart, or the planned time if too few exist. */
export const paceOf = (recent: ReadonlyArray<Batch>, { rollup }: JoinFile): Pace => {
  // The start block may be much older than the first batch.
  const [first, ...later] = recent.slice(Math.max(recent.findLastIndex(({ from }) => from !== undefined), 1))
  const last = later.at(-1)
  if (first === undefined || last === undefined) return { time: Duration.toMillis(rollup.blockTime), blocks: Infinity }
  const time = 1_000 * Number(last.header.timestamp - first.header.timestamp) / later.length
  return { time, blocks: Math.max((last.height - first.height) / later.length, 1) }
}

/** Rounds a value up to a multiple of `step`. */
const roundUp = (value: number, step: number): number => Math.ceil(value / step) * step

/** Estimated times, in milliseconds from now on, and negative if overdue. */
interface Estimate extends Pick<Whereabouts, "settledIn"> {
  readonly checkpointIn: number
  /** When the batch would settle without a backlog. */
  readonly onTime: number | null
}

/** Estimates when an unsettled batch gets its checkpoint, and when it settles. */
const estimateSettlement = (
  { newest, number, tip }: Readonly<Record<"newest" | "number" | "tip", number>>,
  pace: Pace,
  join: JoinFile,
  { l1, progress, settling }: Summary
): Estimate => {
  const { checkpointedBlock: head, growth, lastCheckpointAt, lastUpdateAt, usualDelay } = settling
  const checkpointIn = (batch: number): number => {
    const checkpoint = roundUp(batch, join.rollup.checkpointInterval)
    // A chain that has paused would otherwise get the same estimate for ever.
    if (checkpoint > newest) return Math.round((checkpoint - newest) * pace.time - (progress.quietFor ?? 0))
    return Math.round(Math.min(lastCheckpointAt - l1.time + (checkpoint - head) * pace.time, 0))
  }
  const end = tip + roundUp(Math.max(number - tip, 1), join.settling.blocksPerUpdate)
  const onTime = usualDelay === null ? null : checkpointIn(end) + usualDelay
  // While the backlog grows, the provers' pace decides, and not the chain's.
  const perMillisecond = growth && 1 / pace.time - growth.blocks / (l1.time - growth.since)
  const inQueue = perMillisecond && (lastUpdateAt ?? l1.time) - l1.time + (end - tip) / perMillisecond
  const isUnknown = onTime === null || settling.phase === "off" || (perMillisecond !== null && perMillisecond <= 0)
  const settledIn = isUnknown ? null : Math.round(Math.max(onTime, inQueue ?? -Infinity))
  return { checkpointIn: checkpointIn(number), onTime, settledIn }
}

/**
 * Returns the time until the oldest unsettled batch is due, or undefined if none waits or nothing tells. The provers'
 * pace does not count: without updates it falls for ever, and the batch would never be overdue.
 */
export const estimateDueTime = (newest: number, pace: Pace, join: JoinFile, summary: Summary): number | undefined => {
  if (summary.progress.oldest === null) return undefined
  const tip = summary.settling.settledBlock
  const { onTime, settledIn } = estimateSettlement({ number: tip + 1, tip, newest }, pace, join, summary)
  return onTime !== null && (settledIn !== null || onTime < 0) ? onTime : undefined
}

/**
 * Returns for how long the oldest batch has been overdue, by the recent updates or by the latency target. A revert
 * gives that batch a new checkpoint and a new due time, but does not shorten its wait.
 */
const findLateness = (dueIn: number | undefined, { plannedWait, wait }: Progress): number | null => {
  const late = Math.max(overdueBy(dueIn) ?? 0, (wait ?? 0) - plannedWait)
  return late > 0 ? late : null
}

/** Removes a time that has not passed yet, because it has no grounds. */
export const unlessAhead = (time: number | null): number | null => time !== null && time < 0 ? time : null

/** The newest batch that L1 can open, and the height of its last block. */
export interface SettledPart {
  readonly batch: number
  readonly height: number
}

/**
 * Finds a block's stage, and estimates when it gets a checkpoint and settles. While the oldest batch is overdue, no
 * estimate lies ahead.
 *
 * @param settled alone decides whether the block is settled. Undefined if L1 can open no batch
 */
export const locateBlock = Effect.fnUntraced(function*<E, R>(
  block: number,
  join: JoinFile,
  summary: Summary,
  ask: Ask<E, R>,
  settled: SettledPart | undefined
): Effect.fn.Return<Whereabouts, E, R> {
  const { checkpointedBlock: head, settledBlock } = summary.settling
  const tip = Math.max(settledBlock, settled?.batch ?? 0)
  const newest = Math.max((yield* firstWhere(ask, head, () => false)) - 1, 0)
  const recent = yield* fetchRecentBatches(ask, newest)
  const batchedHeight = recent.at(-1)?.height ?? join.source!.start.height
  const pace = paceOf(recent, join)
  const number = block > batchedHeight
    ? newest + Math.max(Math.ceil((block - batchedHeight) / pace.blocks), 1)
    : yield* firstWhere(ask, newest, ({ height }) => height >= block)
  const place = { block, batch: number === 0 || number > newest ? null : number, batchedHeight }
  if (block <= (settled?.height ?? -1)) {
    const stage = number === 0 && block <= join.source!.start.height ? "start" : "settled"
    return { ...place, stage, checkpointIn: null, settledIn: null, lateFor: null }
  }

  const { checkpointIn, onTime, settledIn } = estimateSettlement({ number, tip, newest }, pace, join, summary)
  const { progress } = summary
  const lateFor = findLateness(progress.dueIn ?? estimateDueTime(newest, pace, join, summary), progress)
  const untilCheckpoint = number > head ? checkpointIn : null
  return {
    ...place,
    stage: number > newest ? "unbatched" : number > head ? "batched" : "checkpointed",
    checkpointIn: lateFor === null ? untilCheckpoint : unlessAhead(untilCheckpoint),
    settledIn: lateFor === null ? settledIn : unlessAhead(onTime),
    lateFor
  }
})
