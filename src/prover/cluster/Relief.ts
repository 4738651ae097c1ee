/**
 * Decides whether a control host takes a role from another one that lacks a dependency (ND-4). Pure.
 *
 * The obvious rule lets the faulty host give its role away. But a standby that has never needed the signer has no
 * alarm about it, so an outage of all hosts would pass the role round for ever. Here the standby takes the role, and
 * only after it has tried the dependency itself (`ReliefWatch.ts`).
 *
 * Example: A has the settler, and lacks L1 and its peers. B lacks only its peers. So B takes the settler and the proof
 * exchange, and A takes nothing back. If B lacked L1 too, nothing would move.
 */
import { Array } from "effect"
import type { Alarm } from "../../domain/Alarm.ts"
import type { Condition } from "../../domain/Condition.ts"
import { Dependency, guardIn, outageIn } from "../../domain/conditions/Dependencies.ts"
import type { RoleName } from "../rpc/RoleTransport.ts"

export type Dependencies = ReadonlyArray<Dependency>

export const roleNeeds: Readonly<Record<RoleName, Dependencies>> = {
  "checkpoint-watcher": ["L1"],
  "tree-planner": ["L1", "the ledger"],
  "prover-pool": ["L1", "the ledger"],
  "proof-exchange": ["L1", "its peers", "the signer"],
  "fee-controller": ["L1", "the signer"],
  settler: ["L1", "the ledger", "the signer"],
  "reward-auditor": ["L1", "the signer"]
}

/** Returns the dependencies to which `shows` maps the conditions of a host's alarms. */
const shownBy = (
  host: string,
  alarms: ReadonlyArray<Alarm>,
  shows: (condition: Condition) => Dependency | undefined
): Dependencies => {
  const shown = alarms.filter(({ hosts }) => hosts?.includes(host)).map(({ cause }) => shows(cause))
  return Dependency.literals.filter((dependency) => shown.includes(dependency))
}

/** The dependencies whose answers a host refuses. */
export const guardsOf = (host: string, alarms: ReadonlyArray<Alarm>): Dependencies => shownBy(host, alarms, guardIn)

/** The dependencies that are unavailable to a host, by the alarms of its cluster. */
export const lacksOf = (host: string, alarms: ReadonlyArray<Alarm>): Dependencies =>
  Array.difference(shownBy(host, alarms, outageIn), guardsOf(host, alarms))

/** The outages of a host that its own probes show. Another host's probes would then show them, too. */
export const probedOutagesOf = (host: string, alarms: ReadonlyArray<Alarm>): Dependencies =>
  lacksOf(host, alarms.filter(({ isProbed }) => isProbed))

/** The dependencies that every control host should try. A node without peers may have lost only its own network. */
export const suspectsIn = (alarms: ReadonlyArray<Alarm>): Dependencies =>
  Array.dedupe(alarms.flatMap(({ cause }) => cause._tag === "NodeIsolated" ? "its peers" : outageIn(cause) ?? []))

/** The dependencies that a host cannot reach, and those whose answers it refuses. */
export interface DependencyState {
  readonly lacks: Dependencies
  readonly guards: Dependencies
}

/**
 * Returns what a role would gain on another host, or nothing if it should stay. Each move gains something and loses
 * nothing, so there is no circle. A role that a guard holds back stays where that guard is.
 */
export const gainOfMove = (role: RoleName, holder: DependencyState, standby: DependencyState): Dependencies => {
  const needed = (dependencies: Dependencies): Dependencies => Array.intersection(roleNeeds[role], dependencies)
  const before = needed(holder.lacks)
  const after = needed([...standby.lacks, ...standby.guards])
  const isSafe = needed(holder.guards).length === 0 && after.every((dependency) => before.includes(dependency))
  return isSafe ? Array.difference(before, after) : []
}
