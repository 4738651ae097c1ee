/**
 * Reads from L1 whether a proposal is open, decided or void. Only L1 records that, so any machine can continue any
 * step.
 */
import { Array, Effect } from "effect"
import { concat } from "viem"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import {
  readAt,
  readOne,
  registryGetters,
  stateUpdateGetters,
  validatorsAt
} from "../../chains/l1/contracts/Getters.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { successorDigest, type ValidatorSet } from "../../domain/QuorumCertificate.ts"
import { progressOfRevert, readUnsettled } from "./EarlyRevert.ts"
import { type AnyDecision, type AnyProposal, isRoleChange, keysOf, latestTime, timeOf } from "./Proposal.ts"

/** The registry as of one L1 block. Times are L1's, in seconds. */
export interface Registry {
  readonly chainId: number
  readonly address: Address
  readonly blockNumber: bigint
  readonly now: number
  readonly validators: ValidatorSet
  /** Each is the zero address if there is none (CP-5). */
  readonly governor: Address
  readonly pendingGovernor: Address
  readonly inOffice: Address
  /** The pending successor, or the zero address if there is none. */
  readonly named: Address
  readonly dueAt: number
  readonly delay: number
  readonly namings: number
}

/** The maximum number of successor decisions that the search for the registry's counter tries. */
const maxNamings = 10_000

/**
 * Reads the checkpoint registry's validators, governor, active `StateUpdate` contract and pending successor at an L1
 * block, by default the newest.
 */
export const readRegistry = (rollup: RollupContracts, at?: bigint): Effect.Effect<Registry, L1StepFailed, L1Client> =>
  readL1("reading the checkpoint registry", async (client) => {
    const { chainId, registry: address } = rollup.deployment
    const blockNumber = at ?? await client.getBlockNumber()
    const { emptyNamingDigest, governor, pendingGovernor, stateUpdate, successionDelay, successor } = registryGetters(
      rollup.deployment
    )
    const [{ timestamp }, validators, { delay, digest, inOffice, next, ...roles }] = await Promise.all([
      client.getBlock({ blockNumber }),
      validatorsAt(client, blockNumber, rollup.deployment),
      readAt(client, blockNumber, {
        inOffice: stateUpdate,
        next: successor,
        delay: successionDelay,
        digest: emptyNamingDigest,
        governor,
        pendingGovernor
      })
    ])
    // The number of namings has no getter, and a provider may have dropped their events. The digest contains it.
    const domain = { chainId: BigInt(chainId), registry: address, epoch: validators.epoch }
    const namings = Array.range(0, maxNamings).find((n) =>
      successorDigest(domain, zeroAddress, BigInt(n), 0n) === digest
    )
    if (namings === undefined)
      throw new Error(`${address} is not on chain ${chainId}, or is of another version of lignum`)
    const named = { named: next?.contract ?? zeroAddress, dueAt: Number(next?.dueAt ?? 0) }
    return {
      chainId,
      address,
      blockNumber,
      now: Number(timestamp),
      validators,
      inOffice,
      delay,
      namings,
      ...named,
      ...roles
    }
  })

/**
 * Builds a proposal for a decision, bound to the registry and its current validator epoch.
 *
 * @param validFor in seconds
 */
export const proposalOf = <Decision extends AnyDecision>(
  { address, chainId, now, validators }: Registry,
  decision: Decision,
  validFor: number
): Omit<AnyProposal, "decision"> & { readonly decision: Decision } => ({
  chainId,
  registry: address,
  epoch: Number(validators.epoch),
  validUntil: Math.min(now + Math.ceil(validFor), latestTime),
  decision
})

/** The state of a proposal on L1. A successor counts as decided once it is pending. */
export type Progress = { readonly is: "open" | "decided" } | { readonly is: "void"; readonly reason: string }

/**
 * Whether L1's state already shows the effect of a proposal's decision. `isInStateUpdate` answers that for a switch-off
 * or a revert.
 */
const isDecided = ({ decision, epoch }: AnyProposal, registry: Registry, isInStateUpdate: boolean): boolean => {
  const { governor, inOffice, named, namings, pendingGovernor, validators } = registry
  switch (decision.kind) {
    case "hand-over":
      return validators.epoch > epoch && concat(validators.publicKeys) === concat(keysOf(decision.validators))
    case "switch-off":
    case "revert":
      return isInStateUpdate
    case "successor":
      return namings > decision.namings && [inOffice, named].includes(decision.contract)
    case "name-governor":
      return [governor, pendingGovernor].includes(decision.next)
    case "accept-governor":
      return governor === decision.next
  }
}

