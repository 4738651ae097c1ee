/**
 * What the bridge's programs share: the contracts, the folder `data`, and clients for both chains.
 */
import { Schema } from "effect"
import { Address, Bytes32 } from "lignum/domain"
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { BaseError, createWalletClient, type Hex, http, parseAbi, publicActions } from "viem"
import { privateKeyToAccount } from "viem/accounts"

export const l1Abi = parseAbi([
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }",
  "struct Withdrawal { uint256 id; address to; bytes32 inbox; }",
  "constructor(address registry, address l2Bridge) payable",
  "function deposit(address to) payable",
  "function depositsFrom(uint256 first, uint256 most) view returns ((address to, uint96 amount)[])",
  "function wasInbox(bytes32 inbox) view returns (bool)",
  "function isPaid(uint256 id) view returns (bool)",
  "function pay(Withdrawal withdrawal, Header batch, bytes[] accountProof, bytes[] storageProof)"
])

export const l2Bridge = {
  address: "0x00000000000000000000000000000000000b1d9e",
  abi: parseAbi([
    "constructor(address relayer)",
    "function deliver(uint256 first, (address to, uint96 amount)[] deposits)",
    "function deliveredCount() view returns (uint128)",
    "function inbox() view returns (bytes32)",
    "function withdraw(address to) payable",
    "event Withdrawn(uint256 indexed id, address indexed to, uint256 amount, bytes32 inbox)"
  ])
} as const

/** What the genesis gives to the L2's bridge, in wei. */
export const reserve = 2n ** 128n

export const inData = (...path: ReadonlyArray<string>): string => join(import.meta.dirname, "data", ...path)

export const readData = (name: string): string => {
  if (!existsSync(inData(name))) throw new Error(`${inData(name)} does not exist. Run start.ts first`)
  return readFileSync(inData(name), "utf8").trim()
}

/** Replaces a file in one step, so that a crash leaves its old or its new content. */
export const writeData = (name: string, content: string | object): void => {
  const draft = inData(`${name}.draft`)
  const text = typeof content === "string" ? content : JSON.stringify(content, null, 2)
  writeFileSync(draft, text, { mode: 0o600, flush: true })
  renameSync(draft, inData(name))
}

/** Returns a file's text. Only the first start makes it. */
export const madeOnce = async (name: string, make: () => Promise<string | object> | string): Promise<string> => {
  if (!existsSync(inData(name))) writeData(name, await make())
  return readData(name)
}

export const clientOf = (url: string, keyFile = "user.key") => {
  const account = privateKeyToAccount(readData(keyFile) as Hex)
  const transport = http(url, { timeout: 60_000 })
  return createWalletClient({ account, transport, cacheTime: 0, pollingInterval: 500 }).extend(publicActions)
}
export type Client = ReturnType<typeof clientOf>

const BridgeFile = Schema.fromJsonString(Schema.Struct({
  l1: Schema.String,
  /** The sequencer's geth, which takes transactions. */
  l2: Schema.String,
  /** The validator's geth. */
  follower: Schema.String,
  ledger: Schema.String,
  registry: Address,
  relayer: Address,
  l1Bridge: Address,
  /** The transaction that has created `l1Bridge`. */
  creation: Bytes32
}))

/** anvil's and geth's development chains. */
export const localChains = [31_337, 1_337]

/** With Sepolia and Hoodi. */
const testChains = [...localChains, 11_155_111, 560_048]

/** Fails on a chain whose ether has a value. */
export const testChainOf = async (l1: Client): Promise<number> => {
  const chainId = await l1.getChainId()
  if (testChains.includes(chainId)) return chainId
  throw new Error(`L1 has the chain id ${chainId}. This bridge is unaudited, so use anvil, Sepolia or Hoodi`)
}

/** Reads `data/bridge.json`, and connects to both chains with the account of a key file. */
export const openBridge = async (keyFile?: string) => {
  const file = Schema.decodeSync(BridgeFile)(readData("bridge.json"))
  const l1 = clientOf(file.l1, keyFile)
  const chainId = await testChainOf(l1)
  return { file, chainId, l1, l2: clientOf(file.l2, keyFile), l1Bridge: { address: file.l1Bridge, abi: l1Abi } }
}
export type Bridge = Awaited<ReturnType<typeof openBridge>>

export const describe = (error: unknown): string => {
  if (error instanceof BaseError) return [error.shortMessage, error.details].join(" ").replace(/\s+/g, " ").trim()
  return error instanceof Error ? error.message : String(error)
}

/**
 * Repeats a step until it returns true. A step may return a text instead, which is printed if it is news. A step that
 * fails is repeated too, because a chain may be restarting.
 */
export const repeat = async (step: () => Promise<boolean | string>, pause = 500): Promise<void> => {
  for (let said = "";; await sleep(pause)) {
    const result = await step().catch((error) => `trying again: ${describe(error)}`)
    if (result === true) return
    if (result !== false && result !== said) console.log(said = result)
  }
}

/** Waits without a word, because each program needs a moment to start. */
export const until = (holds: () => Promise<unknown>): Promise<void> => repeat(() => holds().then(Boolean, () => false))

/** Runs a program, and prints its failure without a stack. */
export const main = (program: () => Promise<unknown>): Promise<unknown> =>
  program().catch((error) => {
    console.error(describe(error))
    process.exitCode = 2
    // Node can hang if it exits while it still compiles, as it does right after its start.
    setTimeout(() => process.exit(), 1_000).unref()
  })
