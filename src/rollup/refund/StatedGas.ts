/**
 * Checks the gas that a team states in `market.gas`. The fund refunds that figure, and not the gas that is used.
 */
import type { SystemLimits } from "../../domain/BuiltInSystems.ts"
import { isMeasured } from "../../domain/fees/CallGas.ts"
import type { L1Fork } from "../../domain/fees/ForkGas.ts"
import { gasOfUpdate, type GasTerms, knownGas, statedGas } from "../../domain/fees/ReceiptGas.ts"
import { refundFor, type RefundPace } from "../../domain/fees/RefundSizing.ts"

/**
 * The factor by which the stated gas may exceed the known gas without a warning. A repricing on L1 can justify a higher
 * figure, but not by this much.
 */
const maxExcess = 3n

/**
 * Returns a warning if `market.gas` refunds less than an update takes, or far more. If the verifier's gas is unknown,
 * it compares only with that of lignum's contracts.
 */
export const statedGasWarning = (
  market: GasTerms,
  system: SystemLimits & RefundPace,
  fork: L1Fork
): string | undefined => {
  if (market.gas === undefined) return undefined
  const isKnown = isMeasured(system.id) || market.verifierGas !== undefined
  const known = knownGas(system, market, fork)
  const { blockGas, updateGas } = refundFor(statedGas(market.gas, market, fork), system)
  const refunded = BigInt(updateGas + blockGas * system.updateBlocks)
  const needed = gasOfUpdate(known, { blocks: system.updateBlocks, headers: 0, checkpoints: 1 })
  const isShort = refunded < needed
  if (!isShort && (!isKnown || refunded <= maxExcess * needed)) return undefined
  return [
    `\`market.gas\` leads to a refund of ${refunded} gas, and an update takes ${isKnown ? "about" : "over"} ${needed}`,
    isShort ? "Provers will stop settling when gas is expensive" : "The fund will pay for gas that provers never use",
    isKnown
      ? "Remove `market.gas`, so that lignum measures the gas"
      : "State `market.verifierGas` in its place, so that lignum measures the rest"
  ].join(". ")
}
