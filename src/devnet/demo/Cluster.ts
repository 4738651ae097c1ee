/**
 * What a visitor is shown of an operator with several hosts: which host has which roles, and which are killed. Pure.
 */
import { bold, dim, green, red, wrap, yellow } from "../../platform/monitor/Terminal.ts"
import type { ChildStatus } from "../../platform/process/Supervisor.ts"
import { controlHosts } from "../DevnetConfig.ts"

export type ClusterNews =
  /** The hosts' processes, by the names of the hosts. */
  | { readonly _tag: "Processes"; readonly processes: ReadonlyArray<ChildStatus> }
  /** A host has taken a role's lease, or none has it. */
  | { readonly _tag: "Role"; readonly role: string; readonly host: string | undefined }
  | { readonly _tag: "Power"; readonly host: string; readonly isKilled: boolean }

export interface ClusterPicture {
  readonly processes: ReadonlyArray<ChildStatus>
  /** The host of each role. A killed host keeps its leases until another takes them. */
  readonly holders: ReadonlyMap<string, string | undefined>
  readonly killed: ReadonlySet<string>
}

export const emptyCluster: ClusterPicture = { processes: [], holders: new Map(), killed: new Set() }

export const paintCluster = (cluster: ClusterPicture, news: ClusterNews): ClusterPicture => {
  switch (news._tag) {
    case "Processes":
      return { ...cluster, processes: news.processes }
    case "Role":
      return { ...cluster, holders: new Map(cluster.holders).set(news.role, news.host) }
    case "Power": {
      const others = [...cluster.killed].filter((host) => host !== news.host)
      return { ...cluster, killed: new Set(news.isKilled ? [...others, news.host] : others) }
    }
  }
}

export const settlerHost = ({ holders }: ClusterPicture): string | undefined => holders.get("settler")

/** Whether all control hosts are killed. Then nothing plans or settles, and nothing reports the state. */
export const lacksControl = ({ killed, processes }: ClusterPicture): boolean => {
  return processes.length > 0 && processes.slice(0, controlHosts).every(({ name }) => killed.has(name))
}

/** The sentence that tells the news, if it is worth one. */
export const clusterSentence = (before: ClusterPicture, news: ClusterNews): string | undefined => {
  const former = settlerHost(before)
  if (news._tag === "Power") {
    if (!news.isKilled) return `${news.host} starts again`
    return `${news.host} is killed${news.host === former ? ", and the settler with it" : ""}`
  }
  if (news._tag !== "Role" || news.role !== "settler" || news.host === undefined || news.host === former)
    return undefined
  return former === undefined
    ? `${news.host} runs the settler now`
    : `${news.host} has taken over the settler from ${former}`
}

/** @param proving the names of the hosts that make a proof now */
export const clusterLines = (
  cluster: ClusterPicture,
  proving: ReadonlyArray<string>,
  columns: number
): ReadonlyArray<string> => {
  const { holders, killed, processes } = cluster
  const hasControl = !lacksControl(cluster)
  return processes.flatMap(({ name, restarts, state }, index) => {
    const roles = [...holders].filter(([, host]) => host === name).map(([role]) => role).toSorted()
    if (killed.has(name)) {
      const fate = hasControl
        ? "; another host takes its roles in a few seconds"
        : "; no control host is left to take its roles"
      return [`  ${red("✗")} ${name}  ${red("killed")}${roles.length === 0 ? "" : fate}`]
    }
    const mark = state === "running" ? green("●") : yellow("○")
    const work = proving.includes(name) ? "proving" : dim("idle   ")
    const without = dim(index < controlHosts ? "stands by for the control roles" : "only makes proofs")
    const held = roles.map((role) => role === "settler" ? bold(role) : role).join(", ") || without
    const head = `  ${mark} ${name}  ${work}  `
    const indent = " ".repeat(name.length + 15)
    const lines = wrap(held + (restarts > 0 ? yellow(` ↻${restarts}`) : ""), columns - indent.length, 0)
    return lines.map((line, row) => (row === 0 ? head : indent) + line)
  })
}
