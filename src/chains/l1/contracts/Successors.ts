/**
 * Reads the sequence of a rollup's `StateUpdate` contracts, each the successor of the one before (ST-10).
 *
 * A rollup's files always contain the address of the first contract, because events and hints begin there. After an
 * upgrade, the verifiers and parameters in the files are those of a later one.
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

/** Whether a contract is a wind-down: a successor that ends the rollup and accepts no updates. */
export const isWindDown = (client: PublicClient, contract: Address): Promise<boolean> =>
  hasView(client, contract, "woundDownTo")

/** A successor contract that the validators have scheduled for installation. */
export interface NamedSuccessor {
  readonly contract: Address
  /** When it can be installed, in Unix seconds. */
  readonly dueAt: bigint
  /** Whether the time to install it is over. The registry keeps an expired successor until another one is scheduled. */
  readonly isExpired: boolean
}

/** Reads the scheduled successor contract. Returns undefined if there is none. */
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

/** A rollup's past, active and scheduled `StateUpdate` contracts. */
export interface ContractLineage {
  /** The contracts that are or were active, newest first, without those that wind the rollup down. */
  readonly served: readonly [Address, ...Array<Address>]
  /** The successor that the validators have scheduled, unless it winds the rollup down. */
  readonly named: Address | undefined
  readonly isWoundDown: boolean
}

/** Reads the rollup's past, active and scheduled `StateUpdate` contracts, and whether the rollup is wound down. */
export const readLineage = async (client: PublicClient, deployment: Deployment): Promise<ContractLineage> => {
  const active = await activeStateUpdate(client, deployment)
  const named = (await readOne(client, "latest", registryGetters(deployment).successor))?.contract
  const later: Array<Address> = []
  for (const each of [active, ...await predecessorsOf(client, deployment, active)]) {
    if (each !== deployment.stateUpdate && !await isWindDown(client, each)) later.push(each)
  }
  const served = Array.append(later, deployment.stateUpdate)
  const isUpgrade = named !== undefined && !await isWindDown(client, named)
  return { served, named: isUpgrade ? named : undefined, isWoundDown: served[0] !== active }
}

/**
 * Reads the address of a proof system's verifier. It is zero if there is none, or the validators have switched it off.
 */
export const readVerifierAddress = (client: PublicClient, address: Address, system: number): Promise<Address> =>
  readOne(client, "latest", stateUpdateGetters(address).verifierOf(system))

/**
 * Reads the L2 block up to which a successor skips all proofs (ST-11). Returns undefined if it skips none, or if it is
 * older than the third revision and does not expose that block.
 */
export const readResumeBlock = async (client: PublicClient, address: Address): Promise<number | undefined> => {
  if (!await hasView(client, address, "resumeAt")) return undefined
  // A successor's code can be anything. If the call reverts, the caller must still see the successor.
  const contracts = [{ address, abi: stateUpdateAbi, functionName: "resumeAt" }] as const
  const [{ result }] = await client.multicall({ contracts, deployless: true, allowFailure: true, batchSize: 0 })
  return result === undefined || BigInt(result[0]) === 0n ? undefined : Number(result[1])
}

/** Reads all verifiers that are switched on. The contract does not expose their number, so every id is tried. */
export const verifiersById = async (client: PublicClient, address: Address): Promise<ReadonlyMap<number, Address>> => {
  const found = await readEach(client, "latest", Array.makeBy(256, stateUpdateGetters(address).verifierOf))
  return new Map([...found.entries()].filter(([, verifier]) => verifier !== zeroAddress))
}

/** Reads the addresses of all verifiers that are switched on in a `StateUpdate` contract. */
export const verifiersIn = async (client: PublicClient, address: Address): Promise<ReadonlyArray<Address>> => {
  return [...(await verifiersById(client, address)).values()]
}

/**
 * Finds the `StateUpdate` contract that a deployment record describes: the newest one, or the scheduled successor if
 * only that has the record's verifiers.
 */
export const findDescribedContract = async (client: PublicClient, deployment: Deployment): Promise<Address> => {
  const { named, served: [newest] } = await readLineage(client, deployment)
  const hasVerifiers = async (address: Address): Promise<boolean> => {
    const systems = Object.values(deployment.proofSystems)
    const found = await Promise.all(systems.map(({ id }) => readVerifierAddress(client, address, id)))
    return systems.every(({ verifier }, i) => verifier === found[i])
  }
  return named !== undefined && !await hasVerifiers(newest) && await hasVerifiers(named) ? named : newest
}
