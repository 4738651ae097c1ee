/**
 * Says in a few words how a node is. `lignum status` and the page begin with it.
 */
import { counted, isBlocking, type Verdict } from "../../platform/monitor/Health.ts"
import type { NodeState } from "./NodeState.ts"

type Node = NodeState["node"]

/** @param knowsChain whether the node has read L1 and has begun to plan */
export const verdictOf = ({ alarms, roles }: Pick<Node, "alarms" | "roles">, knowsChain: boolean): Verdict => {
  const blocking = alarms.filter(isBlocking).length
  if (blocking > 0) return { level: "blocked", text: `blocked by ${counted(blocking, "problem")}` }
  if (alarms.length > 0) return { level: "warning", text: `running, with ${counted(alarms.length, "warning")}` }
  const down = roles.filter(({ state }) => state !== "running")
  const failed = down.filter(({ lastFailure }) => lastFailure !== null).map(({ name }) => name)
  if (failed.length > 0) return { level: "warning", text: `restarting ${failed.join(", ")}` }
  return down.length > 0 || !knowsChain ? { level: "starting", text: "starting" } : { level: "well", text: "all is well" }
}

/** Whether the node cannot read the ledger, so that the rollup may have blocks which it does not know. */
export const lacksLedger = ({ alarms }: Pick<Node, "alarms">): boolean => alarms.some(({ code }) => code === "LedgerUnavailable")

/** Whether the node cannot read L1, so that more may be settled than it knows. */
export const lacksL1 = ({ alarms }: Pick<Node, "alarms">): boolean => alarms.some(({ code }) => code === "L1Unavailable" || code === "L1Unreadable")

/** Why workers are idle. Without the ledger, the node's own reason is only about the blocks that it knows. */
export const idleReason = (node: Pick<Node, "alarms">, idle: string): string =>
  lacksLedger(node) ? `${idle}, as far as the node knows without the ledger` : idle
