/**
 * Decides the amounts that a team's consent to `lignum up` covers. Pure. Amounts are in wei.
 */
import type { GasMarket } from "../outbox/GasPolicy.ts"
import { chooseBound, type DeploymentBound, proposeBound, type RemainingWork } from "./Deploying.ts"

export interface ConsentLimits {
  /** The balance that this machine's prover may get, for a bond of `maxBond` and its gas. */
  readonly prover: bigint
  /** Absent in a consent of version 0.11.0. */
  readonly maxBond?: bigint
  /** Absent if nothing had to be deployed. */
  readonly deployment?: DeploymentBound
}

export interface PlannedPayments {
  readonly bond: bigint
  /** The ether for the prover's gas on its first day. */
  readonly proverGasCost: bigint
  /** Undefined if the rollup is deployed. */
  readonly work: RemainingWork | undefined
  readonly market: GasMarket
}

export interface ConsentFlags {
  /** Whether `--yes` answers in place of a person. */
  readonly yes: boolean
  readonly maxBond: bigint | undefined
  readonly maxDeployCost: bigint | undefined
}

/** Returns the limits of a first consent, or of one to other values. `--yes` alone keeps each stored limit. */
export const proposeLimits = (
  { bond, market, proverGasCost, work }: PlannedPayments,
  stored: ConsentLimits | undefined,
  flags: ConsentFlags
): ConsentLimits => {
  const isTyped = !flags.yes
  const maxBond = chooseBound({ named: flags.maxBond, stored: stored?.maxBond, proposed: bond, isTyped })
  const storedGasCost = stored?.maxBond === undefined ? undefined : stored.prover - stored.maxBond
  const gasCost = chooseBound({ named: undefined, stored: storedGasCost, proposed: proverGasCost, isTyped })
  const ofProver = { prover: maxBond + gasCost, maxBond }
  if (work === undefined) return ofProver
  const proposed = proposeBound(work, market).maxCost
  const maxCost = chooseBound({ named: flags.maxDeployCost, stored: stored?.deployment?.maxCost, proposed, isTyped })
  return { ...ofProver, deployment: { maxCost, gas: work.gas } }
}
