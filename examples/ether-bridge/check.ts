/**
 * Checks what no proof covers: `node check.ts`. L1 has taken the L2's start state without a proof, so that state could
 * have a false bridge, or ether that nothing backs. Run it before you deposit.
 */
import { Effect, Schema } from "effect"
import { checkpointRegistryAbi, stateUpdateAbi } from "lignum/abi"
import { Header } from "lignum/domain"
import { compileContract } from "lignum/rollup"
import { existsSync, readFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { type Address, encodeDeployData, formatEther, type Hex, isAddressEqual, keccak256, toHex } from "viem"
import type { Bridge, Client } from "./bridge.ts"
import { clientOf, inData, l1Abi, l2Bridge, main, openBridge, readData, reserve } from "./bridge.ts"
import { call } from "./engine.ts"

const compile = (name: string): Promise<Hex> => Effect.runPromise(compileContract(join(import.meta.dirname, name)))

export const l1Creation = async (registry: Address): Promise<Hex> =>
  encodeDeployData({ abi: l1Abi, bytecode: await compile("L1Bridge.sol"), args: [registry, l2Bridge.address] })

/** The code of the L2's bridge. Any chain can run the constructor. */
export const l2Code = async (client: Client, relayer: Address): Promise<Hex> => {
  const data = encodeDeployData({ abi: l2Bridge.abi, bytecode: await compile("L2Bridge.sol"), args: [relayer] })
  return (await client.call({ data })).data!
}

const demand = (holds: boolean, fault: string): void => {
  if (!holds) throw new Error(`do not use this bridge: ${fault}`)
}

/** The validator serves the first header, and L1 confirms it. */
const firstHeader = async ({ file: { ledger, registry }, l1 }: Bridge): Promise<Header> => {
  const header = Schema.decodeUnknownSync(Schema.toCodecJson(Header))(await (await fetch(`${ledger}/genesis`)).json())
  const address = await l1.readContract({ address: registry, abi: checkpointRegistryAbi, functionName: "stateUpdate" })
  const stateUpdate = { address, abi: stateUpdateAbi }
  const [isOpen] = await l1.readContract({ ...stateUpdate, functionName: "boundary", args: [header.hash] })
  demand(isOpen && header.number === 0, "the validator's first batch is not the one that L1 has")
  return header
}

interface AccountPage {
  readonly accounts: Record<string, { readonly balance: string }>
  readonly next?: string
}

const etherIn = async (geth: Client, blockHash: Hex): Promise<bigint> => {
  let sum = 0n
  for (let start: string | undefined = ""; start !== undefined;) {
    const from = toHex(Buffer.from(start, "base64"))
    // Without code and storage, but with the accounts whose address geth does not know.
    const page: AccountPage = await call(geth, "debug_accountRange", blockHash, from, 256, true, true, true)
    for (const { balance } of Object.values(page.accounts)) sum += BigInt(balance)
    start = page.next
  }
  return sum
}

/**
 * Whether a proving-key folder refuses the withdrawals of EIP-4895, which create ether. SP1's folders have `rules.bin`.
 */
const refusesNewEther = (folder: string): boolean => {
  const read = (name: string): string => readFileSync(resolve(inData(), folder, name), "utf8")
  if (existsSync(resolve(inData(), folder, "rules.bin"))) return !/"allowWithdrawals":\s*true/.test(read("rules.bin"))
  return read("manifest.json").includes("--withdrawals=refuse")
}

export const checkStart = async (bridge: Bridge): Promise<void> => {
  const { file, l1 } = bridge
  const { input, value: backing } = await l1.getTransaction({ hash: file.creation })
  const { contractAddress } = await l1.getTransactionReceipt({ hash: file.creation })
  demand(Boolean(contractAddress && isAddressEqual(contractAddress, file.l1Bridge)), "`creation` made another contract")
  demand(input === await l1Creation(file.registry), "L1's bridge was not made from L1Bridge.sol for this rollup")
  console.log("✓ L1's bridge has the code of L1Bridge.sol")

  const geth = clientOf(file.follower)
  const header = await firstHeader(bridge)
  const start = await geth.getBlock({ blockHash: header.transactionsRoot })
  demand(start.stateRoot === header.stateRoot, "the rollup's start has another state than its block")
  const account = await geth.getProof({ address: l2Bridge.address, storageKeys: [], blockNumber: start.number })
  demand(account.codeHash === keccak256(await l2Code(l1, file.relayer)), "the L2's bridge has other code")
  // The root of an empty trie.
  demand(account.storageHash === keccak256("0x80"), "the L2's bridge starts with storage, such as a withdrawal")
  demand(account.balance >= reserve, "the L2's bridge has too little ether to pay all deposits")
  console.log(`✓ in block ${start.number}, the L2's bridge has the code of L2Bridge.sol, and no storage`)

  const others = await etherIn(geth, start.hash) - account.balance
  const amounts = `other accounts start with ${formatEther(others)} ETH, and L1 backs ${formatEther(backing)} ETH`
  demand(others <= backing, amounts)
  console.log(`✓ ${amounts}`)

  const folders: ReadonlyArray<string> = JSON.parse(readData("join.json")).proving.keys
  demand(
    folders.length > 0 && folders.every(refusesNewEther),
    "a proving-key folder lets validators create ether by EIP-4895"
  )
  console.log("✓ the proving-key folder lets no block create ether")
}

if (import.meta.main) await main(async () => checkStart(await openBridge()))
