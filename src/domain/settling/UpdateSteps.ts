/**
 * Where the time of a block went, from the ledger to its prover's credit.
 */

/** A step that ended at a time in milliseconds since 1970, or `null` if that is unknown. */
export interface Milestone {
  readonly step: string
  readonly at: number | null
}

export interface TimedStep {
  readonly step: string
  readonly milliseconds: number
}

/**
 * Splits the time since `start` among steps, in their order. A step that ended before the one before it took no time,
 * and a step whose end is unknown is left out.
 */
export const stepsOf = (start: number, milestones: ReadonlyArray<Milestone>): ReadonlyArray<TimedStep> => {
  let reached = start
  return milestones.flatMap(({ at, step }) => {
    if (at === null) return []
    const milliseconds = Math.max(0, at - reached)
    reached += milliseconds
    return [{ step, milliseconds }]
  })
}
