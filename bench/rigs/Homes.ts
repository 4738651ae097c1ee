/**
 * Puts a rig's nodes on the test network: two on public servers, and the others at home behind NAT. All reach L1 and
 * the ledger over their lines.
 */
import { Effect, type Scope } from "effect"
import { complete } from "../../src/platform/config/ConfigurationFields.ts"
import { type HostOptions, openInternet, usualQueue } from "../../test/support/internet/Internet.ts"
import { homeLine, serverLine } from "../home/Crowd.ts"
import type { Rig } from "../rig/Rig.ts"
import type { RigNode } from "../rig/RigNode.ts"

type Line = Required<Omit<HostOptions, "loss" | "queue">>

/** The line of each node, in the trace's time. The servers come first, because a node dials the earlier ones. */
export const linesOf = (nodes: number, uplink: number): ReadonlyArray<Line> => {
  return Array.from({ length: nodes }, (_, i) => i < 2 ? serverLine : { ...homeLine, uplink })
}

const faster = ({ delay, downlink, kind, uplink }: Line, factor: number): HostOptions => ({
  kind,
  uplink: uplink * factor,
  downlink: downlink * factor,
  delay: delay / factor,
  queue: usualQueue / factor
})

export const startBehindLines = Effect.fnUntraced(function*(
  rig: Rig,
  lines: ReadonlyArray<Line>,
  factor: number,
  fields: object
): Effect.fn.Return<ReadonlyArray<RigNode>, never, Scope.Scope> {
  const { addHost } = yield* openInternet
  const provider = yield* addHost()
  const offer = (url: string) => {
    const { port } = new URL(url)
    return Effect.as(provider.serve(Number(port)), { url: `http://${provider.address}:${port}` })
  }
  const config = complete(fields, { l1: yield* offer(rig.url), ledger: yield* offer(rig.rollup.ledger!.url) }) as object
  const hosts = yield* Effect.forEach(lines, (line) => addHost(faster(line, factor)))
  return (yield* Effect.forEach(hosts, (host) => rig.startNodes(1, { config, host }))).flat()
})
