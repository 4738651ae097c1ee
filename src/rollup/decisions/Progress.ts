/**
 * How far a decision has come. Only L1 records that, so any machine can repeat or continue any step.
 */
import { Array, Effect } from "effect"
import { concat, type PublicClient } from "viem"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { checkpointRegistryAbi, stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { decodeValidators } from "../../chains/l1/EventDecoder.ts"
import { type Address, toAddress, zeroAddress } from "../../domain/Hash.ts"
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

export const clientOf = ({ deployment: { chainId }, url }: RollupContracts): PublicClient => readerOf({ chainId, url })

export const readRegistry = (rollup: RollupContracts, at?: bigint): Effect.Effect<Registry, L1StepFailed> =>
  onL1Step("reading the checkpoint registry", async () => {
    const { chainId, registry: address } = rollup.deployment
    const client = clientOf(rollup)
    const blockNumber = at ?? await client.getBlockNumber()
    const contract = { address, abi: checkpointRegistryAbi, blockNumber } as const
    const [{ timestamp }, [epoch], keys, inOffice, [named, dueAt], delay, digest] = await Promise.all([
      client.getBlock({ blockNumber }),
      client.readContract({ ...contract, functionName: "validatorSet" }),
      client.readContract({ ...contract, functionName: "validatorKeys" }),
      client.readContract({ ...contract, functionName: "stateUpdate" }),
      client.readContract({ ...contract, functionName: "successor" }),
      client.readContract({ ...contract, functionName: "successionDelay" }),
      client.readContract({ ...contract, functionName: "successorDigest", args: [zeroAddress, 0n] })
    ])
    // The number of namings has no getter, and a provider may have dropped their events. The digest contains it.
    const domain = { chainId: BigInt(chainId), registry: address, epoch }
    const namings = Array.range(0, mostNamings).find((n) => successorDigest(domain, zeroAddress, BigInt(n), 0n) === digest)
    if (namings === undefined)
      throw new Error(`${address} is not on chain ${chainId}, or is of another version of lignum`)
    const office = { inOffice: toAddress(inOffice), named: toAddress(named), dueAt: Number(dueAt), delay, namings }
    return {
      chainId,
      address,
      blockNumber,
      now: Number(timestamp),
      validators: decodeValidators({ epoch, keys }),
      ...office
    }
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
export type Standing = { readonly is: "open" | "decided" } | { readonly is: "void"; readonly reason: string }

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

export const standingOf = (proposal: Proposal, registry: Registry, isSwitchedOff: boolean): Standing => {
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

export const readStanding = (
  rollup: RollupContracts,
  registry: Registry,
  proposal: Proposal
): Effect.Effect<Standing, L1StepFailed> =>
  onL1Step("reading the verifier", async () => {
    const { decision } = proposal
    const { blockNumber, inOffice: address } = registry
    const call = { address, abi: stateUpdateAbi, functionName: "verifierOf", blockNumber } as const
    const isSwitchedOff = decision.kind === "switch-off" && decision.stateUpdate === address &&
      await clientOf(rollup).readContract({ ...call, args: [decision.system] }) === zeroAddress
    return standingOf(proposal, registry, isSwitchedOff)
  })
