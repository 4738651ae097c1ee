/**
 * Four real CometBFT nodes with its key-value store, on loopback and without peer exchange.
 */
import { join } from "node:path"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"
import { type Programs, until } from "./Programs.ts"

export const example = join(packageRoot, "examples/cometbft")
const cometbft = join(buildFolder, "cometbft/cometbft")

export const four = [0, 1, 2, 3] as const

/** A block takes two transactions, so a full mempool makes each block a full batch. */
export const transactionsPerBlock = 2

const settings = {
  CMT_CONSENSUS_TIMEOUT_COMMIT: "500ms",
  CMT_CONSENSUS_TIMEOUT_PROPOSE: "1s",
  CMT_MEMPOOL_RECHECK: "false"
}

export class Comet {
  readonly rpcPorts: ReadonlyArray<number>
  readonly #peerPorts: ReadonlyArray<number>
  readonly #programs: Programs
  readonly #peers: Array<string> = []
  #sent = 0

  constructor(programs: Programs, ports: ReadonlyArray<number>) {
    this.#programs = programs
    this.rpcPorts = ports.slice(0, 4)
    this.#peerPorts = ports.slice(4)
  }

  async create(): Promise<void> {
    const programs = this.#programs
    await programs.run(["go", "build", "-C", example, "-o", cometbft, "tool"])
    await programs.run([cometbft, "testnet", "--v", 4, "--o", ".", "--populate-persistent-peers=false"])
    for (const i of four) {
      const genesis = `node${i}/config/genesis.json`
      programs.write(genesis, programs.read(genesis).replace(`"max_gas": "-1"`, `"max_gas": "${transactionsPerBlock}"`))
      this.#peers.push(
        `${await programs.run([cometbft, "show-node-id", "--home", `node${i}`])}@127.0.0.1:${this.#peerPorts[i]}`
      )
    }
    for (const i of four) this.start(i)
    await until("CometBFT's blocks", () => this.appHashAfter(2))
  }

  start(i: number, isCutOff = false): void {
    const network = isCutOff
      ? "--p2p.laddr tcp://127.0.0.1:0"
      : `--p2p.laddr tcp://127.0.0.1:${this.#peerPorts[i]} --p2p.persistent_peers ${this.#peers.toSpliced(i, 1).join()}`
    const flags = `--home node${i} --proxy_app persistent_kvstore --log_level error --p2p.pex=false ` +
      `${network} --rpc.laddr tcp://127.0.0.1:${this.rpcPorts[i]}`
    this.#programs.start(`comet${i}`, [cometbft, "start", ...flags.split(" ")], settings)
  }

  /** Restarts a node without its old blocks. */
  async prune(i: number): Promise<void> {
    await this.#programs.kill(`comet${i}`)
    await this.#programs.run([
      "go",
      "run",
      "-C",
      example,
      join(import.meta.dirname, "prune.go"),
      this.#programs.at(`node${i}`)
    ])
    this.start(i)
  }

  /** Begins the chain anew at a height. The key-value store has no export, so its state begins empty. */
  async restartFromGenesis(height: number): Promise<void> {
    const programs = this.#programs
    await programs.kill(...four.map((i) => `comet${i}`))
    const changes = {
      chain_id: `from-${height}`,
      initial_height: String(height),
      genesis_time: new Date().toISOString()
    }
    for (const i of four) {
      const genesis = `node${i}/config/genesis.json`
      programs.write(genesis, { ...JSON.parse(programs.read(genesis)), ...changes })
      await programs.run([cometbft, "unsafe-reset-all", "--home", `node${i}`])
    }
    for (const i of four) this.start(i)
    await until("the new chain's blocks", () => this.appHashAfter(height))
  }

  /** Stops the consensus, and returns the last height. */
  async halt(): Promise<number> {
    await this.#programs.kill("comet0", "comet2", "comet3")
    return this.height()
  }

  async height(): Promise<number> {
    return Number(JSON.parse(await this.#ask("status")).result.sync_info.latest_block_height)
  }

  async send(transactions: number): Promise<void> {
    for (let i = 0; i < transactions; i++) await this.#ask(`broadcast_tx_async?tx="key${this.#sent++}=value"`)
  }

  async appHashAfter(height: number): Promise<string> {
    const { result } = JSON.parse(await this.#ask(`header?height=${height + 1}`))
    return `0x${result.header.app_hash.toLowerCase().padStart(64, "0")}`
  }

  /** Node 1 runs as long as the chain does. */
  async #ask(question: string): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.rpcPorts[1]}/${question}`)).text()
  }
}
