/**
 * A program's health, as pages, terminals and probes show it. This module imports only types, so that the pages stay
 * small.
 */
import type { Alarm } from "../../domain/Alarm.ts"
import type { ConditionCode, Severity } from "../../domain/Condition.ts"

export interface Verdict {
  /** `blocked`: a blocking alarm is on. `warning`: the program works, but the operator should act. */
  readonly level: "well" | "starting" | "warning" | "blocked"
  readonly text: string
}

export interface ShownAlarm<Code extends string = string> {
  readonly code: Code
  readonly severity: Severity
  readonly message: string
  readonly cure: string
  /** In milliseconds since 1970. */
  readonly since: number
}

/** What `/readyz` depends on. */
export interface Health {
  /** What the program still waits for. Undefined once it has started. */
  readonly starting: string | undefined
  readonly alarms: ReadonlyArray<ShownAlarm>
}

/** Adds the health of a machine's other programs. An alarm that several of them raise appears once. */
export const withOthers = (own: Health, others: Health): Health => {
  const isKnown = ({ code, message }: ShownAlarm): boolean => {
    return own.alarms.some((alarm) => alarm.code === code && message.endsWith(alarm.message))
  }
  const alarms = [...own.alarms, ...others.alarms.filter((alarm) => !isKnown(alarm))]
  return { starting: own.starting ?? others.starting, alarms }
}

/** Converts an alarm into the form that pages and probes show. */
export const activeAlarm = ({ cause, cure, message, severity, since }: Alarm): ShownAlarm<ConditionCode> => {
  return { code: cause._tag, severity, message, cure, since }
}

/** Whether an alarm is more severe than a warning. */
export const isBlocking = ({ severity }: Pick<ShownAlarm, "severity">): boolean => severity !== "warning"

/** The blocking alarms, and then the warnings. */
export const gravestFirst = (alarms: ReadonlyArray<ShownAlarm>): ReadonlyArray<ShownAlarm> =>
  alarms.toSorted((left, right) => Number(isBlocking(right)) - Number(isBlocking(left)))

/** Formats a count with its noun: "one batch", "3 provers". */
export const counted = (count: number, noun: string): string => count === 1 ? `one ${noun}` : `${count} ${noun}s`

/**
 * The milliseconds after its due time for which a batch is not shown as overdue, because L1's slots cause such delays.
 */
export const dueTolerance = 12_000

/** Returns for how many milliseconds a batch has been overdue, or undefined unless that exceeds `dueTolerance`. */
export const overdueBy = (dueIn: number | undefined): number | undefined =>
  dueIn !== undefined && dueIn < -dueTolerance ? -dueIn : undefined

/** The remedy for an L1 head that no longer advances. */
export const frozenCure = "Unless L1 itself has stopped, its provider is stuck: check it, or add another one."
