/**
 * Finishes a withdrawal: `node withdraw.ts HASH`, with the hash of its transaction on L2. Anyone can run it, at any
 * time and more than once. The account of `data/user.key` pays L1's gas.
 */
import { Effect } from "effect"
import { newestOpenHeader } from "lignum/rollup"
import { type Address, concat, formatEther, type Hex, isHash, keccak256, pad, parseEventLogs, toHex } from "viem"
import { type Bridge, l2Bridge, main, openBridge, repeat } from "./bridge.ts"

interface Withdrawal {
  readonly id: bigint
  readonly to: Address
  readonly inbox: Hex
}

/** Where `L2Bridge` stores the amount. */
const slotOf = ({ id, inbox, to }: Withdrawal): Hex => {
  const key = keccak256(concat([pad(toHex(id)), pad(to), inbox]))
  return keccak256(concat([key, pad("0x00")]))
}

/** The arguments of `pay`. Undefined until L1 can open a batch that has the withdrawal. */
export const proveWithdrawal = async ({ chainId, file, l2 }: Bridge, withdrawal: Withdrawal) => {
  const rollup = { url: file.l1, chainId, registry: file.registry, ledger: file.ledger }
  // L1 checks the batch itself, so the newest one will do.
  const batch = await Effect.runPromise(newestOpenHeader({ ...rollup, blockTag: "latest" }))
  if (batch === undefined) return undefined
  // A batch's `transactionsRoot` is the hash of its last block.
  const { number: blockNumber } = await l2.getBlock({ blockHash: batch.transactionsRoot })
  const proofs = await l2.getProof({ address: l2Bridge.address, storageKeys: [slotOf(withdrawal)], blockNumber })
  const { proof, value } = proofs.storageProof[0]!
  if (value === 0n) return undefined
  return [withdrawal, { ...batch, number: BigInt(batch.number) }, proofs.accountProof, proof] as const
}

/** Does what is next. Returns what the withdrawal waits for, or true if its payment is final. */
const advance = async (bridge: Bridge, withdrawal: Withdrawal, block: bigint): Promise<string | true> => {
  const { l1, l1Bridge } = bridge
  const isPaid = (blockTag: "latest" | "finalized"): Promise<boolean> => {
    return l1.readContract({ ...l1Bridge, functionName: "isPaid", args: [withdrawal.id], blockTag })
  }
  if (await isPaid("latest")) return await isPaid("finalized") || "L1 has paid. Waiting until L1 finalizes the payment"
  const args = await proveWithdrawal(bridge, withdrawal)
  if (args === undefined) return `waiting until provers have settled L2 block ${block} on L1`
  // With the mined nonce, a second attempt does not queue behind the first.
  const nonce = await l1.getTransactionCount(l1.account)
  const hash = await l1.writeContract({ ...l1Bridge, functionName: "pay", args, nonce, chain: null })
  await l1.waitForTransactionReceipt({ hash, timeout: 30_000, checkReplacement: false })
  return `sent the proof of batch ${args[1].number} to L1`
}

export const finishWithdrawals = async (bridge: Bridge, hash: Hex): Promise<void> => {
  const { l1, l1Bridge, l2 } = bridge
  const { blockNumber: minedIn } = await l2.getTransaction({ hash }).catch((error) => {
    if (error.name !== "TransactionNotFoundError") throw error
    throw new Error(`the L2 has no transaction ${hash}. Name the one that has sent ether to the L2's bridge`)
  })
  if (minedIn === null) console.log("waiting until the L2 includes the transaction")
  const { blockNumber, logs } = await l2.waitForTransactionReceipt({ hash })
  const events = parseEventLogs({ abi: l2Bridge.abi, logs: logs.filter(({ address }) => address === l2Bridge.address) })
  if (events.length === 0) throw new Error(`${hash} withdraws nothing. Send ether to ${l2Bridge.address} on L2`)
  for (const { args } of events) {
    if (!await l1.readContract({ ...l1Bridge, functionName: "wasInbox", args: [args.inbox] })) {
      throw new Error("L1 refuses this withdrawal, because the L2 had paid a deposit that L1 does not know")
    }
    await repeat(() => advance(bridge, args, blockNumber), 1_000)
    console.log(`L1 has paid ${formatEther(args.amount)} ETH to ${args.to}, and that is final`)
  }
}

if (import.meta.main) {
  await main(async () => {
    const [hash = "", ...others] = process.argv.slice(2)
    if (!isHash(hash) || others.length > 0) throw new Error("usage: node withdraw.ts HASH_OF_THE_L2_TRANSACTION")
    await finishWithdrawals(await openBridge(), hash)
  })
}