export type Party = "validators" | "governor"

/** Says why a party may not make this decision, or returns undefined if it may. */
const whyNotTheirs = (decision: AnyDecision, { governor = zeroAddress }: Registry, by: Party): string | undefined => {
  if (governor === zeroAddress) {
    const needsOne = by === "governor" || isRoleChange(decision) || decision.kind === "revert"
    return needsOne ? "the rollup was deployed without a governor" : undefined
  }
  if (by === "governor" || decision.kind === "switch-off") return undefined
  return `only the governor ${governor} decides this. Its owners read the proposal with \`lignum review\``
}

/**
 * Whether L1 accepts a decision about this `StateUpdate` contract. A switch-off may also concern the pending successor
 * (ST-11).
 */
const isOpenTo = (
  { kind, stateUpdate }: Extract<AnyDecision, { stateUpdate: Address }>,
  { inOffice, named }: Registry
): boolean => {
  return stateUpdate === inOffice || (kind === "switch-off" && stateUpdate === named && named !== zeroAddress)
}

/**
 * Says why L1 no longer accepts a proposal, or returns undefined if it does.
 * Only a certificate is bound to the epoch and to the number of successor decisions. A governor's call outlasts both.
 */
const whyStale = ({ decision, epoch, validUntil }: AnyProposal, registry: Registry, by: Party): string | undefined => {
  if (decision.kind === "accept-governor") {
    const isNamed = decision.next === registry.pendingGovernor && decision.next !== zeroAddress
    return isNamed ? undefined : `the governor has not named ${decision.next}`
  }
  if (by === "validators" && BigInt(epoch) !== registry.validators.epoch) {
    return "other validators are active than those that it asks"
  }
  if (by === "validators" && decision.kind === "successor" && decision.namings !== registry.namings) {
    return "the validators have made another decision on a successor"
  }
  if ("stateUpdate" in decision && !isOpenTo(decision, registry)) {
    return `the contract StateUpdate ${decision.stateUpdate} is not active`
  }
  return registry.now >= validUntil ? `it expired at ${timeOf(validUntil)}` : undefined
}

/**
 * Decides whether a proposal is open, decided or void.
 *
 * @param isInStateUpdate whether the `StateUpdate` contract shows the switch-off or the revert
 */
export const progressOf = (
  proposal: AnyProposal,
  registry: Registry,
  isInStateUpdate: boolean,
  by: Party = "validators"
): Progress => {
  if (proposal.chainId !== registry.chainId || proposal.registry !== registry.address) {
    const reason =
      `the proposal is for another rollup, with the registry ${proposal.registry} on chain ${proposal.chainId}`
    return { is: "void", reason }
  }
  const reason = whyNotTheirs(proposal.decision, registry, by)
  if (reason !== undefined) return { is: "void", reason }
  if (isDecided(proposal, registry, isInStateUpdate)) return { is: "decided" }
  const stale = whyStale(proposal, registry, by)
  return stale === undefined
    ? { is: "open" }
    : { is: "void", reason: `the proposal is stale: ${stale}. Propose it again` }
}

/** Reads from L1 whether a proposal is open, decided or void. */
export const readProgress = Effect.fnUntraced(function*(
  registry: Registry,
  proposal: AnyProposal,
  by?: Party
): Effect.fn.Return<Progress, L1StepFailed, L1Client> {
  const { decision } = proposal
  const { blockNumber, inOffice } = registry
  if (decision.kind === "revert" && decision.stateUpdate === inOffice) {
    const revert = progressOfRevert(decision, yield* readUnsettled(registry))
    const progress = progressOf(proposal, registry, revert.is === "decided", by)
    return progress.is === "open" ? revert : progress
  }
  const isSwitchedOff = decision.kind === "switch-off" && isOpenTo(decision, registry) &&
    (yield* readL1("reading the verifier", (client) => {
      return readOne(client, blockNumber, stateUpdateGetters(decision.stateUpdate).verifierOf(decision.system))
    })) === zeroAddress
  return progressOf(proposal, registry, isSwitchedOff, by)
})
