/**
 * The rows that say what a day costs a rollup, and what that figure assumes.
 */
import { ether, gwei, shortAmount } from "../../domain/Ether.ts"
import type { CostTerms, DailyCost, DailyLoad } from "../../domain/fees/DailyCost.ts"
import { newestFork } from "../../domain/fees/ForkGas.ts"
import type { GasMarket } from "../../domain/outbox/GasPolicy.ts"
import type { Fact } from "../config/Fact.ts"
import { count } from "../config/SizingReview.ts"
import { gasText } from "../../domain/Gas.ts"

interface Costs {
  readonly cost: DailyCost
  /** The cost at the highest base fee that the settlement fund refunds. Undefined without a fund. */
  readonly inSpike: DailyCost | undefined
  readonly costTerms: CostTerms
  /** The price ceiling. The floor is shown in the same unit. */
  readonly ceiling: bigint | undefined
  readonly gasPrice: GasMarket
  readonly load: DailyLoad
  /** Whether the load follows from a chain's traffic. */
  readonly isMeasured: boolean
  readonly hasSource: boolean
  readonly isForkAssumed: boolean
}

/**
 * Yields the rows on a day's cost: the total, prover fees, L1 gas, top-ups, the cost in a gas spike, and the L1 fork.
 */
export function* costFacts(costs: Costs): Generator<Fact> {
  const { cost, costTerms: { fork, price, rules }, gasPrice, inSpike, load } = costs
  const blocks = costs.hasSource ? "batches" : "blocks"
  const work = costs.isMeasured ? gasText(load.proverGas) : `${count(load.blocks)} half-full ${blocks}`
  const fees = `a base fee of ${gwei(gasPrice.baseFee, 3)} and a priority fee of ${gwei(gasPrice.priorityFee, 3)}`
  const gas = cost.posting + cost.refunds
  const payer = inSpike === undefined ? ". Provers pay for updates" : ` and ${count(load.updates)} refunded updates`
  yield ["cost a day", ether(cost.total), `in total, at ${fees}`]
  yield [
    "  prover fees",
    ether(cost.proverFees),
    `for ${work}, at the floor of ${shortAmount(price, costs.ceiling)} for each unit`
  ]
  yield ["  L1 gas", ether(gas), `for ${count(load.checkpoints)} checkpoints${payer}`]
  if (rules.minPot > 0n) {
    const most = shortAmount(rules.minPot * BigInt(Math.ceil(load.blocks)))
    const note = `the fund fills each pot to ${shortAmount(rules.minPot)}: ${most} if all ${blocks} are empty`
    yield ["  small pots", ether(cost.topUps), note]
  }
  if (inSpike !== undefined) {
    const note = `in total, at ${gwei(rules.refundMaxBaseFee)}, the highest base fee that the fund refunds`
    yield ["cost in a spike", ether(inSpike.total), note]
  }
  const later = fork === newestFork ? "" : `. ${newestFork} raises them: see docs/start/upgrading.md`
  yield ["L1's fork", fork, `${costs.isForkAssumed ? "is assumed for" : "sets"} these gas costs${later}`]
}
