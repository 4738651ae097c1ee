/**
 * Finds the refund of each verifier for a new `StateUpdate` contract (RW-11): as the team states it, or else as L1
 * charges it.
 */
import { Effect } from "effect"
import { type DeploymentFailed, requireForDeployment } from "../../chains/l1/contracts/DeploymentFailed.ts"
import type { SystemLimits } from "../../domain/BuiltInSystems.ts"
import { hasFund, type RefundGas, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { isMeasured } from "../../domain/fees/CallGas.ts"
import { amsterdamDayOn, forkGas, type L1Fork } from "../../domain/fees/ForkGas.ts"
import { expectedGas, gasOfUpdate, type GasTerms, statedGas, type UpdateGas } from "../../domain/fees/ReceiptGas.ts"
import { withProofGas } from "../../domain/fees/ReceiptGas.ts"
import type { GasSimulation } from "../../domain/fees/RefundCover.ts"
import { refundFor } from "../../domain/fees/RefundSizing.ts"
import { gasCap } from "../../domain/outbox/TransactionSize.ts"
import { measureGas } from "./GasSimulation.ts"
import { statedGasWarning } from "./StatedGas.ts"
import type { SimulationOptions } from "./SimulatedRollup.ts"

export interface RefundOptions extends SimulationOptions, Pick<GasTerms, "gas" | "verifierGas"> {
  /** The proof systems, in the order of the verifiers. */
  readonly systems: ReadonlyArray<SystemLimits>
  readonly checkpointInterval: number
  /** A fork to prepare for. Until L1 has it, the figures come from lignum's table. Default: L1's current fork. */
  readonly fork?: "Amsterdam" | undefined
}

export interface Refund {
  readonly figures: RefundGas
  readonly origin: "measured on L1" | "as market.gas states" | "assumed" | "as in the first attempt"
  /** The fork whose gas costs the figures follow. */
  readonly fork?: L1Fork
  readonly warning?: string
}

/** Returns the gas of an update's parts from lignum's table, for a proof system and an L1 fork. */
const tableOf = (options: RefundOptions, system: SystemLimits, fork: L1Fork): UpdateGas => {
  const rules = rulesOf(options.parameters)
  const gas = expectedGas(system, { ...rules, verifierGas: options.verifierGas }, fork)
  const passes = options.checkpointInterval % rules.updateBlocks !== 0
  return passes ? { ...gas, ancestry: gas.ancestry + forkGas[fork].passedCheckpoint } : gas
}

/**
 * The maximum factor by which a measurement may differ from Ethereum's known gas. Provers get whatever the figures say,
 * so a faulty provider must not be able to set them freely.
 */
const maxDeviation = 5n

/** Whether measured gas is within a factor of `maxDeviation` of the known gas, for three sizes of update. */
const isPlausible = (measured: UpdateGas, known: UpdateGas): boolean =>
  [{ blocks: 1, headers: 1 }, { blocks: 64, headers: 0 }, { blocks: 64, headers: 2_048 }].every((shape) => {
    const gasOf = (gas: UpdateGas): bigint => gasOfUpdate(gas, { ...shape, checkpoints: shape.blocks })
    return gasOf(measured) <= maxDeviation * gasOf(known) && gasOf(known) <= maxDeviation * gasOf(measured)
  })

/**
 * Corrects the measured gas per block for a merging system other than UltraHonk. Its stand-in is UltraHonk's verifier,
 * whose tree takes more gas than that of `WorkVerifier`.
 */
const withOwnTree = (measured: UpdateGas, { id, merges }: SystemLimits, fork: L1Fork): UpdateGas => {
  return merges && id !== "ultrahonk" ? { ...measured, block: measured.block - forkGas[fork].plainTree } : measured
}

/** What L1 charges now for updates with a proof system. */
const gasOnL1 = Effect.fnUntraced(function*(
  options: RefundOptions,
  system: SystemLimits,
  fork: L1Fork
): Effect.fn.Return<UpdateGas, DeploymentFailed> {
  const measured = yield* measureGas(options, system, options.checkpointInterval)
  const known = tableOf(options, system, fork)
  // The simulation measures neither a further merge credit nor a further stretch.
  const { credits, stretches } = known
  const gas = withProofGas({ ...withOwnTree(measured, system, fork), credits, stretches }, system, fork, options)
  const reason = `its result differs from Ethereum's gas by more than a factor of ${maxDeviation}`
  yield* requireForDeployment("measuring an update's gas", isPlausible(gas, known), reason)
  return gas
})

/**
 * Returns a function that measures an update's gas for a deployed rollup under its active rules, or gives undefined if
 * that fails.
 */
export const simulationOf =
  (options: SimulationOptions): GasSimulation => (facts, { system, verifierGas = { update: 0 } }) => {
    const { fork, rules, checkpointInterval = rules.updateBlocks } = facts
    const parameters = new ProtocolParameters({ ...options.parameters, market: rules })
    const measuring = gasOnL1(
      { ...options, checkpointInterval, parameters, systems: [system], verifierGas },
      system,
      fork
    )
    return Effect.orElseSucceed(measuring, () => undefined)
  }

/**
 * Sets the warning of a refund whose update takes more gas than Ethereum allows a transaction. It replaces any earlier
 * warning.
 */
const checkedAgainstCap = (refund: Refund): Refund => {
  const { updateGas } = refund.figures
  const warning = `an update takes ${updateGas} gas, and Ethereum allows a transaction ${gasCap}. ` +
    "Check `market.verifierGas` and `market.gas`"
  return updateGas > gasCap ? { ...refund, warning } : refund
}

/**
 * Adds a warning if the refund does not cover the fork Amsterdam, and that has a date on this chain. Only an upgrade
 * changes a refund, and its timelock may outlast the fork.
 */
const checkedAgainstFork = (refund: Refund, { chainId, fork }: RefundOptions, present: L1Fork): Refund => {
  const day = amsterdamDayOn(chainId)
  if ((fork ?? present) === "Amsterdam" || day === undefined) return refund
  const warning =
    `the refund does not cover the gas costs of the fork Amsterdam, whose date on this chain is ${day}. ` +
    `Write "fork": "Amsterdam" into the section \`market\`: see docs/start/upgrading.md`
  return { ...refund, warning: refund.warning === undefined ? warning : `${refund.warning}. Also, ${warning}` }
}

/**
 * Returns one proof system's refund: from `market.gas` if that applies to the system, or else measured on L1. Uses
 * lignum's table if the system's gas is unknown, L1 lacks the fork, or the measurement fails.
 */
const refundOf = (
  options: RefundOptions,
  system: SystemLimits,
  isFirst: boolean,
  present: L1Fork
): Effect.Effect<Refund> => {
  const { checkpointInterval, fork = present, gas: stated, parameters, verifierGas } = options
  const pace = { ...system, checkpointInterval, updateBlocks: rulesOf(parameters).updateBlocks }
  const isKnown = isMeasured(system.id) || verifierGas !== undefined
  if (stated !== undefined && (isFirst || !isKnown)) {
    const figures = refundFor(statedGas(stated, rulesOf(parameters), fork), pace)
    const warning = statedGasWarning({ ...rulesOf(parameters), gas: stated, verifierGas }, pace, fork)
    return Effect.succeed({ figures, origin: "as market.gas states", ...warning && { warning } })
  }
  const assumed = (like: SystemLimits, warning?: string): Refund => {
    return {
      figures: refundFor(tableOf(options, like, fork), pace),
      origin: "assumed",
      fork,
      ...warning && { warning }
    }
  }
  if (!isKnown) {
    const first = options.systems[0]!
    const warning = `the gas of ${system.id} is not known, so it gets the refund of ${first.id}`
    return Effect.succeed(assumed(first, `${warning}. State \`market.verifierGas\``))
  }
  if (fork !== present) return Effect.succeed(assumed(system))
  return Effect.match(gasOnL1(options, system, fork), {
    onSuccess: (gas): Refund => ({ figures: refundFor(gas, pace), origin: "measured on L1", fork }),
    onFailure: ({ reason }) => {
      const warning = `L1's provider cannot measure the gas of ${system.id} with eth_simulateV1 (${reason}). ` +
        `The refund assumes the gas costs of Ethereum's fork ${fork}. ` +
        "Put another provider first in `l1.url`, or state `market.gas`"
      return assumed(system, warning)
    }
  })
}

/** The refund of each verifier, for `parameters.market.refunds`. Empty if the rollup has no settlement fund. */
export const refundsUnder = (options: RefundOptions, present: L1Fork): Effect.Effect<ReadonlyArray<Refund>> => {
  const systems = hasFund(options.parameters) ? options.systems : []
  const checked = (refund: Refund): Refund => checkedAgainstFork(checkedAgainstCap(refund), options, present)
  return Effect.forEach(systems, (system, i) => Effect.map(refundOf(options, system, i === 0, present), checked))
}

/** Says where a refund's figures come from and for which fork, such as "assumed for Amsterdam". */
export const explainOrigin = ({ fork, origin }: Refund): string => fork === undefined ? origin : `${origin} for ${fork}`
