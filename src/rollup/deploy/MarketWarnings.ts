/**
 * Warns of values in the section `market` that the contracts accept, and that a rollup with real money would regret.
 */
import { Duration } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ether, gwei } from "../../domain/Ether.ts"
import { fullUpdateCost } from "../../domain/fees/MarketSizing.ts"
import { advanceOf, type RollupTerms } from "../config/RollupTerms.ts"
import { unitOf } from "../../domain/BatchWords.ts"

/** Ethereum's median base fee in the week from 2 March 2024. */
export const expensiveWeek: bigint = 60n * 10n ** 9n

/** Whether an update passes so many checkpoints that they are a large part of its cost. */
export const wastesCheckpoints = (checkpointInterval: number, blocksPerUpdate: number): boolean => {
  return blocksPerUpdate >= 4 * checkpointInterval
}

/** Warns if `signalIdle` is so short that provers can vote the price up while they settle on time. */
export function* earlyVoteWarnings({ parameters: { market: rules } }: RollupTerms): Generator<string> {
  if (rules === undefined || rules.signalIdle > rules.updateInterval) return
  const patience = Duration.format(Duration.seconds(rules.updateInterval))
  yield `\`market.signalIdle\` can never change, and is no longer than the ${patience} that provers wait for an ` +
    "update. So provers can raise the price while they settle on time: remove the value"
}

/**
 * Yields a warning for each unwise value in `market`.
 *
 * @param baseFee L1's current base fee
 * @param isTestnet a test rollup need not outlast a spike, so only the current base fee counts
 */
export function* marketWarnings(
  terms: RollupTerms & { readonly source?: unknown },
  baseFee: bigint,
  isTestnet: boolean = false
): Generator<string> {
  const { Many, one } = unitOf(terms.source !== undefined)
  const { blockGas, market, parameters, price } = terms
  if (market === undefined) return
  const rules = rulesOf(parameters)
  if (market.highestBaseFee < (isTestnet ? baseFee : expensiveWeek)) {
    const why = isTestnet ? `is ${gwei(baseFee, 3)} now` : `stayed near ${gwei(expensiveWeek)} in early March 2024`
    yield `\`market.highestBaseFee\` is ${gwei(market.highestBaseFee)}, and can never change. ${Many} wait while gas ` +
      `costs more, and ${isTestnet ? "L1" : "Ethereum"}'s base fee ${why}: raise the value`
  }
  const fullPot = price.floor * BigInt(blockGas)
  if (rules.minPot > 10n * fullPot) {
    yield `\`market.minPot\` is ${ether(rules.minPot)}, and can never change. A full ${one}'s fees are only ` +
      `${ether(fullPot)}, and the fund adds the rest to every ${one}: lower the value, unless you mean that`
  }
  yield* earlyVoteWarnings(terms)
  if (wastesCheckpoints(terms.checkpointInterval, rules.updateBlocks)) {
    yield `an update passes ${
      Math.floor(rules.updateBlocks / terms.checkpointInterval)
    } checkpoints, which cost gas, ` +
      `and settle nothing sooner: raise \`checkpointInterval\` to ${rules.updateBlocks}`
  }
  const advance = advanceOf(terms)
  const update = fullUpdateCost(rules, baseFee)
  if (advance < update) {
    yield `\`market.advance\` is ${ether(advance)}, and a full update takes up to ${ether(update)} at the present ` +
      "base fee. The fund may refund too little: raise or remove the value"
  }
}
