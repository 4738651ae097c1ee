/**
 * Simulates a transaction with fees, as it will be sent.
 *
 * geth and reth run a call without fees at a base fee of 0. The vault then skips its refund, so the call needs less gas
 * than the transaction does.
 */
import type { Address, BlockTag, Hex, PublicClient } from "viem"
import { describeRevert } from "../Calls.ts"
import { revertedWithoutReason } from "../L1.ts"
import { rpcErrorReason } from "../Providers.ts"
import { anyOf } from "../providers/ErrorPatterns.ts"

export interface PlannedCall {
  readonly account: Address
  readonly to?: Address | undefined
  readonly data?: Hex | undefined
  readonly value?: bigint | undefined
}

/** A block by its tag or its number, as viem takes it. */
export type At = { readonly blockTag: BlockTag } | { readonly blockNumber: bigint }

export interface CallFees {
  readonly maxFeePerGas?: bigint
}

/** Returns a fee cap that also covers the next blocks. The contracts read only the base fee, so there is no tip. */
export const fetchCallFees = async (client: PublicClient): Promise<CallFees> => {
  const { baseFeePerGas } = await client.getBlock()
  return baseFeePerGas ? { maxFeePerGas: 2n * baseFeePerGas } : {}
}

/**
 * A client limits an estimate to the gas that the balance buys. That can look like any failure but a contract's error.
 */
const mayLackEther = (error: unknown): boolean =>
  rpcErrorReason(error) !== undefined && (describeRevert(error) ?? revertedWithoutReason) === revertedWithoutReason

const aboutFees = anyOf("funds", "balance", "base.?fee", "up.?front")

/** With a given gas limit, a client says so if it refuses the fees. */
const refusesFees = (error: unknown): boolean => aboutFees.test(rpcErrorReason(error) ?? "")

/** Runs a simulation with fees, and again without them if its failure may be due to the fees. */
const simulateWithFees = async <A>(
  client: PublicClient,
  simulate: (fees: CallFees) => Promise<A>,
  isDueToFees: (error: unknown) => boolean
): Promise<A> => {
  const fees = await fetchCallFees(client)
  try {
    return await simulate(fees)
  } catch (error) {
    if (fees.maxFeePerGas === undefined || !isDueToFees(error)) throw error
    return simulate({})
  }
}

/** Estimates a transaction's gas. The estimate is without fees only if the account may be unable to pay them. */
export const estimateWithFees = (client: PublicClient, call: PlannedCall, at: At): Promise<bigint> =>
  simulateWithFees(client, (fees) => client.estimateGas({ ...call, ...at, ...fees }), mayLackEther)

/** Calls with a gas limit, and rejects if the call fails. It is without fees only if the client refuses them. */
export const callWithFees = (client: PublicClient, call: PlannedCall, gas: bigint): Promise<unknown> =>
  simulateWithFees(client, (fees) => client.call({ ...call, gas, ...fees }), refusesFees)
