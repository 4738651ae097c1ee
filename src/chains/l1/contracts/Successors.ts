/**
 * Reads the line of a rollup's state updates (ST-10).
 *
 * A rollup's files always name the first state update, because events and hints begin there. After an upgrade, the
 * verifiers and parameters in the files are those of a later one.
 */
import { Array } from "effect"
import { parseAbi, type PublicClient } from "viem"
import { type Address, toAddress, zeroAddress } from "../../../domain/Hash.ts"
import { checkpointRegistryAbi, stateUpdateAbi } from "./abi.ts"
import type { Deployment } from "./Deployment.ts"
import { hasView, isFromThirdRevision } from "./MarketCheck.ts"

export const windDownAbi = parseAbi([
  "constructor(address vault, address to, uint8 systems)",
  "function woundDownTo() view returns (address)",
  "function sweep()"
])

/** A faulty provider could name predecessors without end. */
const longestLine = 1_000

export const isWindDown = (client: PublicClient, contract: Address): Promise<boolean> => hasView(client, contract, "woundDownTo")

export interface Line {
  /** The state updates that are or were in office, newest first, without those that wind the rollup down. */
  readonly served: readonly [Address, ...Array<Address>]
  /** The state update that the validators have named, unless it winds the rollup down. */
  readonly named: Address | undefined
  readonly isWoundDown: boolean
}

export const readLine = async (client: PublicClient, deployment: Deployment): Promise<Line> => {
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const inOffice = toAddress(await client.readContract({ ...registry, functionName: "stateUpdate" }))
  const named = toAddress((await client.readContract({ ...registry, functionName: "successor" }))[0])
  const later: Array<Address> = []
  for (let at = inOffice, left = longestLine; at !== deployment.stateUpdate && at !== zeroAddress && left > 0; left--) {
    if (!await isWindDown(client, at)) later.push(at)
    at = toAddress(await client.readContract({ ...registry, functionName: "predecessorOf", args: [at] }))
  }
  const served = Array.append(later, deployment.stateUpdate)
  const isUpgrade = named !== zeroAddress && !await isWindDown(client, named)
  return { served, named: isUpgrade ? named : undefined, isWoundDown: served[0] !== inOffice }
}

/** The zero address if the system has no verifier, or the validators have switched it off. */
export const verifierIn = async (client: PublicClient, address: Address, system: number): Promise<Address> =>
  toAddress(await client.readContract({ address, abi: stateUpdateAbi, functionName: "verifierOf", args: [system] }))

/**
 * The block up to which a successor skips all proofs (ST-11). Undefined if it skips none, or if it is older than the
 * third revision and does not tell.
 */
export const resumeOf = async (client: PublicClient, address: Address): Promise<number | undefined> => {
  if (!await isFromThirdRevision(client, address)) return undefined
  // A successor's code can be anything. If it refuses the call, that must not blind a watcher.
  const contracts = [{ address, abi: stateUpdateAbi, functionName: "resumeAt" }] as const
  const [{ result }] = await client.multicall({ contracts, deployless: true, allowFailure: true, batchSize: 0 })
  return result === undefined || BigInt(result[0]) === 0n ? undefined : Number(result[1])
}

/** All verifiers that are on. A state update does not tell their number, so every id is tried. */
export const verifiersIn = async (client: PublicClient, address: Address): Promise<ReadonlyArray<Address>> => {
  const found: Array<Address> = []
  for (const ids of Array.chunksOf(Array.range(0, 255), 64)) {
    const contracts = ids.map((
      id
    ) => ({ address, abi: stateUpdateAbi, functionName: "verifierOf", args: [id] } as const))
    const verifiers = await client.multicall({ contracts, deployless: true, allowFailure: false, batchSize: 0 })
    found.push(...(verifiers as Array<string>).map(toAddress))
  }
  return found.filter((verifier) => verifier !== zeroAddress)
}

/** The state update that a file describes: the newest one, or the named one if only that has the file's verifiers. */
export const describedBy = async (client: PublicClient, deployment: Deployment): Promise<Address> => {
  const { named, served: [newest] } = await readLine(client, deployment)
  const hasVerifiers = async (address: Address): Promise<boolean> => {
    const systems = Object.values(deployment.proofSystems)
    const found = await Promise.all(systems.map(({ id }) => verifierIn(client, address, id)))
    return systems.every(({ verifier }, i) => verifier === found[i])
  }
  return named !== undefined && !await hasVerifiers(newest) && await hasVerifiers(named) ? named : newest
}
