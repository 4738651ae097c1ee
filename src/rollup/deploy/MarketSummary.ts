/**
 * Tells a rollup's team what follows from its section `market`, before it deploys.
 */
import { Duration } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ether, gwei } from "../../domain/Ether.ts"
import { patienceFor } from "../../domain/fees/MarketSizing.ts"
import { settlementCost } from "../../domain/fees/SettlementCost.ts"
import { day } from "../../domain/outbox/Budget.ts"
import type { ProofSystemId } from "../../domain/Proof.ts"
import { rollupConfigOf, type RollupTerms } from "../RollupTerms.ts"

export const withoutMarket = {
  problem: "NO `market` SECTION, so this rollup has no settlement fund. Provers pay L1's gas from the blocks' fees, " +
    "and stop settling when gas costs more",
  cure: `The section "market": { "highestBaseFee": "100 gwei" } adds a fund, but only before the deployment: ` +
    "see docs/rollup/deployment.md"
} as const

/** A row of a table. */
export type Fact = readonly [name: string, value: string, note: string]

const inMinutes = (seconds: number): string => `${Number((seconds / 60).toFixed(1))} min`

/** Facts about terms whose market rules are complete. */
export const summariseMarket = (terms: RollupTerms, system: ProofSystemId, baseFee: bigint): ReadonlyArray<Fact> => {
  const { blocksPerUpdate, maxBlocks } = terms.settling
  const rules = rulesOf(terms.parameters)
  const blockTime = Duration.toMillis(terms.blockTime)
  const { settlementGas } = rollupConfigOf(terms, system)
  const blocksADay = BigInt(Math.ceil(day / blockTime))
  const gasADay = (fee: bigint): string => {
    const { checkpoint, refund } = settlementCost(rules, settlementGas, fee)
    return ether(blocksADay * (checkpoint + refund))
  }
  const count = (value: number | bigint): string => value.toLocaleString("en")
  const [highest, patience] = [rules.refundMaxBaseFee, patienceFor(blocksPerUpdate, blockTime) / 1_000]
  return [
    ["cost a day", gasADay(baseFee), `for refunds and checkpoints of ${count(blocksADay)} blocks, at ${gwei(baseFee)}`],
    ["  in a spike", gasADay(highest), `at ${gwei(highest)}, the highest base fee that the fund refunds`],
    ["  empty blocks", ether(blocksADay * rules.minPot), `more at most: the fund fills pots to ${ether(rules.minPot)}`],
    ["update", `${blocksPerUpdate} blocks`, `and up to ${maxBlocks} after a delay`],
    ["  refund", `${count(rules.refundUpdateGas)} gas`, `if full, and ${count(rules.refundBlockGas)} for each block`],
    ["  provers wait", inMinutes(patience), "at most for a full update"],
    ["  flags count", inMinutes(rules.signalIdle), "after the last update"]
  ]
}
