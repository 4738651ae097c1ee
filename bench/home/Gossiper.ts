/**
 * Starts and watches a prover that only gossips, on a host of the test network.
 */
import { Effect, type Scope } from "effect"
import type { ChildProcess } from "node:child_process"
import { getPriority, setPriority } from "node:os"
import { join } from "node:path"
import { generatePrivateKey } from "viem/accounts"
import { buildFolder } from "../../src/platform/process/Folders.ts"
import type { Host } from "../../test/support/internet/Internet.ts"
import { cpuSeconds } from "../rig/NodeProcess.ts"
import type { Order, Report, Settings, GossipState } from "./Protocol.ts"

const port = 9_000

/** The multiaddress at which a host's prover listens. */
export const multiaddressOf = ({ address }: Host): string => `/ip4/${address}/tcp/${port}`

export class Gossiper {
  readonly host: Host
  /** When the prover first had each message, by the message's name. */
  readonly has = new Map<string, number>()
  /** The peer of each connection that has ended. */
  readonly lostPeers: Array<string> = []
  standing: GossipState
  readonly #child: ChildProcess

  constructor(host: Host, child: ChildProcess, standing: GossipState) {
    this.host = host
    this.standing = standing
    this.#child = child.on("message", (report: Report) => this.#hear(report))
  }

  get isKilled(): boolean {
    return this.#child.killed
  }

  get cpuSeconds(): number {
    return cpuSeconds(this.#child.pid!)
  }

  publish(order: Order): void {
    this.#child.send(order)
  }

  /** Lets other processes go first when the cores are busy. */
  lowerPriority(): void {
    setPriority(this.#child.pid!, Math.min(getPriority() + 8, 19))
  }

  kill(): void {
    this.#child.kill("SIGKILL")
  }

  #hear(report: Report): void {
    if (report.kind === "standing") {
      this.lostPeers.push(...this.standing.peers.filter((peer) => !report.standing.peers.includes(peer)))
      this.standing = report.standing
    } else this.has.getOrInsert(report.name, report.at)
  }
}

/** Runs a prover until the scope closes, and waits until it listens. By default, no prover is registered. */
export const startGossiper = Effect.fnUntraced(function*(
  host: Host,
  gossip: Settings["gossip"] = {},
  account: Omit<Settings, "gossip"> = { key: generatePrivateKey(), registered: [] },
  program = join(import.meta.dirname, "prover.ts")
): Effect.fn.Return<Gossiper, never, Scope.Scope> {
  const settings: Settings = { ...account, gossip: { listen: [`/ip4/0.0.0.0/tcp/${port}`], ...gossip } }
  const node = ["env", `NODE_COMPILE_CACHE=${join(buildFolder, "node")}`, process.execPath]
  const command = [...node, program, JSON.stringify(settings)]
  const child = yield* host.spawn(command, ["ignore", 2, 2, "ipc"])
  return yield* Effect.callback<Gossiper>((resume) => {
    child.once("exit", () => resume(Effect.die(new Error(`the prover at ${host.address} did not start`))))
    child.once("message", ({ standing }: Extract<Report, { kind: "standing" }>) => {
      resume(Effect.succeed(new Gossiper(host, child, standing)))
    })
  })
})
