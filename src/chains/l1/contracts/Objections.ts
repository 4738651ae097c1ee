/**
 * Compares a named successor with the switch-offs (ST-11), whichever decision came first. It may have the keys of a
 * verifier that is off in the active state update. Or its own verifiers may all be off.
 *
 * L1 deletes a verifier's address when it switches that verifier off. So the keys come from the caller, who has them
 * from `join.json`, or has read them while the verifier was on.
 */
import { Array } from "effect"
import type { Hex, PublicClient } from "viem"
import type { Revival } from "../../../domain/contracts/Revival.ts"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import { groth16BatchVerifierAbi } from "./abi.ts"
import type { Deployment } from "./Deployment.ts"
import { type Block, type Getter, gettersOf, readEach, registryGetters, stateUpdateGetters } from "./Getters.ts"
import { isWindDown } from "./Successors.ts"

/** A verifier of a state update. `keys` is null if it does not tell them. */
export interface VerifierKeys {
  readonly id: number
  readonly keys: Hex | null
}

export interface SystemKeys extends VerifierKeys {
  readonly system: string
}

export const systemsOf = ({ proofSystems }: Pick<Deployment, "proofSystems">): ReadonlyArray<SystemKeys> =>
  Object.entries(proofSystems).map(([system, { id, verifyingKeys }]) => ({ system, id, keys: verifyingKeys }))

export interface Succession {
  readonly registry: Address
  readonly active: Address
  readonly successor: Address
  readonly block: Block
}

/** So many ids are read in one request. Further ones are read only if the last one has a verifier. */
const idsAtOnce = 32

/**
 * A successor's code can be anything. The first call always succeeds, and so tells its reverts from a failed request.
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

export const keysGetter = (verifier: Address): Getter<Hex> =>
  gettersOf(groth16BatchVerifierAbi, verifier)("verifyingKeysHash")

/** The verifiers that are on in a state update, with their keys. */
export const keysOn = async (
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

/** The verifiers that have the keys of one of these systems. One that does not tell its keys may be the same one. */
export const sameKeys = (
  verifiers: ReadonlyArray<VerifierKeys>,
  systems: ReadonlyArray<SystemKeys>
): ReadonlyArray<Revival> =>
  verifiers.flatMap(({ id, keys }) => {
    const same = systems.find((each) => keys === null ? each.id === id : each.keys?.toLowerCase() === keys)
    return same === undefined ? [] : [{ system: same.system, id }]
  })

/** What speaks against installing a successor. */
export interface Objections {
  readonly revivals: ReadonlyArray<Revival>
  /** Whether it has no verifier that is on, although it is no wind-down. */
  readonly isDisabled: boolean
}

export const noObjections: Objections = { revivals: [], isDisabled: false }

/** @param systems those that the active state update was deployed with */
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
  const verifiers = await keysOn(client, at, at.successor)
  return {
    revivals: sameKeys(verifiers, systems.filter((_, i) => present[i] === zeroAddress)),
    isDisabled: verifiers.length === 0 && !await isWindDown(client, at.successor)
  }
}
