/**
 * Completes a configured rollup with the market rules that do not follow from its file.
 *
 * Refunds are measured, and the vault keeps the values that followed from the first proof system. So a new state update
 * takes these rules from a measurement, and every later command takes them from L1.
 */
import { Effect, Struct } from "effect"
import { presentFork } from "../../chains/l1/gas/PresentFork.ts"
import { type MarketRules, refundFigures } from "../../domain/contracts/MarketRules.ts"
import { L1Fork } from "../../domain/fees/ForkGas.ts"
import { bookingGasIn, hasBookings, statedGas } from "../../domain/fees/ReceiptGas.ts"
import { blockGasIn, refundFor } from "../../domain/fees/RefundSizing.ts"
import type { ConfiguredRollup } from "./ConfiguredRollup.ts"
import type { Deployable } from "./Deployable.ts"
import { withChangedRules } from "../config/MarketTerms.ts"
import { type Refund, refundsUnder } from "../refund/Refunds.ts"

export const withRules = (rollup: Deployable, change: Partial<MarketRules>): Deployable => {
  const file = withChangedRules(rollup.file, change)
  const { parameters } = file
  const contracts = { ...rollup.contracts, parameters }
  const options = { ...rollup.options, parameters }
  return { ...rollup, file, contracts, options }
}

export const withRefunds = (rollup: Deployable, refunds: ReadonlyArray<Refund>): Deployable => {
  return withRules(rollup, { refunds: refunds.map(({ figures }) => figures) })
}

export const refundsOf = ({ file, options, systems }: Deployable): Effect.Effect<ReadonlyArray<Refund>> => {
  const { checkpointInterval, market } = file
  const stated = {
    ...options,
    checkpointInterval,
    systems,
    ...market && Struct.pick(market, ["fork", "gas", "verifierGas"])
  }
  return Effect.flatMap(presentFork(options), ({ fork }) => refundsUnder(stated, fork))
}

/** Those of the deployed rules that count in place of what the file leads to. */
export const keptRules = ({ file, systems }: ConfiguredRollup, deployed: MarketRules): Partial<MarketRules> => ({
  ...Struct.pick(deployed, ["refundBlockGas", "refundUpdateGas", "refunds"]),
  ...file.market?.signalIdle === undefined ? Struct.pick(deployed, ["signalIdle"]) : {},
  // A later proof system may be unable to fill the updates of the first one.
  ...deployed.updateBlocks > systems[0].maxBlocks ? Struct.pick(deployed, ["updateBlocks", "updateInterval"]) : {}
})

/** The fork whose booking leads from the stated gas to the deployed refund. L1 does not record it. */
const forkBehind = (stated: number, deployed: MarketRules): L1Fork | undefined =>
  L1Fork.literals.find((fork) => stated + Number(bookingGasIn(deployed, fork)) === refundFigures(deployed).updateGas)

/** The first verifier's refund, if the file states its gas. */
export const statedRefund = (rollup: ConfiguredRollup, deployed: MarketRules): Pick<MarketRules, "refunds"> => {
  const { file: { checkpointInterval, market }, systems: [system] } = rollup
  if (market?.gas === undefined) return {}
  const pace = { ...system, checkpointInterval, updateBlocks: deployed.updateBlocks }
  return { refunds: [refundFor(statedGas(market.gas, deployed, forkBehind(market.gas.update, deployed)), pace)] }
}

/** Says how the gas that a file states differs from the refund in the rules that L1 shows. */
export const changedGas = (rollup: ConfiguredRollup, deployed: MarketRules): string | undefined => {
  const gas = rollup.file.market?.gas
  if (gas === undefined) return undefined
  const { blockGas, updateGas } = refundFigures(deployed)
  if (forkBehind(gas.update, deployed) === undefined) {
    const was = hasBookings(deployed) ? `${updateGas}, including a booking,` : updateGas
    return `market.gas.update is ${gas.update}, and was ${was} at the deployment`
  }
  if (statedRefund(rollup, deployed).refunds?.[0]?.blockGas === blockGas) return undefined
  return `market.gas.block is ${gas.block}, and was ${blockGasIn(deployed)} at the deployment`
}
