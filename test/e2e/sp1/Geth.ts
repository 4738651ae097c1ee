/** geth in development mode, as the rollup's chain. */
import { Effect } from "effect"
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs"
import { dirname } from "node:path"
import {
  createWalletClient,
  encodeFunctionData,
  getContractAddress,
  http,
  keccak256,
  parseAbi,
  parseEther,
  publicActions,
  slice,
  toHex
} from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { localhost } from "viem/chains"
import { until } from "../../support/until.ts"

/** The public key of the account that `geth --dev` funds. */
const account = privateKeyToAccount("0xb71c71a67e1177ad4e901695e1b4b9ee17ae16c6668d313eac2f96dbcda3f291")
const terms = { gas: 1_000_000n, maxFeePerGas: 2_000_000_000n, maxPriorityFeePerGas: 1n }
const raffleAbi = parseAbi(["function enter(address player) payable"])

/** A transfer to a new account, and a call of the example's raffle, which is the first contract. */
export const traffic = (number) => {
  const player = slice(keccak256(toHex(number)), 12)
  const value = parseEther("1")
  const data = encodeFunctionData({ abi: raffleAbi, args: [player] })
  return [{ to: player, value }, { to: getContractAddress({ from: account.address, nonce: 0n }), value, data }]
}

export class Geth {
  constructor(programs, port) {
    this.programs = programs
    this.url = `http://127.0.0.1:${port}`
    this.client = createWalletClient({
      account,
      chain: localhost,
      transport: http(this.url, { timeout: 60_000 }),
      cacheTime: 0
    }).extend(publicActions)
  }

  /** Writes `genesis.json`, and starts geth with it. The chain has the fork Osaka, unless `forks` says otherwise. */
  async start(
    {
      alloc = {},
      baseFee = undefined,
      forks = {},
      gasLimit = 11_500_000,
      gcmode = "archive",
      program = "geth",
      scheme = "hash",
      writeTimeout = 30
    } = {}
  ) {
    const { programs } = this
    const usual = JSON.parse(await programs.run([program, "--dev", "dumpgenesis"]))
    this.genesis = {
      ...usual,
      ...baseFee && { baseFeePerGas: toHex(baseFee) },
      gasLimit: toHex(gasLimit),
      config: { ...usual.config, amsterdamTime: undefined, bogotaTime: undefined, ...forks },
      alloc: { ...usual.alloc, ...alloc, [account.address]: { balance: toHex(parseEther("1000000")) } }
    }
    programs.write("genesis.json", this.genesis)
    const geth = [program, "--datadir", "chain", "--state.scheme", scheme]
    await programs.run([...geth, "init", "genesis.json"])
    const flags =
      `--dev --gcmode ${gcmode} --ipcdisable --history.logs.disable --cache 64 --http --http.api eth,debug,admin,dev,testing,web3 --http.port ${
        new URL(this.url).port
      }`
    programs.write("geth.toml", `[Node.HTTPTimeouts]\nWriteTimeout = ${writeTimeout * 1e9}\n`)
    programs.start("geth", [...geth, "--config", "geth.toml", ...flags.split(" ")])
    await Effect.runPromise(until("geth answers", () => this.client.getChainId()))
  }

  /** Returns the receipts. geth makes a block as soon as it can, so the later transactions go first, and wait. */
  async makeBlock(transactions) {
    const first = await this.client.getTransactionCount(account)
    const hashes = []
    for (const [i, transaction] of [...transactions.entries()].toReversed()) {
      hashes.unshift(await this.client.sendTransaction({ ...terms, ...transaction, nonce: first + i }))
    }
    // viem's own wait asks again only after another block, and so hangs if geth's index lags.
    const receiptOf = (hash) =>
      until("geth has a receipt", () => this.client.getTransactionReceipt({ hash }), { every: "40 millis" })
    return Effect.runPromise(Effect.forEach(hashes, receiptOf))
  }

  /**
   * Makes blocks and saves them, or imports the saved ones. New blocks would have other timestamps, and so need new
   * proofs.
   */
  async makeOnce(file, blocks) {
    if (existsSync(file)) return this.client.request({ method: "admin_importChain", params: [file] })
    for (const transactions of blocks) await this.makeBlock(transactions)
    const draft = `${file}.draft`
    mkdirSync(dirname(file), { recursive: true })
    rmSync(draft, { force: true })
    await this.client.request({ method: "admin_exportChain", params: [draft, 1] })
    renameSync(draft, file)
  }
}
