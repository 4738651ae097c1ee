/**
 * The limits of spending that `lignum init` writes, and what it says about them.
 */
import { Duration } from "effect"
import { max } from "effect/BigInt"
import type { JoinFile } from "../chains/JoinFile.ts"
import { confirmsEarnings } from "../chains/l1/EarningsSources.ts"
import { hasFund, rulesOf } from "../domain/contracts/MarketRules.ts"
import { isDevelopmentChain } from "../domain/DevelopmentChain.ts"
import { ether, exactAmount, exactEther, gwei, inUnit } from "../domain/Ether.ts"
import { limitsFor } from "../domain/fees/MarketSizing.ts"
import { lossLimitOf } from "../domain/outbox/GasPolicy.ts"
import { grossBudgetOf } from "../domain/outbox/NetBudget.ts"
import { usualClaim } from "../domain/settling/Claiming.ts"
import { liveLimitOf } from "../prover/checks/LivenessCheck.ts"
import type { NodeConfig } from "../prover/node/NodeConfig.ts"

/** Test ether costs nothing, and devnets are settled every few seconds. */
const testBudget = 100n * 10n ** 18n

/** Keeps three digits. */
const roundedUp = (wei: bigint): bigint => {
  const step = 10n ** BigInt(Math.max(String(wei).length - 3, 0))
  return (wei + step - 1n) / step * step
}

/** The base fee that the limits are for: the operator's choice, or the highest that the rollup's fund refunds. */
export const highestBaseFeeOf = ({ rollup: { parameters } }: JoinFile, chosen: bigint | undefined): bigint | undefined =>
  chosen ?? (hasFund(parameters) ? rulesOf(parameters).refundMaxBaseFee : undefined)

/** The section `settling` of a new configuration. Its limits are written out, so no later `join.json` changes them. */
export const settlingSection = (join: JoinFile, highestBaseFee: bigint | undefined): Record<string, string> | undefined => {
  const { blockTime, settlementGas } = join.rollup
  const least = isDevelopmentChain(join.chainId) ? testBudget : 0n
  if (highestBaseFee === undefined) return least === 0n ? undefined : { dailyBudget: String(least) }
  const limits = limitsFor(highestBaseFee, settlementGas, join.settling, Math.max(Duration.toMillis(blockTime), 1))
  return {
    maxFeePerGas: `${inUnit(roundedUp(limits.maxFeePerGas), "gwei")} gwei`,
    dailyBudget: exactEther(max(least, roundedUp(limits.dailyBudget))),
    grossDailyBudget: exactEther(max(grossBudgetOf({ dailyBudget: least }), roundedUp(limits.grossDailyBudget))),
    claimAtLeast: exactEther(roundedUp(limits.claimAtLeast))
  }
}

/** What the node may spend, as a clause. */
export const explainBudgets = ({ settling }: NodeConfig): string =>
  `the node spends at most ${exactEther(settling.dailyBudget)} a day beyond what it earns, ` +
  `and ${exactEther(grossBudgetOf(settling))} in all`

/** The lines about limits that were derived from a base fee. */
export const explainLimits = (node: NodeConfig, join: JoinFile, highestBaseFee: bigint): ReadonlyArray<string> => {
  const { rollup, settling } = node
  const live = liveLimitOf(node, join)
  const { claimAtLeast = usualClaim, dailyBudget, maxFeePerGas } = settling
  const refunded = rulesOf(rollup.parameters).refundMaxBaseFee
  const maxLoss = lossLimitOf(settling)
  const refund = refunded === 0n ? "refunds no gas" : `refunds gas only up to ${gwei(refunded)}`
  return [
    `The limits are for base fees up to ${gwei(highestBaseFee)}. --highest-base-fee chooses another price.`,
    `  settling.maxFeePerGas      ${inUnit(maxFeePerGas, "gwei")} gwei`,
    `  settling.dailyBudget       ${exactAmount(dailyBudget)}`,
    `  settling.grossDailyBudget  ${exactAmount(grossBudgetOf(settling))}`,
    `  settling.claimAtLeast      ${exactAmount(claimAtLeast)}`,
    `To settle at that price, keep ${ether(dailyBudget + claimAtLeast)} in the account. Claims refill it, unless l1.earnings is set.`,
    ...highestBaseFee <= refunded || maxLoss === undefined
      ? []
      : [`The rollup ${refund}, and the node sends no update that loses more than ${ether(maxLoss)} (settling.maxLoss).`],
    ...live.baseFee >= highestBaseFee
      ? []
      : [`Three provers with these settings keep up only to ${gwei(live.baseFee, 3)}. Raise settling.${live.limitedBy} to go further.`]
  ]
}

/** The warning for a node whose earnings can offset nothing. */
export const explainOneProvider = ({ l1 }: Pick<NodeConfig, "l1">): string | undefined =>
  confirmsEarnings(l1.url)
    ? undefined
    : "One L1 provider confirms no earnings, so the node stops once its gas reaches settling.dailyBudget. Name a second one in l1.url."
