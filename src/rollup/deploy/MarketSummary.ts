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
import { advanceOf, rollupConfigOf, type RollupTerms } from "../RollupTerms.ts"

export const withoutMarket: string = "this rollup has no settlement fund: provers pay L1's gas from the blocks' " +
  `fees, and stop when it costs more. The section "market": { "highestBaseFee": "100 gwei" } adds one, but only ` +
  "before the deployment: see docs/rollup/deployment.md"

const inMinutes = (seconds: number): string => `${Number((seconds / 60).toFixed(1))} min`

/** Lines about terms whose market rules are complete. */
export const summariseMarket = (terms: RollupTerms, system: ProofSystemId, baseFee: bigint): ReadonlyArray<string> => {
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
  return [
    `an update has ${blocksPerUpdate} blocks, and up to ${maxBlocks} after a delay. Provers wait up to ` +
    `${inMinutes(patienceFor(blocksPerUpdate, blockTime) / 1_000)} for a full one, and their flags count after ` +
    `${inMinutes(rules.signalIdle)} without one`,
    `the settlement fund refunds ${count(rules.refundUpdateGas)} gas for a full update and ` +
    `${count(rules.refundBlockGas)} for each block, at base fees up to ${gwei(rules.refundMaxBaseFee)}. It fills ` +
    `pots up to ${ether(rules.minPot)}. Its advance is ${ether(advanceOf(terms))}, which cannot be taken back`,
    `refunds and checkpoints for a day of ${count(blocksADay)} blocks cost the rollup ${gasADay(baseFee)} at the ` +
    `present base fee of ${gwei(baseFee)}, and ${gasADay(rules.refundMaxBaseFee)} at ` +
    `${gwei(rules.refundMaxBaseFee)}. Empty blocks add up to ${ether(blocksADay * rules.minPot)} for their pots`
  ]
}
