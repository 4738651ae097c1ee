/**
 * Completes a configured rollup with the market rules that do not follow from its file.
 *
 * Refunds are measured, and the vault keeps the values that followed from the first proof system. So a new
 * `StateUpdate` contract takes these rules from a measurement, and every later command takes them from L1.
 */
import { Effect, Struct } from "effect"
import { presentFork } from "../../chains/l1/gas/PresentFork.ts"
import { hasShortLead } from "../../domain/contracts/Lead.ts"
import { type MarketRules, refundFigures, type RefundGas, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { forkGas, L1Fork } from "../../domain/fees/ForkGas.ts"
import { type GasTerms, hasBookings, statedGas } from "../../domain/fees/ReceiptGas.ts"
import { blockGasIn, refundFor } from "../../domain/fees/RefundSizing.ts"
import type { ConfiguredRollup } from "./ConfiguredRollup.ts"
import type { Deployable } from "./Deployable.ts"
import { withChangedRules } from "../config/MarketTerms.ts"
import { type Refund, refundsUnder } from "../refund/Refunds.ts"

/** Returns the rollup with some market rules replaced, in its file, its contracts and its deployment options. */
export const withRules = (rollup: Deployable, change: Partial<MarketRules>): Deployable => {
  const file = withChangedRules(rollup.file, change)
  const { parameters } = file
  const contracts = { ...rollup.contracts, parameters }
  const options = { ...rollup.options, parameters }
  return { ...rollup, file, contracts, options }
}

/** Returns the rollup with these gas refunds in its market rules. */
export const withRefunds = (rollup: Deployable, refunds: ReadonlyArray<Refund>): Deployable => {
  return withRules(rollup, { refunds: refunds.map(({ figures }) => figures) })
}

/** Measures or estimates the gas refund of each proof system under L1's current fork. */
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

/** Whether L1's lead time counts instead of the file's. An upgrade brings or ends a short lead without an edit. */
const followsDeployedLead = ({ file, isLeadStated }: ConfiguredRollup, deployed: MarketRules): boolean =>
  file.market?.ledRuns === true && !isLeadStated && [deployed, rulesOf(file.parameters)].some(hasShortLead)

/** Returns the deployed market rules that override what the file resolves to. */
export const keptRules = (rollup: ConfiguredRollup, deployed: MarketRules): Partial<MarketRules> => ({
  ...Struct.pick(deployed, ["refundBlockGas", "refundUpdateGas", "refunds"]),
  ...rollup.file.market?.signalIdle === undefined ? Struct.pick(deployed, ["signalIdle"]) : {},
  ...followsDeployedLead(rollup, deployed) ? Struct.pick(deployed, ["leadTime"]) : {},
  // A later proof system may be unable to fill the updates of the first one.
  ...deployed.updateBlocks > rollup.systems[0].maxBlocks
    ? Struct.pick(deployed, ["updateBlocks", "updateInterval"])
    : {}
})

/**
 * Returns each refund to which the stated gas can have led. L1 does not record the fork and the revision whose booking
 * was added, and versions up to 0.11.0 added the booking to the fixed part.
 */
const possibleRefunds = (
  { file: { checkpointInterval }, systems: [system] }: ConfiguredRollup,
  stated: NonNullable<GasTerms["gas"]>,
  deployed: MarketRules
): ReadonlyArray<RefundGas> => {
  const pace = { ...system, checkpointInterval, updateBlocks: deployed.updateBlocks }
  const byFork = L1Fork.literals.toReversed().flatMap((fork) => {
    const gas = statedGas(stated, deployed, fork)
    const { booking } = forkGas[fork].earlier
    return hasBookings(deployed) ? [gas, { ...gas, update: BigInt(stated.update) + booking, booking }] : [gas]
  })
  return [...byFork, ...byFork.map((gas) => ({ ...gas, booking: 0n }))].map((gas) => refundFor(gas, pace))
}

/**
 * Returns the first verifier's refund, if the file states its gas. Of the possible refunds, it is the closest to L1's.
 */
export const statedRefund = (rollup: ConfiguredRollup, deployed: MarketRules): Pick<MarketRules, "refunds"> => {
  const gas = rollup.file.market?.gas
  if (gas === undefined) return {}
  const { blockGas, updateGas } = refundFigures(deployed)
  const possible = possibleRefunds(rollup, gas, deployed)
  const alike = possible.filter((refund) => refund.updateGas === updateGas)
  return { refunds: [alike.find((refund) => refund.blockGas === blockGas) ?? alike[0] ?? possible[0]!] }
}

/** Says how the gas that a file states differs from the refund in the rules that L1 shows. */
export const changedGas = (rollup: ConfiguredRollup, deployed: MarketRules): string | undefined => {
  const gas = rollup.file.market?.gas
  const stated = statedRefund(rollup, deployed).refunds?.[0]
  if (gas === undefined || stated === undefined) return undefined
  const { blockGas, updateGas } = refundFigures(deployed)
  const was = (figure: number): string => hasBookings(deployed) ? `${figure}, with any gas for bookings,` : `${figure}`
  if (stated.updateGas !== updateGas)
    return `market.gas.update is ${gas.update}, and was ${was(updateGas)} at the deployment`
  if (stated.blockGas === blockGas) return undefined
  return `market.gas.block is ${gas.block}, and was ${was(blockGasIn(deployed))} at the deployment`
}
