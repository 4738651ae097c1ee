/**
 * Says since when a node has waited to settle, which starts its patience. Pure. Times are in milliseconds.
 *
 * If each update started the patience anew, a leader that settles its run in pieces would keep all others waiting,
 * because the rest of a run seldom pays its gas. So each block keeps the time since which it could be settled. Only
 * the progress of a full update starts the patience anew: in a backlog, the node would otherwise settle at a loss
 * without a pause.
 *
 * Example: blocks 1 to 16 can be settled since 12:00, and a full update has 16. After an update of four blocks at
 * 12:10, the patience still counts from 12:00.
 */

/** From this time on, the blocks up to `to` could be settled. */
interface Mark {
  readonly to: number
  readonly at: number
}

export interface Settlable {
  /** Only those beyond the tip, the oldest first. */
  readonly marks: ReadonlyArray<Mark>
  /** The tip at the last look that saw proofs. */
  readonly tip: number
  /** The tip after the last full progress, and its time. */
  readonly start: Mark
  /** Undefined while nothing can be settled. */
  readonly since: number | undefined
}

export interface PatienceFacts {
  readonly now: number
  readonly tip: number
  /** The last block that has both a proof and a checkpoint. */
  readonly reach: number
  /** The blocks of a full update. */
  readonly fullUpdate: number
}

/** Updates the record of since when each unsettled block could be settled. Its `since` starts the patience. */
export const nextSettlable = (before: Settlable | undefined, facts: PatienceFacts): Settlable | undefined => {
  const { fullUpdate, now, reach, tip } = facts
  // After an update, the planner needs a moment to show the proofs from the new tip. Otherwise they are void.
  if (reach <= tip) return before === undefined || before.tip === tip ? undefined : { ...before, since: undefined }
  const waiting = before === undefined || tip < before.tip ? [] : before.marks.filter(({ to }) => to > tip)
  const marks = reach > (waiting.at(-1)?.to ?? tip) ? [...waiting, { to: reach, at: now }] : waiting
  const goesOn = waiting.length > 0 && tip < before!.start.to + fullUpdate
  const start = goesOn ? before!.start : { to: tip, at: now }
  return { marks, tip, start, since: Math.max(marks[0]!.at, start.at) }
}
