/**
 * The part of `rollup.json` that determines the rollup's market. A team can write it before it has validators or keys.
 */
import { Duration, Struct } from "effect"
import { ProverGas, type ProverPrice, type Wei } from "../../domain/Amount.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { paidCheckpointGas } from "../../domain/fees/ForkGas.ts"
import { advanceFor } from "../../domain/fees/MarketSizing.ts"
import { PriceRule, usualRule } from "../../domain/fees/ProverPrice.ts"
import { settlementGasOf } from "../../domain/fees/Quote.ts"
import type { ProofSystemId } from "../../domain/Proof.ts"
import type { RollupConfig } from "../../chains/JoinFile.ts"
import { callGasFor, type MarketFields } from "./MarketTerms.ts"
import type { StatedTerms } from "./RollupFile.ts"
import { vintageOf } from "./Vintage.ts"

/** The terms with all their defaults. */
export interface RollupTerms extends MarketFields, Pick<StatedTerms, "reserve" | "settleWithin"> {
  readonly price: NonNullable<StatedTerms["price"]> & { readonly floor: ProverPrice; readonly backlog: boolean }
}

/** What the protocol reserve should have. */
export const reserveOf = ({ parameters, reserve }: RollupTerms): Wei => reserve ?? parameters.fallbackBounty

/**
 * What the settlement fund should hold beyond the cost of the blocks that wait. The market's rules must be complete.
 */
export const advanceOf = ({ market, parameters }: Pick<RollupTerms, "market" | "parameters">): bigint =>
  market?.advance ?? advanceFor(rulesOf(parameters))

/** The values that all provers of the rollup share. */
export const rollupConfigOf = (terms: RollupTerms, system: ProofSystemId): RollupConfig => {
  const { blockTime, checkpointInterval, parameters, price, settling: { blocksPerUpdate } } = terms
  const blockGas = ProverGas.make(BigInt(terms.blockGas))
  const { block, update } = callGasFor(terms, system)
  const pace = {
    blockTime: BigInt(Math.round(Duration.toMillis(blockTime))),
    targetLag: 1_000n * BigInt(parameters.targetLag)
  }
  return {
    parameters,
    // Older nodes refuse a field that they do not know, so the rule has these two only where they matter.
    price: new PriceRule({
      ...usualRule(price.floor, blockGas, pace, price.backlog),
      ...price.demand === false ? { demand: false } : {},
      ...Struct.pick(price, ["ceiling"])
    }),
    blockGas,
    blockTime,
    checkpointInterval,
    ...terms.market && Struct.pick(terms.market, ["leaderProofTime"]),
    settlementGas: {
      ...settlementGasOf(system, { blocksPerUpdate, blocksPerCheckpoint: checkpointInterval }),
      update,
      block,
      // A published link's fingerprint covers this figure.
      checkpoint: paidCheckpointGas("Osaka", vintageOf(terms))
    }
  }
}
