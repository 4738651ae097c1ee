/**
 * The part of the `L1` service that reads the `StateUpdate` contract: its turns, its verifiers and its redundancy
 * commitments.
 */
import { Effect, Option } from "effect"
import { type PublicClient, zeroAddress } from "viem"
import { type Address, type BlockHash, type Bytes32, toAddress } from "../../../domain/Hash.ts"
import type { MarketRules } from "../../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import type { Turn } from "../../../domain/settling/Turn.ts"
import { groth16BatchVerifierAbi, stateUpdateAbi as abi } from "../contracts/abi.ts"
import { readMarketRules } from "../contracts/MarketCheck.ts"
import { readParameters } from "../contracts/UpgradableParameters.ts"
import { isRevertOrNoData, readRevision } from "../contracts/Revisions.ts"
import type { L1, L1Unavailable } from "../L1.ts"
import type { Office } from "../upgrades/ActiveContract.ts"
import { type BlockTag, nextTurn } from "../account/PendingBlock.ts"
import { ask, Count } from "./Clients.ts"

/** Reads whether a `StateUpdate` contract has a verifier with these verifying keys under the id `system`. */
export const takesProofs = (
  client: PublicClient,
  address: Address,
  system: number,
  verifyingKeys: Bytes32
): Effect.Effect<boolean, L1Unavailable> =>
  ask("StateUpdate.verifierOf", async () => {
    try {
      const verifier = await client.readContract({ abi, address, functionName: "verifierOf", args: [system] })
      const contract = { address: verifier, abi: groth16BatchVerifierAbi } as const
      return await client.readContract({ ...contract, functionName: "verifyingKeysHash" }) === verifyingKeys
    } catch (error) {
      if (isRevertOrNoData(error)) return false
      throw error
    }
  })

/**
 * Calls `StateUpdate.turn()` at a block tag. Returns whether provers take turns, and the turn's index, holder and end.
 */
const turnAt = (client: PublicClient, address: Address, blockTag: BlockTag): Effect.Effect<Turn, L1Unavailable> =>
  ask("StateUpdate.turn", async () => {
    const [inFallback, index, holder, endsAt] = await client.readContract({
      abi,
      address,
      functionName: "turn",
      blockTag
    })
    return {
      inFallback,
      index: Count.make(Number(index)),
      holder: holder === zeroAddress ? Option.none() : Option.some(toAddress(holder)),
      endsAt: endsAt === 0n ? Option.none() : Option.some(endsAt)
    }
  })

/**
 * Reads the commitment that a redundant proof of the update ending at block `to` must match. Zero if L1 accepts none.
 */
const redundancyClaim = (client: PublicClient, address: Address, to: BlockHash): Effect.Effect<bigint, L1Unavailable> =>
  ask("StateUpdate.boundary", async () => {
    const [, , claim] = await client.readContract({ abi, address, functionName: "boundary", args: [to] })
    return claim
  })

/** Creates a reader of the active contract's market rules. They never change, so they are cached for each contract. */
export const makeDeployedRules = (
  client: PublicClient,
  office: Office,
  vault: Address
): Effect.Effect<MarketRules, L1Unavailable> => {
  const known = new Map<Address, MarketRules>()
  return Effect.gen(function*() {
    const stateUpdate = yield* office.present
    const rules = known.get(stateUpdate) ??
      (yield* ask("RewardVault.market", () => readMarketRules(client, { stateUpdate, vault })))
    known.set(stateUpdate, rules)
    return rules
  })
}

/**
 * Creates a reader of a `StateUpdate` contract's protocol parameters. They never change, so they are cached for each
 * contract.
 */
export const makeDeployedParameters = (
  client: PublicClient,
  office: Office,
  vault: Address
): NonNullable<L1["Service"]["deployedParameters"]> => {
  const known = new Map<Address, ProtocolParameters>()
  return Effect.fnUntraced(function*(configured, predecessors) {
    const stateUpdate = yield* predecessors === undefined ? office.present : office.after(predecessors)
    const parameters = known.get(stateUpdate) ??
      (yield* ask("StateUpdate's parameters", () => readParameters(client, { stateUpdate, vault }, configured)))
    known.set(stateUpdate, parameters)
    return parameters
  })
}

/**
 * Creates a cached reader of a `StateUpdate` contract's revision. A lagging provider may lack a successor that was just
 * scheduled, so the answer for an address is not reused once that contract is active.
 */
export const makeRevision = (client: PublicClient, office: Office): NonNullable<L1["Service"]["revision"]> => {
  const known = new Map<string, number>()
  return Effect.fnUntraced(function*(which) {
    const address = typeof which === "number" ? yield* office.after(which) : which
    const key = `${which} ${address}`
    const revision = known.get(key) ?? (yield* ask("StateUpdate.revision", () => readRevision(client, address)))
    known.set(key, revision)
    return revision
  })
}

/**
 * Builds the members of the `L1` service that read the active `StateUpdate` contract's verifiers, turn and redundancy
 * commitments.
 */
export const makeStateUpdate = (
  client: PublicClient,
  office: Office,
  fillsSlots: boolean
): Pick<L1["Service"], "takesProofs" | "turn" | "redundancyClaim"> => ({
  takesProofs: (system, verifyingKeys, successor) =>
    Effect.flatMap(
      successor === undefined ? office.present : Effect.succeed(successor),
      (address) => takesProofs(client, address, system, verifyingKeys)
    ),
  turn: Effect.flatMap(office.present, (address) => nextTurn((block) => turnAt(client, address, block), fillsSlots)),
  redundancyClaim: (to) => Effect.flatMap(office.present, (address) => redundancyClaim(client, address, to))
})
