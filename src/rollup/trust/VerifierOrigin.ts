/**
 * Compares a verifier on L1 with the reader's proving-key folders. The hash of its keys shows nothing by itself,
 * because any contract can report any hash.
 */
import { Effect } from "effect"
import { type Hex, pad, type PublicClient } from "viem"
import { groth16BatchVerifierAbi as abi } from "../../chains/l1/contracts/abi.ts"
import type { ContractBuild } from "../../chains/l1/contracts/ContractBuild.ts"
import { createsMock } from "../../chains/l1/contracts/MockGuard.ts"
import { keysGetter, readOrNull } from "../../chains/l1/contracts/Objections.ts"
import { findUnansweredCause } from "../../chains/l1/Providers.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import type { VerifierCode } from "../creation/VerifierCode.ts"

interface Reader {
  readonly client: PublicClient
  readonly registry: Address
  readonly build: ContractBuild
  readonly built: ReadonlyArray<VerifierCode>
}

export interface VerifierOrigin {
  readonly address: Address
  /** The proving-key folder that it was created from, or else one that has the keys which it reports. */
  readonly folder: Pick<VerifierCode, "developmentOnly" | "forgeable" | "system"> | undefined
  /** Undefined without a folder, or if its creation is needed and was not found. */
  readonly matches: boolean | undefined
  /** Whether it accepts a proof of zeros. A refusal shows nothing. */
  readonly acceptsJunk: boolean
  /** By its creation, or by its proving-key folder if that was not found. */
  readonly isMock: boolean
}

/** Whether a creation code that an earlier version compiled from a folder passes a test. */
const someEarlier = async (folder: VerifierCode, test: (code: Hex) => boolean | Promise<boolean>): Promise<boolean> => {
  for (const compiling of folder.earlierCodes ?? []) {
    // The folder may need something that the earlier contracts lack.
    const code = await Effect.runPromise(Effect.orElseSucceed(compiling, () => undefined))
    if (code !== undefined && await test(code)) return true
  }
  return false
}

/** The proving-key folder whose verifier a transaction with this data creates. */
export const folderOf = async (
  { build, built }: Pick<Reader, "build" | "built">,
  keys: Hex | undefined,
  data: Hex
): Promise<VerifierCode | undefined> => {
  // A verifier of two contracts gets the first one as its last argument, and its keys are the hash of that one's code.
  const inner = toAddress(`0x${data.slice(2).slice(-40).padStart(40, "0")}`)
  const candidates = built.filter(({ verifyingKeys }) => verifyingKeys === keys)
  const present = candidates.find(({ contracts }) => contracts.at(-1)!.data(build, inner) === data)
  if (present !== undefined) return present
  for (const folder of candidates) {
    if (await someEarlier(folder, (code) => code === data)) return folder
  }
  return undefined
}

/**
 * Returns a call's result, or undefined if it reverts. It rejects if the provider does not answer, which shows nothing.
 */
const unlessRefused = <A>(call: Promise<A>): Promise<A | undefined> =>
  call.catch((error: unknown) => findUnansweredCause(error) === undefined ? undefined : Promise.reject(error))

/**
 * Whether the verifier's code on L1 differs in size from what a folder's creation code returns, now and in earlier
 * versions. False if the current creation code reverts. Immutable values may differ, but the size cannot.
 */
const hasOtherSize = async ({ build, client }: Reader, folder: VerifierCode, address: Address): Promise<boolean> => {
  const sizeOf = async (data: Hex) => (await unlessRefused(client.call({ data })))?.data?.length
  const present = await sizeOf(folder.contracts.at(-1)!.data(build, address))
  if (present === undefined) return false
  const size = (await client.getCode({ address }))?.length
  return present !== size && !await someEarlier(folder, async (code) => await sizeOf(code) === size)
}

/**
 * Compares a verifier on L1 with the reader's proving-key folders, and tries it with an invented proof.
 *
 * @param data the data of the transaction that created the verifier, if it was found
 */
export const readVerifierOrigin = async (
  reader: Reader,
  address: Address,
  data: Hex | undefined
): Promise<VerifierOrigin> => {
  const { built, client, registry } = reader
  const leaf = { blockHash: pad("0x02"), prover: address, proverFees: 0n, proverGas: 0n }
  const junk = [address, pad("0x01"), [leaf], [], [], pad("0x00")] as const
  const verdict = await unlessRefused(client.readContract({ address, abi, functionName: "verify", args: junk }))
  const acceptsJunk = verdict === true
  const keys = (await readOrNull(client, { registry, block: "latest" }, [keysGetter(address)]))[0] ?? undefined
  const candidates = built.filter(({ verifyingKeys }) => verifyingKeys === keys)
  const isMock = data === undefined ? candidates[0]?.isMock === true : createsMock(data)
  const origin = { address, acceptsJunk, isMock }
  if (candidates.length === 0) return { ...origin, folder: undefined, matches: undefined }
  if (data !== undefined) {
    const folder = await folderOf(reader, keys, data)
    return { ...origin, folder: folder ?? candidates[0], matches: folder !== undefined }
  }
  const differing = await Promise.all(candidates.map((folder) => hasOtherSize(reader, folder, address)))
  return { ...origin, folder: candidates[0], matches: differing.includes(false) ? undefined : false }
}
