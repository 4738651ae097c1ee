/**
 * The spending limits that `lignum init` writes, and their explanation.
 */
import { Struct } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { confirmsEarnings } from "../../chains/l1/providers/EarningsSources.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { ether, exactAmount, exactEther, gwei, inUnit, shortAmount } from "../../domain/Ether.ts"
import { newestFork } from "../../domain/fees/ForkGas.ts"
import type { OperatorLimits } from "../../domain/fees/MarketSizing.ts"
import { updateGasOf } from "../../domain/fees/MeasuredGas.ts"
import { repricedGas } from "../../domain/fees/Repricing.ts"
import { lossLimitOf } from "../../domain/outbox/GasPolicy.ts"
import { grossBudgetOf } from "../../domain/outbox/NetBudget.ts"
import { defaultClaimAtLeast } from "../../domain/settling/Claiming.ts"
import { liveLimitOf } from "../../prover/checks/LivenessCheck.ts"
import type { NodeConfig } from "../../prover/node/NodeConfig.ts"
import { deriveLimits, refundedUpTo, withOwnLimits } from "../../prover/node/NodeLimits.ts"

const oneGwei = 10n ** 9n

/** What the operator has set by flags. */
export type ChosenLimits = Readonly<Record<"highestBaseFee" | "dailyBudget" | "grossDailyBudget", bigint | undefined>>

export interface Limits {
  /** The base fee that the limits are for: the operator's choice, or the highest that the rollup's fund refunds. */
  readonly highestBaseFee: bigint | undefined
  /** The section of the new configuration. Its limits are written out, so no later `join.json` changes them. */
  readonly settling: Readonly<Record<string, string>> | undefined
}

/**
 * Formats limits for the section `settling`: `maxFeePerGas` in gwei, the others in ether. Undefined if there are none.
 */
const sectionOf = (limits: Partial<OperatorLimits>): Limits["settling"] => {
  const fields = Object.entries(limits).map(([name, wei]) => {
    return [name, name === "maxFeePerGas" ? `${inUnit(wei, "gwei")} gwei` : exactEther(wei)] as const
  })
  return fields.length === 0 ? undefined : Object.fromEntries(fields)
}

/** Derives a node's spending limits from the rollup, and overrides them with the operator's flags. */
export const chooseLimits = (join: JoinFile, { dailyBudget, grossDailyBudget, ...chosen }: ChosenLimits): Limits => {
  const highestBaseFee = chosen.highestBaseFee ?? refundedUpTo(join)
  const own = {
    ...dailyBudget !== undefined && { dailyBudget },
    ...grossDailyBudget !== undefined && { grossDailyBudget }
  }
  const derived = deriveLimits(join, highestBaseFee)
  // The node derives a development chain's large budgets itself. In the file, they would also hold on any later chain.
  const written = isDevelopmentChain(join.chainId) ? Struct.omit(derived, ["dailyBudget", "grossDailyBudget"]) : derived
  return { highestBaseFee, settling: sectionOf(withOwnLimits(written, own)) }
}

/** Describes the node's daily budgets, as a clause. */
export const explainBudgets = ({ settling }: NodeConfig): string =>
  `the node spends at most ${exactEther(settling.dailyBudget)} a day beyond what it earns, ` +
  `and ${exactEther(grossBudgetOf(settling))} a day including what it earns`

/** Describes the limits that were derived from a base fee. */
export const explainLimits = (
  node: NodeConfig,
  join: JoinFile,
  highestBaseFee: bigint,
  hasDetails: boolean
): ReadonlyArray<string> => {
  const { rollup, settling } = node
  const live = liveLimitOf(node, join, newestFork)
  const { claimAtLeast = defaultClaimAtLeast, dailyBudget, maxFeePerGas } = settling
  const refunded = rulesOf(rollup.parameters).refundMaxBaseFee
  const maxLoss = lossLimitOf(settling)
  const refund = refunded === 0n ? "refunds no gas" : `refunds gas only up to ${gwei(refunded)}`
  const update = updateGasOf(repricedGas(join, newestFork), settling.blocksPerUpdate) * oneGwei
  const details = [
    `An update costs ${shortAmount(update)} for each gwei of L1's gas price, under the fork ${newestFork}. ` +
    "`lignum balance` says for how many the account's ether lasts at today's price.",
    `  settling.maxFeePerGas      ${inUnit(maxFeePerGas, "gwei")} gwei`,
    `  settling.dailyBudget       ${exactAmount(dailyBudget)}`,
    `  settling.grossDailyBudget  ${exactAmount(grossBudgetOf(settling))}`,
    `  settling.claimAtLeast      ${exactAmount(claimAtLeast)}`,
    `Only to go on settling in a spike of ${gwei(highestBaseFee)}, keep ${
      ether(dailyBudget + claimAtLeast)
    } in the account. ` +
    "Claims refill it, unless l1.earnings is set."
  ]
  return [
    live.baseFee >= highestBaseFee
      ? `The limits are for base fees up to ${gwei(highestBaseFee)}. --highest-base-fee chooses another price.`
      : `Three provers with these limits keep up only to ${
        gwei(live.baseFee, 3)
      }. Raise settling.${live.limitedBy} to go further.`,
    ...hasDetails ? details : [],
    ...highestBaseFee <= refunded
      ? []
      : [
        `The rollup ${refund}, and the node sends no update that loses more than ${ether(maxLoss)} (settling.maxLoss).`
      ]
  ]
}

/**
 * Returns a warning if the node has only one L1 provider. Its earnings are then unconfirmed, and do not offset its
 * spending.
 */
export const explainOneProvider = ({ l1 }: Pick<NodeConfig, "l1">): ReadonlyArray<string> =>
  confirmsEarnings(l1.url)
    ? []
    : [
      "One L1 provider confirms no earnings, so the node stops once its gas reaches settling.dailyBudget. " +
      "Name a second one in l1.url."
    ]
