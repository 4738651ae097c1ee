/**
 * Real validator processes beside a mock of their node, with the real contracts on anvil. A proxy before each validator
 * notes the witness files that it sends. Linux only.
 */
import { Effect } from "effect"
import { existsSync, readFileSync, rmSync } from "node:fs"
import { createServer, get, type Server } from "node:http"
import { pipeline } from "node:stream"
import { toHex } from "viem"
import { findBinary } from "../../src/devnet/anvil/Anvil.ts"
import { provePossession } from "../../src/domain/QuorumCertificate.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { provideValidatorKey } from "../../src/rollup/ValidatorKeyFile.ts"
import { clientOf } from "../chain/Contracts.ts"
import { accountOf } from "../chain/Network.ts"
import { lignum, Programs, until } from "../chain/Programs.ts"
import { writeStandIn } from "../rig/StandIn.ts"
import { type ChainShape, MockNode } from "./MockNode.ts"
import { withStatedMarket } from "../rig/statedMarket.ts"

export interface Download {
  readonly validator: number
  readonly batch: number
  /** Milliseconds since 1970. */
  readonly began: number
  bytes: number
}

const batchGas = 120_000_000

export class Committee {
  readonly programs = new Programs()
  readonly node: MockNode
  readonly downloads: Array<Download> = []
  /** Of the proxies. */
  readonly urls: Array<string> = []
  l1 = ""
  readonly #ports: Array<number> = []
  readonly #proxies: Array<Server> = []
  readonly #blocksPerBatch: number

  private constructor(shape: ChainShape) {
    this.node = new MockNode(shape)
    this.#blocksPerBatch = batchGas / shape.gas
  }

  /**
   * A run that fails leaves its folder, with the logs.
   *
   * @param fields of `rollup.json`
   */
  static async run<A>(
    size: number,
    shape: ChainShape,
    play: (committee: Committee) => Promise<A>,
    fields: object = {}
  ): Promise<A> {
    const committee = new Committee(shape)
    const result = await committee.#start(size, fields).then(() => play(committee)).finally(() => committee.#stop())
    rmSync(committee.programs.folder, { recursive: true, maxRetries: 5 })
    return result
  }

  /** Makes so many blocks final at once, and waits until all validators have stored their witnesses. */
  async addBlocks(count: number): Promise<void> {
    const length = (this.node.final += count) / this.#blocksPerBatch
    const files = this.urls.flatMap((_, i) => Array.from({ length }, (_, batch) => this.fileOf(i, batch + 1)))
    await until("the witnesses", async () => files.every(existsSync), 900)
  }

  fileOf(validator: number, batch: number): string {
    return this.programs.at(`data${validator}/witnesses/${batch}`)
  }

  startValidator(i: number): void {
    const own = `--key-file ${i}.key --data data${i} --port ${this.#ports[i]}`
    const shared = `--join join.json --source ${this.node.url} --l1 ${this.l1}`
    this.programs.start(`validator${i}`, lignum(`validator run ${own} ${shared}`))
  }

  /** What a program has used so far, in all its threads. */
  usage(program = "validator0"): { readonly cpuMillis: number; readonly peakMiB: number } {
    const read = (name: string): string => readFileSync(`/proc/${this.programs.pidOf(program)}/${name}`, "utf8")
    const [user, system] = read("stat").split(") ")[1]!.split(" ").slice(11)
    const peakMiB = Number(/VmHWM:\s*(\d+)/.exec(read("status"))![1]) / 1_024
    return { cpuMillis: 10 * (Number(user) + Number(system)), peakMiB }
  }

  async #start(size: number, fields: object): Promise<void> {
    const { node, programs } = this
    const [l1Port, ...ports] = await Effect.runPromise(freePorts(1 + 2 * size))
    const l1 = `http://127.0.0.1:${l1Port}`
    this.l1 = l1
    this.#ports.push(...ports)
    programs.start("l1", [Effect.runSync(findBinary("anvil", "LIGNUM_ANVIL")), "--port", l1Port!, "--silent"])
    for (const [i, name] of ["l1.key", "prover.key"].entries()) {
      programs.write(name, toHex(accountOf(i).getHdKey().privateKey!))
    }
    for (let i = 0; i < size; i++) this.#startProxy(i, ports[size + i]!, ports[i]!)
    const entries = Effect.forEach(
      this.urls,
      (url, i) =>
        Effect.map(provideValidatorKey(programs.at(`${i}.key`)), (key) => {
          return { url, publicKey: key.publicKey, possession: provePossession(key) }
        })
    )
    writeStandIn(programs.at("keys"), { seconds: { prove: 2 } })
    programs.write("node.json", {
      join: "join.json",
      data: "prover",
      l1: { url: l1, keyFile: "prover.key" },
      api: { port: 0 }
    })
    programs.write("rollup.json", {
      l1: { url: l1, chainId: 31_337, keyFile: "l1.key" },
      source: { kind: "evm" },
      validators: await Effect.runPromise(Effect.provide(entries, NodeServices.layer)),
      proofSystems: [{ keys: "keys" }],
      price: { floor: "0.001 gwei" },
      blockGas: batchGas,
      blockTime: "1 minute",
      checkpointInterval: 10,
      ...withStatedMarket(fields)
    })
    await Promise.all([node.listen(), until("L1", () => clientOf(l1).getChainId())])
    await programs.run(lignum(`deploy --source ${node.url}`))
    for (let i = 0; i < size; i++) this.startValidator(i)
    for (const url of this.urls) await until("a validator", async () => (await fetch(`${url}/offer`)).ok)
  }

  #startProxy(validator: number, port: number, target: number): void {
    const proxy = createServer(({ headers, url: path = "" }, outgoing) => {
      const download = { validator, batch: Number(path.split("=")[1]), began: Date.now(), bytes: 0 }
      if (path.startsWith("/witness-file")) this.downloads.push(download)
      get({ host: "127.0.0.1", port: target, path, headers, agent: false }, (answer) => {
        if (outgoing.destroyed) return void answer.destroy()
        pipeline(answer, outgoing.writeHead(answer.statusCode!, answer.headers), () => {})
        answer.on("data", ({ length }: Buffer) => download.bytes += length)
      }).on("error", () => outgoing.destroy())
    })
    this.#proxies.push(proxy.listen(port, "127.0.0.1"))
    this.urls.push(`http://127.0.0.1:${port}`)
  }

  async #stop(): Promise<void> {
    await this.programs.kill()
    this.node.close()
    for (const proxy of this.#proxies) proxy.close().closeAllConnections()
  }
}
