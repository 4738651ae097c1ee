/**
 * How a program is, as pages, terminals and probes show it. It imports only types, so that the pages stay small.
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

export const activeAlarm = ({ cause, cure, message, severity, since }: Alarm): ShownAlarm<ConditionCode> => {
  return { code: cause._tag, severity, message, cure, since }
}

export const isBlocking = ({ severity }: Pick<ShownAlarm, "severity">): boolean => severity !== "warning"

/** The blocking alarms, and then the warnings. */
export const gravestFirst = (alarms: ReadonlyArray<ShownAlarm>): ReadonlyArray<ShownAlarm> =>
  alarms.toSorted((left, right) => Number(isBlocking(right)) - Number(isBlocking(left)))

export const counted = (count: number, noun: string): string => count === 1 ? `one ${noun}` : `${count} ${noun}s`
