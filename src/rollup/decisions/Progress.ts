/**
 * How far a decision has come. Only L1 records that, so any machine can repeat or continue any step.
 */
import { Array, Effect } from "effect"
import { concat } from "viem"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { readAt, readOne, registryGetters, stateUpdateGetters, validatorsAt } from "../../chains/l1/contracts/Getters.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { successorDigest, type ValidatorSet } from "../../domain/QuorumCertificate.ts"
import { type Decision, keysOf, latestTime, type Proposal, timeOf } from "./Proposal.ts"

/** The registry as of one L1 block. Times are L1's, in seconds. */
export interface Registry {
  readonly chainId: number
  readonly address: Address
  readonly blockNumber: bigint
  readonly now: number
  readonly validators: ValidatorSet
  readonly inOffice: Address
  /** The zero address if no successor is named. */
  readonly named: Address
  readonly dueAt: number
  readonly delay: number
  readonly namings: number
}

const mostNamings = 10_000

export const readRegistry = (rollup: RollupContracts, at?: bigint): Effect.Effect<Registry, L1StepFailed, L1Client> =>
  readL1("reading the checkpoint registry", async (client) => {
    const { chainId, registry: address } = rollup.deployment
    const blockNumber = at ?? await client.getBlockNumber()
    const { emptyNamingDigest, stateUpdate, successionDelay, successor } = registryGetters(rollup.deployment)
    const [{ timestamp }, validators, { delay, digest, inOffice, next }] = await Promise.all([
      client.getBlock({ blockNumber }),
      validatorsAt(client, blockNumber, rollup.deployment),
      readAt(client, blockNumber, { inOffice: stateUpdate, next: successor, delay: successionDelay, digest: emptyNamingDigest })
    ])
    // The number of namings has no getter, and a provider may have dropped their events. The digest contains it.
    const domain = { chainId: BigInt(chainId), registry: address, epoch: validators.epoch }
    const namings = Array.range(0, mostNamings).find((n) => successorDigest(domain, zeroAddress, BigInt(n), 0n) === digest)
    if (namings === undefined)
      throw new Error(`${address} is not on chain ${chainId}, or is of another version of lignum`)
    const named = { named: next?.contract ?? zeroAddress, dueAt: Number(next?.dueAt ?? 0) }
    return { chainId, address, blockNumber, now: Number(timestamp), validators, inOffice, delay, namings, ...named }
  })

/** @param validFor in seconds */
export const proposalOf = (
  { address, chainId, now, validators }: Registry,
  decision: Decision,
  validFor: number
): Proposal => ({
  chainId,
  registry: address,
  epoch: Number(validators.epoch),
  validUntil: Math.min(now + Math.ceil(validFor), latestTime),
  decision
})

/** A successor counts as decided once it is named. */
export type Progress = { readonly is: "open" | "decided" } | { readonly is: "void"; readonly reason: string }

const isDecided = ({ decision, epoch }: Proposal, registry: Registry, isSwitchedOff: boolean): boolean => {
  const { inOffice, named, namings, validators } = registry
  switch (decision.kind) {
    case "hand-over":
      return validators.epoch > epoch && concat(validators.publicKeys) === concat(keysOf(decision.validators))
    case "switch-off":
      return isSwitchedOff
    case "successor":
      return namings > decision.namings && [inOffice, named].includes(decision.contract)
  }
}

const whyStale = ({ decision, epoch, validUntil }: Proposal, registry: Registry): string | undefined => {
  if (BigInt(epoch) !== registry.validators.epoch) return "other validators are active than those that it asks"
  if (decision.kind === "successor" && decision.namings !== registry.namings) {
    return "the validators have made another decision on a successor"
  }
  if (decision.kind === "switch-off" && decision.stateUpdate !== registry.inOffice) {
    return `the state update ${decision.stateUpdate} is not active`
  }
  return registry.now >= validUntil ? `it expired at ${timeOf(validUntil)}` : undefined
}

export const progressOf = (proposal: Proposal, registry: Registry, isSwitchedOff: boolean): Progress => {
  if (proposal.chainId !== registry.chainId || proposal.registry !== registry.address) {
    const reason = `the proposal is for another rollup, with the registry ${proposal.registry} on chain ${proposal.chainId}`
    return { is: "void", reason }
  }
  if (isDecided(proposal, registry, isSwitchedOff)) return { is: "decided" }
  const stale = whyStale(proposal, registry)
  return stale === undefined
    ? { is: "open" }
    : { is: "void", reason: `the proposal is stale: ${stale}. Propose it again` }
}

export const readProgress = (registry: Registry, proposal: Proposal): Effect.Effect<Progress, L1StepFailed, L1Client> =>
  readL1("reading the verifier", async (client) => {
    const { decision } = proposal
    const { blockNumber, inOffice: address } = registry
    const isSwitchedOff = decision.kind === "switch-off" && decision.stateUpdate === address &&
      await readOne(client, blockNumber, stateUpdateGetters(address).verifierOf(decision.system)) === zeroAddress
    return progressOf(proposal, registry, isSwitchedOff)
  })
