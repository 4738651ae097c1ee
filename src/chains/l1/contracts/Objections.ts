/**
 * Checks a scheduled successor contract against the verifiers that validators have switched off (ST-11), whichever
 * decision came first. The successor may have the keys of a verifier that is off in the active `StateUpdate` contract.
 * Or its own verifiers may all be off.
 *
 * The contract deletes a verifier's address when it switches that verifier off. So the keys come from the caller, who
 * has them from `join.json`, or has read them while the verifier was on.
 */
import { Array } from "effect"
import type { Hex, PublicClient } from "viem"
import type { Revival } from "../../../domain/contracts/Revival.ts"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import { groth16BatchVerifierAbi } from "./abi.ts"
import type { Deployment } from "./Deployment.ts"
import { type Block, type Getter, gettersOf, readEach, registryGetters, stateUpdateGetters } from "./Getters.ts"
import { isWindDown } from "./Successors.ts"

/** A verifier of a `StateUpdate` contract, with the hash of its verifying keys. `keys` is null if it exposes none. */
export interface VerifierKeys {
  readonly id: number
  readonly keys: Hex | null
}

export interface SystemKeys extends VerifierKeys {
  readonly system: string
}

/** Lists a deployment's proof systems with their verifier ids and the hashes of their verifying keys. */
export const systemsOf = ({ proofSystems }: Pick<Deployment, "proofSystems">): ReadonlyArray<SystemKeys> =>
  Object.entries(proofSystems).map(([system, { id, verifyingKeys }]) => ({ system, id, keys: verifyingKeys }))

/** The active `StateUpdate` contract, its scheduled successor, and the L1 block at which both are read. */
export interface Succession {
  readonly registry: Address
  readonly active: Address
  readonly successor: Address
  readonly block: Block
}

/** How many verifier ids are read in one request. Further ones are read only if the last one has a verifier. */
const idsAtOnce = 32

/**
 * Calls view functions of an untrusted contract in one request, and returns null for each that reverts.
 *
 * A successor's code can be anything. So the request begins with a call that always succeeds, which distinguishes the
 * contract's reverts from a failed request.
 */
export const readOrNull = async <A>(
  client: PublicClient,
  { block, registry }: Pick<Succession, "block" | "registry">,
  getters: ReadonlyArray<Getter<A>>
): Promise<ReadonlyArray<A | null>> => {
  if (getters.length === 0) return []
  const control: Getter<unknown> = registryGetters({ registry }).stateUpdate
  const values = await readEach(client, block, [control, ...getters.map((getter) => ({ ...getter, ifMissing: null }))])
  return values.slice(1) as Array<A | null>
}

/** Returns the view call that reads a verifier's `verifyingKeysHash`. */
export const keysGetter = (verifier: Address): Getter<Hex> =>
  gettersOf(groth16BatchVerifierAbi, verifier)("verifyingKeysHash")

/** Reads the verifiers that are switched on in a `StateUpdate` contract, with their keys. */
export const readEnabledVerifiers = async (
  client: PublicClient,
  at: Pick<Succession, "block" | "registry">,
  stateUpdate: Address
): Promise<ReadonlyArray<VerifierKeys>> => {
  const found: Array<VerifierKeys> = []
  for (const ids of Array.chunksOf(Array.range(1, 255), idsAtOnce)) {
    const verifiers = await readOrNull(client, at, ids.map(stateUpdateGetters(stateUpdate).verifierOf))
    const on = Array.zip(ids, verifiers).filter(([, verifier]) => verifier !== null && verifier !== zeroAddress)
    const keys = await readOrNull(client, at, on.map(([, verifier]) => keysGetter(verifier!)))
    found.push(...on.map(([id], i) => ({ id, keys: keys[i]! })))
    if (!on.some(([id]) => id === ids.at(-1))) break
  }
  return found
}

/** Finds the verifiers that have the keys of one of `systems`. A verifier that exposes no keys is matched by its id. */
export const sameKeys = (
  verifiers: ReadonlyArray<VerifierKeys>,
  systems: ReadonlyArray<SystemKeys>
): ReadonlyArray<Revival> =>
  verifiers.flatMap(({ id, keys }) => {
    const same = systems.find((each) => keys === null ? each.id === id : each.keys?.toLowerCase() === keys)
    return same === undefined ? [] : [{ system: same.system, id }]
  })

/** The reasons against installing a successor contract. */
export interface Objections {
  /** Its verifiers that have the keys of a verifier that validators have switched off. */
  readonly revivals: ReadonlyArray<Revival>
  /** Whether it has no verifier that is on, although it is no wind-down. */
  readonly isDisabled: boolean
}

export const noObjections: Objections = { revivals: [], isDisabled: false }

/**
 * Reads the reasons against installing a scheduled successor contract.
 *
 * @param systems the proof systems that the active `StateUpdate` contract was deployed with
 */
export const readObjections = async (
  client: PublicClient,
  at: Succession,
  systems: ReadonlyArray<SystemKeys>
): Promise<Objections> => {
  const present = await readEach(
    client,
    at.block,
    systems.map(({ id }) => stateUpdateGetters(at.active).verifierOf(id))
  )
  const verifiers = await readEnabledVerifiers(client, at, at.successor)
  return {
    revivals: sameKeys(verifiers, systems.filter((_, i) => present[i] === zeroAddress)),
    isDisabled: verifiers.length === 0 && !await isWindDown(client, at.successor)
  }
}
