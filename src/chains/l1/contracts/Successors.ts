/**
 * Reads the line of a rollup's state updates (ST-10).
 *
 * A rollup's files always name the first state update, because events and hints begin there. After an upgrade, the
 * verifiers and parameters in the files are those of a later one.
 */
import { Array } from "effect"
import { parseAbi, type PublicClient } from "viem"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import { stateUpdateAbi } from "./abi.ts"
import type { Deployment } from "./Deployment.ts"
import { hasView } from "./Revisions.ts"
import {
  activeStateUpdate,
  predecessorsOf,
  readAt,
  readEach,
  readOne,
  registryGetters,
  stateUpdateGetters
} from "./Getters.ts"

export const windDownAbi = parseAbi([
  "constructor(address vault, address to, uint8 systems)",
  "function woundDownTo() view returns (address)",
  "function sweep()"
])

export const isWindDown = (client: PublicClient, contract: Address): Promise<boolean> =>
  hasView(client, contract, "woundDownTo")

export interface NamedSuccessor {
  readonly contract: Address
  /** In seconds. */
  readonly dueAt: bigint
  /** Whether the time to install it is over. L1 keeps such a successor until the next naming, which may never come. */
  readonly isExpired: boolean
}

export const readSuccessor = async (
  client: PublicClient,
  deployment: Deployment
): Promise<NamedSuccessor | undefined> => {
  const { successionDelay, successor } = registryGetters(deployment)
  const { delay, named } = await readAt(client, "latest", { delay: successionDelay, named: successor })
  if (named === null) return undefined
  const { timestamp } = await client.getBlock()
  return { contract: named.contract, dueAt: named.dueAt, isExpired: timestamp > named.dueAt + BigInt(delay) }
}

export interface Line {
  /** The state updates that are or were in office, newest first, without those that wind the rollup down. */
  readonly served: readonly [Address, ...Array<Address>]
  /** The state update that the validators have named, unless it winds the rollup down. */
  readonly named: Address | undefined
  readonly isWoundDown: boolean
}

export const readLine = async (client: PublicClient, deployment: Deployment): Promise<Line> => {
  const inOffice = await activeStateUpdate(client, deployment)
  const named = (await readOne(client, "latest", registryGetters(deployment).successor))?.contract
  const later: Array<Address> = []
  for (const each of [inOffice, ...await predecessorsOf(client, deployment, inOffice)]) {
    if (each !== deployment.stateUpdate && !await isWindDown(client, each)) later.push(each)
  }
  const served = Array.append(later, deployment.stateUpdate)
  const isUpgrade = named !== undefined && !await isWindDown(client, named)
  return { served, named: isUpgrade ? named : undefined, isWoundDown: served[0] !== inOffice }
}

/** The zero address if the system has no verifier, or the validators have switched it off. */
export const verifierIn = (client: PublicClient, address: Address, system: number): Promise<Address> =>
  readOne(client, "latest", stateUpdateGetters(address).verifierOf(system))

/**
 * The block up to which a successor skips all proofs (ST-11). Undefined if it skips none, or if it is older than the
 * third revision and does not tell.
 */
export const resumeOf = async (client: PublicClient, address: Address): Promise<number | undefined> => {
  if (!await hasView(client, address, "resumeAt")) return undefined
  // A successor's code can be anything. If it refuses the call, that must not blind a watcher.
  const contracts = [{ address, abi: stateUpdateAbi, functionName: "resumeAt" }] as const
  const [{ result }] = await client.multicall({ contracts, deployless: true, allowFailure: true, batchSize: 0 })
  return result === undefined || BigInt(result[0]) === 0n ? undefined : Number(result[1])
}

/** All verifiers that are on. A state update does not tell their number, so every id is tried. */
export const verifiersById = async (client: PublicClient, address: Address): Promise<ReadonlyMap<number, Address>> => {
  const found = await readEach(client, "latest", Array.makeBy(256, stateUpdateGetters(address).verifierOf))
  return new Map([...found.entries()].filter(([, verifier]) => verifier !== zeroAddress))
}

export const verifiersIn = async (client: PublicClient, address: Address): Promise<ReadonlyArray<Address>> => {
  return [...(await verifiersById(client, address)).values()]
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
