/** The other users of a testnet. They hold the base fee near 1 gwei, and bid for the room in blocks with their tips. */
import { type Address, type Hex, keccak256, parseGwei, toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { sepolia } from "viem/chains"
import type { ExecutionClient } from "./ExecutionClient.ts"

export const blockGasLimit = 200_000_000
export const usualBaseFee: bigint = parseGwei("1")

/** Its code is an invalid instruction, which uses all gas of a call, and no processor time. */
export const gasSink: { readonly address: Address; readonly code: Hex } = {
  address: `0x${"5".repeat(40)}`,
  code: "0xfe"
}

export const bidders = Array.from({ length: 14 }, (_, i) => privateKeyToAccount(keccak256(toHex(`bidder ${i}`))))

/** About the most that one transaction may use (EIP-7825). */
const largest = 16_000_000

/** All bids but one fill a block exactly, so even the smallest transaction needs a higher tip than two of them. */
const rushDemand = blockGasLimit * bidders.length / (bidders.length - 1)

/** The gas of the block that brings the base fee back to its usual value (EIP-1559), within limits. */
const demandAt = (baseFee: bigint): number => {
  const change = Number(usualBaseFee) / Number(baseFee) - 1
  return blockGasLimit / 2 * Math.min(Math.max(1 + 8 * change, 0.3), 1.25)
}

/** From 0.02 to 0.3 gwei, and the same in each run. */
const tipOf = (slot: number, bidder: number): bigint => {
  return parseGwei("0.02") + BigInt(keccak256(toHex(`${slot} ${bidder}`))) % parseGwei("0.28")
}

/**
 * Fills a node's pool for a slot.
 *
 * @param isRush whether the bids exceed a block, so that low tips must wait, and the base fee rises
 */
export const bid = async ({ rpc }: ExecutionClient, slot: number, isRush: boolean): Promise<void> => {
  const baseFee = BigInt((await rpc("eth_feeHistory", "0x1", "latest", [])).baseFeePerGas[1])
  const demand = isRush ? rushDemand : demandAt(baseFee)
  const count = Math.ceil(demand / largest)
  await Promise.all(
    bidders.slice(0, count).map(async (account, i) => {
      const tip = tipOf(slot, i)
      const signed = await account.signTransaction({
        chainId: sepolia.id,
        nonce: Number(await rpc("eth_getTransactionCount", account.address, "latest")),
        to: gasSink.address,
        gas: BigInt(Math.floor(demand / count)),
        maxFeePerGas: 2n * baseFee + tip,
        maxPriorityFeePerGas: tip
      })
      // The pool refuses it if this bidder's last transaction still waits with a similar tip.
      await rpc("eth_sendRawTransaction", signed).catch((error) => {
        if (!/underpriced/.test(error.details)) throw error
      })
    })
  )
}
