/**
 * Says in a few words how a node is. `lignum status` and the page begin with it.
 */
import type { Profit } from "../../domain/outbox/Profit.ts"
import { counted, isBlocking, type Verdict } from "../../platform/monitor/Health.ts"
import type { ClusterHost, NodeState } from "./NodeState.ts"

type Node = NodeState["node"]
type Settling = Pick<NonNullable<NodeState["settling"]>, "isPhaseUnknown" | "phase">
type Earnings = NonNullable<NodeState["earnings"]>

const lacksSpare = ({ hosts = [] }: Pick<Node, "hosts">): boolean => {
  const control = hosts.filter(({ kinds }) => kinds.includes("control"))
  return control.length > 1 && control.filter(({ goneSince }) => goneSince === null).length < 2
}

/** @param knowsChain whether the node has read L1 and has begun to plan */
export const verdictOf = (
  { alarms, roles, ...cluster }: Pick<Node, "alarms" | "hosts" | "roles">,
  knowsChain: boolean
): Verdict => {
  const blocking = alarms.filter(isBlocking).length
  if (blocking > 0) return { level: "blocked", text: `blocked by ${counted(blocking, "problem")}` }
  if (alarms.length > 0) return { level: "warning", text: `running, with ${counted(alarms.length, "warning")}` }
  if (lacksDatabase(cluster)) return { level: "warning", text: "waiting for the database" }
  const down = roles.filter(({ state }) => state !== "running")
  const failed = down.filter(({ lastFailure }) => lastFailure !== null).map(({ name }) => name)
  if (failed.length > 0) return { level: "warning", text: `restarting ${failed.join(", ")}` }
  if (down.length > 0 || !knowsChain) return { level: "starting", text: "starting" }
  if (lacksSpare(cluster)) return { level: "warning", text: "running, without a spare control host" }
  return { level: "well", text: "all is well" }
}

/** A host that has stopped, and what its operator should do. */
export interface GoneHost {
  readonly name: string
  readonly since: number
  /** Whether the cluster misses the host, because the next failure would stop it. */
  readonly isMissed: boolean
  readonly cure: string
}

const restartCure = "The node stops if its last control host fails. Start this host again, or another one with " +
  "`lignum node --role control`: see docs/prover/troubleshooting.md#a-host-is-down."

const replacedCure = "Start it again, unless you have retired it. It leaves this list after a day."

/** They stand below the verdict, which does not name them. */
export const goneHostsOf = (cluster: Pick<Node, "hosts">): ReadonlyArray<GoneHost> => {
  const isMissed = lacksSpare(cluster)
  const cure = isMissed ? restartCure : replacedCure
  return (cluster.hosts ?? []).flatMap(({ goneSince: since, name }) => {
    return since === null ? [] : [{ name, since, isMissed, cure }]
  })
}

/** What a host of a cluster is for, and which roles it runs. */
export const hostText = ({ goneSince, kinds, roles }: ClusterHost): string => {
  const kind = kinds.join(" and ") || "host"
  if (goneSince !== null || !kinds.includes("control")) return kind
  return `${kind}: ${roles.join(", ") || "spare"}`
}

export const lacksText = (lacks: ReadonlyArray<string>): string => `cannot use ${lacks.join(" and ")}`

/** The outage of a host whose work others do is only a warning. */
const isBlockedBy = ({ alarms }: Pick<Node, "alarms">, ...codes: ReadonlyArray<string>): boolean =>
  alarms.some((alarm) => isBlocking(alarm) && codes.includes(alarm.code))

/** Whether the node cannot read the ledger, so that the rollup may have blocks which it does not know. */
export const lacksLedger = (node: Pick<Node, "alarms">): boolean => isBlockedBy(node, "LedgerUnavailable")

/** Whether the node cannot read L1, so that more may be settled than it knows. */
export const lacksL1 = (node: Pick<Node, "alarms">): boolean => isBlockedBy(node, "L1Unavailable", "L1Unreadable")

/** Whether a host cannot use its database, so that it hears nothing of the roles. */
export const lacksDatabase = ({ hosts }: Pick<Node, "hosts">): boolean => hosts?.length === 0

/** Says what a statement is worth while the node cannot read the ledger, L1 or the cluster's database. */
export const asFarAsKnown = (node: Pick<Node, "alarms" | "hosts">, statement: string): string => {
  const lacking = [
    ...lacksLedger(node) ? ["the ledger"] : [],
    ...lacksL1(node) ? ["L1"] : [],
    ...lacksDatabase(node) ? ["its database"] : []
  ]
  return lacking.length === 0 ? statement : `${statement}, as far as the node knows without ${lacking.join(" and ")}`
}

/** The settler's last answer from L1 may be missing, outdated, or older than the checkpoints that wait. */
export const knowsPhase = (node: Pick<Node, "alarms">, settling: Settling, waiting: number): boolean => {
  return settling.isPhaseUnknown !== true && !lacksL1(node) && (settling.phase !== "idle" || waiting === 0)
}

export const auditText = ({ agrees, isUnknown, l1Block, reason }: Earnings["audit"]): string => {
  return agrees ? `correct as of L1 block ${l1Block}` : `${isUnknown ? "not possible now" : "failed"}: ${reason}`
}

/** What the profit leaves out. */
export const profitCaveats = ({ hasGap, uncounted }: Pick<Profit, "hasGap" | "uncounted">): ReadonlyArray<string> => [
  ...uncounted === 0 ? [] : [`without the gas of ${counted(uncounted, "transaction")} whose receipt the node lacks`],
  ...hasGap ? ["credits may be missing, because the node has skipped events of L1"] : []
]
