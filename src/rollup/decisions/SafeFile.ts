/**
 * A governor's decision as a batch file for Safe's Transaction Builder (CP-5).
 *
 * Safe executes the file's `transactions`, and ignores its `proposal`, which lignum describes. So a file is read only
 * if its transactions are exactly those that follow from its proposal.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, FileSystem, Predicate, Schema } from "effect"
import { isDeepStrictEqual } from "node:util"
import { encodeFunctionData, hashTypedData, type Hex, keccak256, parseAbiParameters, stringToHex } from "viem"
import { checkpointRegistryAbi as abi, stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { QuorumCertificate } from "../../domain/Checkpoint.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { readJson } from "../../platform/config/ConfigurationFile.ts"
import { readSmallFile } from "../../platform/config/SmallFile.ts"
import { AnyProposal, callOf, type DecisionRefused, encodeProposal, refuse } from "./Proposal.ts"

const noCertificate = new QuorumCertificate({ signers: 0n, signature: "0x" })

/** The contract that the governor calls. */
export const targetOf = ({ decision, registry }: AnyProposal): Address => {
  return decision.kind === "revert" ? decision.stateUpdate : registry
}

/** Encodes the call with which a governor executes a decision. */
export const governorCallOf = ({ decision, ...proposal }: AnyProposal): Hex => {
  switch (decision.kind) {
    case "name-governor": {
      const args = [decision.next, BigInt(proposal.validUntil)] as const
      return encodeFunctionData({ abi, functionName: "nameGovernor", args })
    }
    case "accept-governor":
      return encodeFunctionData({ abi, functionName: "acceptGovernor" })
    case "revert": {
      const args = [BigInt(decision.tip), decision.generation, BigInt(proposal.validUntil)] as const
      return encodeFunctionData({ abi: stateUpdateAbi, functionName: "announceEarlyRevert", args })
    }
    default:
      return callOf({ ...proposal, decision }, noCertificate)
  }
}

/** Returns the fields of a Transaction Builder's file that Safe executes: the chain id and the governor's one call. */
const executedPart = (proposal: AnyProposal): object => ({
  chainId: `${proposal.chainId}`,
  transactions: [{ to: targetOf(proposal), value: "0", data: governorCallOf(proposal) }]
})

/**
 * Returns the text that the Transaction Builder hashes. An object is the list of its sorted keys, and then their
 * values.
 */
const checksumText = (json: unknown): string => {
  if (Array.isArray(json)) return `[${json.map(checksumText).join()}]`
  if (!Predicate.isObject(json)) return JSON.stringify(json)
  const keys = Object.keys(json).sort()
  return `{${JSON.stringify(keys)}${keys.map((key) => `${checksumText(json[key])},`).join("")}}`
}

/**
 * Builds the Transaction Builder's file for a proposal.
 * Without a checksum, it warns that the file was modified. The checksum leaves out the name.
 *
 * @param createdAt in milliseconds since 1970
 */
export const safeFileOf = (proposal: AnyProposal, safe: Address, createdAt: number): object => {
  const meta = { name: null, description: "Run `lignum review` on this file first.", createdFromSafeAddress: safe }
  const file = { version: "1.0", createdAt, meta, ...executedPart(proposal), proposal: encodeProposal(proposal) }
  const checksum = keccak256(stringToHex(checksumText(file)))
  return { ...file, meta: { ...meta, name: `lignum: ${proposal.decision.kind}`, checksum } }
}

/** Decodes the file as strict JSON, as Safe does. The lenient reader of configurations could see other transactions. */
const decodeFile = Schema.decodeUnknownEffect(Schema.fromJsonString(
  Schema.Struct({ chainId: Schema.Unknown, transactions: Schema.Unknown, proposal: AnyProposal })
))

/**
 * Whether a file is a Transaction Builder's file. Does not look into a pipe, which would then be empty for its reader.
 */
export const isSafeFile = (path: string): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fs) => fs.stat(path)).pipe(
    Effect.filterOrFail(({ type }) => type === "File"),
    Effect.andThen(readJson(path)),
    Effect.match({ onSuccess: Predicate.hasProperty("transactions"), onFailure: () => false })
  )

const changed = "is not as `lignum propose` writes it, so its transactions may do anything. Do not sign it. " +
  "Ask the proposer for the original file, not for an export from Safe"

/**
 * Reads the proposal from a Transaction Builder's file. Fails unless the file's transactions follow from that proposal.
 */
export const readSafeFile = (path: string): Effect.Effect<AnyProposal, DecisionRefused, FileSystem.FileSystem> =>
  readSmallFile(path).pipe(
    Effect.flatMap((bytes) => decodeFile(legacyHookDecode(bytes))),
    Effect.filterOrFail(({ proposal, ...executed }) => isDeepStrictEqual(executed, executedPart(proposal))),
    Effect.mapBoth({
      onSuccess: ({ proposal }) => proposal,
      onFailure: () => refuse(`${path} ${changed}`)
    })
  )

const SafeTx = parseAbiParameters(
  "address to, uint256 value, bytes data, uint8 operation, uint256 safeTxGas, uint256 baseGas, uint256 gasPrice, address gasToken, address refundReceiver, uint256 nonce"
)

/** The hash that the owners of a Safe of version 1.3 or later sign (EIP-712), for a plain call without a refund. */
export const safeTxHashOf = (proposal: AnyProposal, safe: Address, nonce: number): Hex => {
  const call = { to: targetOf(proposal), value: 0n, data: governorCallOf(proposal), operation: 0 }
  const refund = { safeTxGas: 0n, baseGas: 0n, gasPrice: 0n, gasToken: zeroAddress, refundReceiver: zeroAddress }
  return hashTypedData({
    domain: { chainId: proposal.chainId, verifyingContract: safe },
    types: { SafeTx },
    primaryType: "SafeTx",
    message: { ...call, ...refund, nonce: BigInt(nonce) }
  })
}
