/**
 * Four machines, each with a CometBFT node and a lignum validator, and anvil as L1. Every program is
 * a process that gets only files and flags. Proofs are STAND-INS (`rig/StandIn.ts`).
 *
 * Machines 0 and 1 both post, with one account. Machine 2's clock is five minutes ahead. Machine 3 has
 * a proxy before its node, and one before its validator.
 */
import { Effect, Schema } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { toHex } from "viem"
import { type HDAccount, mnemonicToAccount } from "viem/accounts"
import { JoinFile } from "../../src/chains/JoinFile.ts"
import { findBinary } from "../../src/devnet/anvil/Anvil.ts"
import { Batch } from "../../src/domain/source/Batch.ts"
import { writeStandIn } from "../rig/StandIn.ts"
import { Comet, example, four, transactionsPerBlock } from "./Comet.ts"
import { clientOf, Contracts } from "./Contracts.ts"
import { lignum, Programs, until } from "./Programs.ts"
import { Proxy } from "./Proxy.ts"

export const accountOf = (addressIndex: number): HDAccount =>
  mnemonicToAccount(`${"test ".repeat(11)}junk`, { addressIndex })

const servers = [
  "l1",
  "validator0",
  "validator1",
  "validator2",
  "validator3",
  "validator4",
  "post0",
  "post1",
  "watch",
  "node proxy",
  "validator proxy"
]
export const portsNeeded = 8 + servers.length

const fastClock = "--import=data:text/javascript,const%20now=Date.now;Date.now=()=>now()+3e5"

/** The example's rollup with smaller batches, and with a signal that one prover can raise within seconds. */
const rollupFile = (url: string): Record<string, unknown> => {
  const { l1, market, source, ...rest } = JSON.parse(readFileSync(join(example, "rollup.json"), "utf8"))
  return {
    ...rest,
    l1: { ...l1, url },
    source: { ...source, signalDelay: "8 seconds" },
    market: { ...market, signalIdle: "0 seconds" },
    parameters: { signalEpoch: "4 seconds", signalDecay: 0.98, signalCap: "100 %", minUpdates: 1 },
    blockGas: transactionsPerBlock * source.transactionGas,
    blockTime: "1 second"
  }
}

const proverFile = (url: string): object => ({
  join: "join.json",
  data: "prover",
  l1: { url, keyFile: "prover.key" },
  api: { port: 0 },
  settling: { patience: "3 seconds", profitableOnly: false, redundancy: false, revertUnproven: false }
})

export class Network {
  readonly programs = new Programs()
  readonly comet: Comet
  readonly nodeProxy: Proxy
  readonly validatorProxy: Proxy
  contracts!: Contracts
  readonly #ports: ReadonlyArray<number>
  /** The newest batch of validator 1, noted when L1 had each block. */
  readonly #newest: Array<{ readonly block: bigint; readonly batch: number }> = []
  #rollup: Record<string, unknown>

  constructor(ports: ReadonlyArray<number>) {
    this.#ports = ports.slice(8)
    this.comet = new Comet(this.programs, ports.slice(0, 8))
    this.nodeProxy = new Proxy(this.port("node proxy"), this.comet.rpcPorts[3]!, /^/)
    this.validatorProxy = new Proxy(this.port("validator proxy"), this.port("validator3"), /^\/signature/)
    this.#rollup = rollupFile(this.url("l1"))
  }

  port(server: string): number {
    return this.#ports[servers.indexOf(server)]!
  }

  url(server: string): string {
    return `http://127.0.0.1:${this.port(server)}`
  }

  /** A validator's address in join.json, by which alarms name it. */
  hostOf(validator: number): string {
    return `127.0.0.1:${this.port(validator === 3 ? "validator proxy" : `validator${validator}`)}`
  }

