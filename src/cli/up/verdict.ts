/**
 * Combines the states of the programs that `lignum up` runs into the machine's health. Pure.
 */
import { Alarm } from "../../domain/Alarm.ts"
import { activeAlarm, type Health, isBlocking, type ShownAlarm } from "../../platform/monitor/Health.ts"

export interface ProgramState {
  readonly name: string
  /** Its newest health report. Undefined while it does not run, or does not answer. */
  readonly health: Health | undefined
  /** Why it has ended or cannot start. It stays until the program has started again. */
  readonly failure: string | undefined
  /** What it needs before it can start, such as ether. */
  readonly waitsFor: string | undefined
  /** Since when it has not been running, in milliseconds since 1970. */
  readonly downSince: number
}

/**
 * Timeout for a program's start, in milliseconds. A first start takes a transfer and a registration, each with its
 * confirmations.
 */
const startTimeout = 300_000

/** Whether the program has reported its health, and no longer says that it is starting. */
export const hasStarted = ({ health }: Pick<ProgramState, "health">): boolean =>
  health !== undefined && health.starting === undefined

/**
 * Returns a program's health, with its name before each message. Adds a `ProgramDown` alarm if it has failed, or has
 * not started within five minutes.
 */
const programHealth = (state: ProgramState, now: number): Health => {
  const { downSince: since, health, name: program } = state
  const alarms = (health?.alarms ?? []).map((alarm) => ({ ...alarm, message: `${program}: ${alarm.message}` }))
  if (hasStarted(state)) return { starting: undefined, alarms }
  const wait = state.waitsFor ?? health?.starting ?? "it is starting"
  const failure = state.failure ?? (now - since > startTimeout ? wait : undefined)
  if (failure === undefined) return { starting: `${program}: ${wait}`, alarms }
  const down = activeAlarm(new Alarm({ cause: { _tag: "ProgramDown", program, failure }, since }))
  return { starting: undefined, alarms: [down, ...alarms] }
}

/** Combines the programs' health: all of their alarms, and the first reason why one is still starting. */
export const machineHealth = (states: ReadonlyArray<ProgramState>, now: number): Health => {
  const healths = states.map((state) => programHealth(state, now))
  const alarms: ReadonlyArray<ShownAlarm> = healths.flatMap(({ alarms }) => alarms)
  return { starting: healths.find(({ starting }) => starting !== undefined)?.starting, alarms }
}

/** Returns the first reason why a machine is not ready, or undefined if it is. */
export const obstacleOf = ({ alarms, starting }: Health): string | undefined =>
  alarms.find(isBlocking)?.message ?? starting
