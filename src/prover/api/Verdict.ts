/**
 * Summarises a node's health in a few words. `lignum status` and the page begin with it.
 */
import { unitFor } from "../../domain/BatchWords.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Profit } from "../../domain/outbox/Profit.ts"
import { counted, frozenCure, isBlocking, type Verdict } from "../../platform/monitor/Health.ts"
import type { ChainSection, ClusterHost, NodeState } from "./NodeState.ts"

type Node = NodeState["node"]
type Chain = typeof ChainSection.Encoded
type Settling = Pick<NonNullable<NodeState["settling"]>, "isPhaseUnknown" | "phase">
type Earnings = NonNullable<NodeState["earnings"]>

/** Whether a cluster has several control hosts, of which fewer than two still run. */
const lacksSpare = ({ hosts = [] }: Pick<Node, "hosts">): boolean => {
  const control = hosts.filter(({ kinds }) => kinds.includes("control"))
  return control.length > 1 && control.filter(({ goneSince }) => goneSince === null).length < 2
}

/** A warning that no alarm may cover yet. */
export interface Doubt {
  readonly text: string
  readonly cure: string
}

/** Returns why the node's figures may be outdated, or why settlement is not on time. */
export const doubtsOf = ({ freshness, settledHeight, tip }: Chain): ReadonlyArray<Doubt> => {
  if (freshness === undefined) return []
  const { isL1Frozen, isSourceDown, l1, ledger, overdueBy } = freshness
  const server = settledHeight === undefined ? "the sequencer" : "the validators"
  return [
    isL1Frozen && { text: "L1 shows no new block", cure: frozenCure },
    l1.isStale && !isL1Frozen && { text: "no recent answer from L1", cure: "Check the L1 provider and its limits." },
    ledger.isStale &&
    { text: `no recent answer from ${server}`, cure: "Check `ledger.url`, or tell the rollup's team." },
    isSourceDown && { text: "the validators cannot read the L2", cure: "Tell the rollup's team, if this lasts." },
    overdueBy !== undefined && {
      text: `${unitFor(settledHeight).one} ${tip.number + 1} is ${spanText(overdueBy)} overdue`,
      cure: "It has waited longer than recent ones did. The settling status says what this node waits for."
    }
  ].filter((doubt) => typeof doubt === "object")
}

/**
 * Returns the block of the last checkpoint that the section lists, or the tip if it lists none. The node is still
 * catching up while its head is lower.
 */
export const newestOnL1 = ({ checkpoints, tip }: Chain): number => checkpoints.at(-1)?.number ?? tip.number

/**
 * Returns a node's overall verdict.
 *
 * @param chain `null` until the node has read L1 and has begun to plan
 */
export const verdictOf = (
  { alarms, roles, ...cluster }: Pick<Node, "alarms" | "hosts" | "roles">,
  chain: Chain | null
): Verdict => {
  const blocking = alarms.filter(isBlocking).length
  if (blocking > 0) return { level: "blocked", text: `blocked by ${counted(blocking, "problem")}` }
  const [doubt] = chain === null ? [] : doubtsOf(chain)
  if (doubt !== undefined) return { level: "warning", text: doubt.text }
  if (alarms.length > 0) return { level: "warning", text: `running, with ${counted(alarms.length, "warning")}` }
  if (lacksDatabase(cluster)) return { level: "warning", text: "waiting for the database" }
  const down = roles.filter(({ state }) => state !== "running")
  const failed = down.filter(({ lastFailure }) => lastFailure !== null).map(({ name }) => name)
  if (failed.length > 0) return { level: "warning", text: `restarting ${failed.join(", ")}` }
  if (down.length > 0 || chain === null) return { level: "starting", text: "starting" }
  if (chain.head.number < newestOnL1(chain)) return { level: "starting", text: "catching up with the ledger" }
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

/** Lists the hosts that have stopped. They are shown below the verdict, which does not list them. */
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

/** Names what a host cannot reach, as in "cannot use A and B". */
export const lacksText = (lacks: ReadonlyArray<string>): string => `cannot use ${lacks.join(" and ")}`

/** Whether one of these alarms is blocking. The outage of a host whose work others do is only a warning. */
const isBlockedBy = ({ alarms }: Pick<Node, "alarms">, ...codes: ReadonlyArray<string>): boolean =>
  alarms.some((alarm) => isBlocking(alarm) && codes.includes(alarm.code))

/** Whether the node cannot read the ledger, so that the rollup may have blocks which it does not know. */
export const lacksLedger = (node: Pick<Node, "alarms">): boolean => isBlockedBy(node, "LedgerUnavailable")

/** Whether the node cannot read L1, so that more may be settled than it knows. */
export const lacksL1 = (node: Pick<Node, "alarms">): boolean => isBlockedBy(node, "L1Unavailable", "L1Unreadable")

/** Whether a host cannot use its database, so that it has no status of the roles. */
export const lacksDatabase = ({ hosts }: Pick<Node, "hosts">): boolean => hosts?.length === 0

/** Qualifies a statement while the node cannot read the ledger, L1 or the cluster's database. */
export const asFarAsKnown = (node: Pick<Node, "alarms" | "hosts">, statement: string): string => {
  const lacking = [
    ...lacksLedger(node) ? ["the ledger"] : [],
    ...lacksL1(node) ? ["L1"] : [],
    ...lacksDatabase(node) ? ["its database"] : []
  ]
  return lacking.length === 0 ? statement : `${statement}, as far as the node knows without ${lacking.join(" and ")}`
}

/**
 * Whether the phase is known. The settler's last read of L1 may be missing, stale, or older than the checkpoints that
 * wait.
 */
export const knowsPhase = (node: Pick<Node, "alarms">, settling: Settling, waiting: number): boolean => {
  return settling.isPhaseUnknown !== true && !lacksL1(node) && (settling.phase !== "idle" || waiting === 0)
}

/** Describes the reward audit's result: correct as of an L1 block, or impossible or failed, with the reason. */
export const auditText = ({ agrees, isUnknown, l1Block, reason }: Earnings["audit"]): string => {
  return agrees ? `correct as of L1 block ${l1Block}` : `${isUnknown ? "not possible now" : "failed"}: ${reason}`
}

/** Lists what the profit leaves out. */
export const profitCaveats = ({ hasGap, uncounted }: Pick<Profit, "hasGap" | "uncounted">): ReadonlyArray<string> => [
  ...uncounted === 0 ? [] : [`without the gas of ${counted(uncounted, "transaction")} whose receipt the node lacks`],
  ...hasGap ? ["credits may be missing, because the node has skipped events of L1"] : [],
  "earlier gas, as for the registration, is only in `lignum statement`"
]

/** Says that the node's head is not the ledger's newest block. Undefined if the node knows of no later one. */
export const catchUpText = (chain: Chain): string | undefined => {
  const newest = Math.max(newestOnL1(chain), chain.freshness?.newestBatch ?? 0)
  const { one } = unitFor(chain.settledHeight)
  return newest > chain.head.number
    ? `the node has read up to ${one} ${chain.head.number} of at least ${newest}`
    : undefined
}

export const noBondText =
  "none, because the prover is not registered. `lignum balance` shows a bond that waits to be withdrawn"