  configure(changes: object): void {
    this.programs.write("rollup.json", this.#rollup = { ...this.#rollup, ...changes })
  }

  async createValidator(i: number): Promise<void> {
    const entry = await this.programs.run(
      lignum(`validator create --key-file validator-${i}.key --url http://${this.hostOf(i)}`)
    )
    this.programs.write(`validator-${i}.json`, entry)
  }

  async start(): Promise<void> {
    const { comet, programs } = this
    const l1 = this.url("l1")
    // L1 finalises a block after six more.
    programs.start("l1", [
      Effect.runSync(findBinary("anvil", "LIGNUM_ANVIL")),
      "--port",
      this.port("l1"),
      "--slots-in-an-epoch",
      3,
      "--silent"
    ])
    for (const [i, name] of ["l1.key", "prover.key"].entries())
      programs.write(name, toHex(accountOf(i).getHdKey().privateKey!))
    programs.write("node.json", proverFile(l1))
    writeStandIn(programs.at("keys"))
    this.configure({})
    await Promise.all([
      comet.create(),
      ...four.map((i) => this.createValidator(i)),
      until("L1", () => clientOf(l1).getChainId())
    ])
    await programs.run(lignum(`deploy --config rollup.json --source http://127.0.0.1:${comet.rpcPorts[0]}`))
    await programs.run(lignum("register --config node.json --proving-keys keys"))
    this.contracts = new Contracts(l1, Schema.decodeSync(Schema.fromJsonString(JoinFile))(programs.read("join.json")))
    await this.contracts.client.setIntervalMining({ interval: 1 })
    for (const i of four) this.startValidator(i)
    for (const i of [0, 1]) this.startPost(i)
    await until("the first validator", () => this.ask("validator0", "genesis"))
    // The floor does not pay this cost, so the prover raises the multiplier.
    this.startProver("--proving-keys keys --flagging-proving-cost 16gwei --flagging-flag-after 1s")
  }

  /** Validator 4 is the newcomer on machine 3. */
  startValidator(i: number, ...further: ReadonlyArray<string>): void {
    const source = `http://127.0.0.1:${i < 3 ? this.comet.rpcPorts[i] : this.port("node proxy")}`
    const flags = `--key-file validator-${i}.key --source ${source} --l1 ${this.url("l1")} --port ${
      this.port(`validator${i}`)
    }`
    const command = lignum(`validator run --join join.json --data data${i} ${flags}`)
    this.programs.start(`validator${i}`, [...command, ...further], i === 2 ? { NODE_OPTIONS: fastClock } : {})
  }

  /** Gives a posting machine the team's present files. */
  shareFiles(i: number): void {
    const entries = this.#rollup["validators"] as ReadonlyArray<string>
    for (const name of ["rollup.json", "join.json", "addresses.json", "l1.key", ...entries]) {
      this.programs.write(`post${i}/${name}`, this.programs.read(name))
    }
  }

  /** With a temporary folder of its own, a poster shares no lock with the other one. */
  startPost(i: number): void {
    this.shareFiles(i)
    const command = lignum(`post --config post${i}/rollup.json --port ${this.port(`post${i}`)}`)
    this.programs.start(`post${i}`, command, { TMPDIR: this.programs.at(`post${i}`) })
  }

  startProver(flags = "--proving-keys keys"): void {
    this.programs.start("prover", lignum(`node --config node.json ${flags}`))
  }

  async ask(server: string, question: string): Promise<string> {
    const answer = await fetch(`${this.url(server)}/${question}`, { signal: AbortSignal.timeout(20_000) })
    return answer.ok ? answer.text() : Promise.reject(new Error(await answer.text()))
  }

  /** Waits for an alarm whose message has all these words. */
  alarm(server: string, code: string, ...words: ReadonlyArray<string>): Promise<unknown> {
    return until(
      `${code} of ${server}`,
      async () => (await this.alarms(server, code)).some((text) => words.every((word) => text.includes(word)))
    )
  }

  async alarms(server: string, code: string): Promise<ReadonlyArray<string>> {
    const { alarms }: { alarms: ReadonlyArray<{ code: string; message: string }> } = JSON.parse(
      await this.ask(server, "status")
    )
    return alarms.flatMap((alarm) => alarm.code === code ? [alarm.message] : [])
  }

  async batches(validator: number, from: number): Promise<ReadonlyArray<Batch>> {
    const page = Schema.decodeSync(Schema.fromJsonString(Schema.Array(Batch)))(
      await this.ask(`validator${validator}`, `batches?from=${from}`)
    )
    return page.length < 64 ? page : [...page, ...await this.batches(validator, from + page.length)]
  }

  /** The lines of headers that provers get, up to a number. */
  ledger(validator: number, last: number): Promise<ReadonlyArray<string>> {
    return until(`the ledger of validator ${validator}`, async () => {
      const { body } = await fetch(`${this.url(`validator${validator}`)}/blocks?from=1`, {
        signal: AbortSignal.timeout(60_000)
      })
      let text = ""
      for await (const chunk of body!) {
        const lines = (text += Buffer.from(chunk)).match(/.*"parentHash".*\n/g) ?? []
        if (lines.length >= last) return lines.slice(0, last)
      }
      return undefined
    })
  }

  async noteNewest(): Promise<void> {
    const block = await this.contracts.client.getBlockNumber()
    this.#newest.push({ block, batch: (await this.batches(1, this.#newest.at(-1)?.batch ?? 0)).at(-1)!.header.number })
  }

  offeredBy(block: bigint): number {
    const { batch } = this.#newest.find((each) => each.block >= block) ?? this.#newest.at(-1)!
    return batch - batch % this.contracts.join.rollup.checkpointInterval
  }

  /** Waits until a batch is settled that no validator has yet. Returns how many batches have settled meanwhile. */
  async settleMore(): Promise<number> {
    const before = await this.contracts.tip()
    const newest = (await until("validator 1", async () => (await this.batches(1, before)).at(-1))).header.number
    await until(`batch ${newest + 1} on L1`, async () => await this.contracts.tip() > newest)
    return await this.contracts.tip() - before
  }

  async stop(): Promise<void> {
    await this.programs.kill()
    this.nodeProxy.close()
    this.validatorProxy.close()
  }
}
