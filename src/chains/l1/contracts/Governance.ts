/**
 * Reads who makes a rollup's decisions (CP-5), and says it in words.
 */
import { Struct } from "effect"
import { parseAbi, type PublicClient } from "viem"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import { quorumOf } from "../../../domain/QuorumCertificate.ts"
import type { Deployment } from "./Deployment.ts"
import { readAt, registryGetters } from "./Getters.ts"

const safeAbi = parseAbi([
  "function getThreshold() view returns (uint256)",
  "function getOwners() view returns (address[])",
  "function nonce() view returns (uint256)"
])

/**
 * What is at an address: nothing, a key, a Safe or another contract. Any contract can answer like a Safe, so this finds
 * a mistyped address, and no fraud.
 */
export type AccountKind =
  | { readonly is: "unused" | "key" | "contract" }
  | { readonly is: "safe"; readonly threshold: number; readonly owners: number; readonly nonce: number }

/**
 * Reads whether an address is unused, a single key, a Safe or another contract. For a Safe, also reads its threshold,
 * owner count and nonce.
 */
export const readAccountKind = async (client: PublicClient, address: Address): Promise<AccountKind> => {
  const code = await client.getCode({ address })
  // Ether shows no owner: a test payment also arrives at a Safe that exists only on another chain.
  if (code === undefined && await client.getTransactionCount({ address }) === 0) return { is: "unused" }
  // A key can delegate to a contract (EIP-7702), and still acts alone.
  if (code === undefined || code.startsWith("0xef0100")) return { is: "key" }
  const safe = { address, abi: safeAbi } as const
  const contracts = [
    { ...safe, functionName: "getThreshold" },
    { ...safe, functionName: "getOwners" },
    { ...safe, functionName: "nonce" }
  ] as const
  const [threshold, owners, nonce] = await client.multicall({ contracts, deployless: true, batchSize: 0 })
  // viem gives each call the same error if the request has failed, which says nothing about the contract.
  if (threshold.error && threshold.error === owners.error) throw threshold.error
  if (threshold.error || owners.error || nonce.error) return { is: "contract" }
  return { is: "safe", threshold: Number(threshold.result), owners: owners.result.length, nonce: Number(nonce.result) }
}

/** Returns a phrase for a kind of account, such as "a single key" or "a Safe that needs 2 of 3 owners". */
export const describeAccountKind = (kind: AccountKind): string => {
  if (kind.is === "safe") return `a Safe that needs ${kind.threshold} of ${kind.owners} owners`
  if (kind.is === "unused") return "an address at which nothing is deployed, and which has never sent a transaction"
  return kind.is === "key" ? "a single key" : "a contract that is no Safe"
}

/**
 * Returns the warning for an address without code or transactions. A new cold wallet looks the same, so a command asks
 * about such an address, and does not refuse it.
 */
export const unusedWarning = (address: Address): string =>
  `on this L1, ${address} is ${
    describeAccountKind({ is: "unused" })
  }. If it is mistyped, or a Safe on another chain, ` +
  "no one can use what it gets. Have its owner send a transaction from it on this L1 first"

/** Returns how many keys of a validator set may be lost before no quorum is left. */
export const spareKeys = (validators: number): number => validators - quorumOf(validators)

/** Returns a sentence that says how many validators must sign, and how many keys may be lost. */
export const spareKeysText = (validators: number): string => {
  const spare = spareKeys(validators)
  const lost = spare === 0 ? "no key" : spare === 1 ? "1 key" : `${spare} keys`
  return `${quorumOf(validators)} of ${validators} validators must sign, so ${lost} may be lost`
}

/** The warning for a rollup without a governor, in which every validator is needed for a quorum. */
export const lostKeyWarning: string = "one lost validator key stops the rollup for ever, and locks its fund and all " +
  "unsettled withdrawals. Use at least four validators"

export interface Governance {
  /** The zero address for none. */
  readonly governor: Address
  readonly pendingGovernor: Address
  readonly validatorCount: number
}

/** Reads the governor, the pending governor and the number of validators from the registry, as of the latest block. */
export const readGovernance = (client: PublicClient, contracts: Pick<Deployment, "registry">): Promise<Governance> =>
  readAt(client, "latest", Struct.pick(registryGetters(contracts), ["governor", "pendingGovernor", "validatorCount"]))

/**
 * Reads the governor and describes it: its address, its kind of account and any pending successor, or the validators'
 * quorum if there is none.
 */
export const describeGovernance = async (client: PublicClient, contracts: Deployment): Promise<string> => {
  const { governor, pendingGovernor, validatorCount } = await readGovernance(client, contracts)
  if (governor === zeroAddress) return `none, so the validators decide. ${spareKeysText(validatorCount)}`
  const offer = pendingGovernor === zeroAddress ? "" : `. It has offered its role to ${pendingGovernor}`
  return `${governor}, ${describeAccountKind(await readAccountKind(client, governor))}${offer}`
}
