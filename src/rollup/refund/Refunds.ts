/**
 * Finds the refund of each verifier for a new state update (RW-11): as the team states it, or else as L1 charges it.
 */
import { Effect } from "effect"
import { type DeploymentFailed, expect } from "../../chains/l1/contracts/DeploymentFailed.ts"
import type { SystemLimits } from "../../domain/BuiltInSystems.ts"
import { hasFund, type RefundGas, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { isMeasured } from "../../domain/fees/CallGas.ts"
import { expectedGas, gasOfUpdate, type GasTerms, statedGas, type UpdateGas } from "../../domain/fees/ReceiptGas.ts"
import { withBookingGas, withProofGas } from "../../domain/fees/ReceiptGas.ts"
import { refundFor } from "../../domain/fees/RefundSizing.ts"
import { gasCap } from "../../domain/outbox/TransactionSize.ts"
import { measureGas } from "./GasTrial.ts"
import { statedGasWarning } from "./StatedGas.ts"
import type { TrialOptions } from "./TrialRollup.ts"

export interface RefundOptions extends TrialOptions, Pick<GasTerms, "gas" | "verifierGas"> {
  /** The proof systems, in the order of the verifiers. */
  readonly systems: ReadonlyArray<SystemLimits>
  readonly checkpointInterval: number
}

export interface Refund {
  readonly figures: RefundGas
  readonly origin: "measured on L1" | "as market.gas states" | "assumed" | "as in the first run"
  readonly warning?: string
}

const tableOf = (options: RefundOptions, system: SystemLimits): UpdateGas => {
  return expectedGas(system, { ...rulesOf(options.parameters), verifierGas: options.verifierGas })
}

/** Provers get whatever the figures say, so a faulty provider must not be able to name any. */
const mostDeviation = 5n

const isPlausible = (measured: UpdateGas, known: UpdateGas): boolean =>
  [{ blocks: 1, headers: 1 }, { blocks: 64, headers: 0 }, { blocks: 64, headers: 2_048 }].every((shape) => {
    const gasOf = (gas: UpdateGas): bigint => gasOfUpdate(gas, { ...shape, checkpoints: shape.blocks })
    return gasOf(measured) <= mostDeviation * gasOf(known) && gasOf(known) <= mostDeviation * gasOf(measured)
  })

/** What L1 charges now for updates with a proof system. */
export const gasOnL1 = Effect.fnUntraced(function*(
  options: RefundOptions,
  system: SystemLimits
): Effect.fn.Return<UpdateGas, DeploymentFailed> {
  const inRace = yield* measureGas(options, system, options.checkpointInterval)
  const gas = withBookingGas(withProofGas(inRace, system, options), rulesOf(options.parameters))
  const reason = `its result differs from Ethereum's gas by more than a factor of ${mostDeviation}`
  yield* expect("measuring an update's gas", isPlausible(gas, tableOf(options, system)), reason)
  return gas
})

const checkedAgainstCap = (refund: Refund): Refund => {
  const { updateGas } = refund.figures
  const warning = `an update takes ${updateGas} gas, and Ethereum allows a transaction ${gasCap}. ` +
    "Check `market.verifierGas` and `market.gas`"
  return updateGas > gasCap ? { ...refund, warning } : refund
}

const refundOf = (options: RefundOptions, system: SystemLimits, isFirst: boolean): Effect.Effect<Refund> => {
  const { checkpointInterval, gas: stated, parameters, verifierGas } = options
  const pace = { ...system, checkpointInterval, updateBlocks: rulesOf(parameters).updateBlocks }
  const isKnown = isMeasured(system.id) || verifierGas !== undefined
  if (stated !== undefined && (isFirst || !isKnown)) {
    const figures = refundFor(statedGas(stated, rulesOf(parameters)), pace)
    const warning = statedGasWarning({ ...rulesOf(parameters), gas: stated, verifierGas }, pace)
    return Effect.succeed({ figures, origin: "as market.gas states", ...warning && { warning } })
  }
  const assumed = (like: SystemLimits, warning: string): Refund => {
    return { figures: refundFor(tableOf(options, like), pace), origin: "assumed", warning }
  }
  if (!isKnown) {
    const first = options.systems[0]!
    const warning = `the gas of ${system.id} is not known, so it gets the refund of ${first.id}`
    return Effect.succeed(assumed(first, `${warning}. State \`market.verifierGas\``))
  }
  return Effect.match(gasOnL1(options, system), {
    onSuccess: (gas): Refund => ({ figures: refundFor(gas, pace), origin: "measured on L1" }),
    onFailure: ({ reason }) => {
      const warning = `L1's provider cannot measure the gas of ${system.id} with eth_simulateV1 (${reason}). ` +
        "The refund assumes the prices of Ethereum's Osaka upgrade, which are too low after Amsterdam. " +
        "Put another provider first in `l1.url`, or state `market.gas`"
      return assumed(system, warning)
    }
  })
}

/** The refund of each verifier, for `parameters.market.refunds`. Empty if the rollup has no settlement fund. */
export const measureRefunds = (options: RefundOptions): Effect.Effect<ReadonlyArray<Refund>> => {
  const systems = hasFund(options.parameters) ? options.systems : []
  return Effect.forEach(systems, (system, i) => Effect.map(refundOf(options, system, i === 0), checkedAgainstCap))
}
