/**
 * What a unit of an existing chain's gas costs its rollup now (FM-5). That chain's users never see lignum's price, so
 * the team has to pass this figure on in the chain's own fees. Amounts are in wei.
 *
 * Example: recent batches have 100 million gas each, and a surcharge of 20 million. The price is 0.001 gwei, and L1
 * takes 0.00005 ETH for a batch. A unit then costs 0.001 gwei for proving, 0.0002 for the surcharges of all users, and
 * 0.0005 for settlement.
 */
import { sumOf } from "../Amount.ts"
import { topUpDue } from "../contracts/MarketRules.ts"
import type { Batch } from "../source/Batch.ts"
import type { SettlementCost } from "./SettlementCost.ts"

/** The cost of one unit of L2 execution gas, by its parts, rounded up. */
export interface L2GasCost {
  readonly proving: bigint
  readonly surcharges: bigint
  readonly settlement: bigint
  readonly total: bigint
}

/**
 * Computes the cost of a unit of L2 gas from recent batches, at the price of the newest. Undefined if they used no gas.
 *
 * @param ofEmpty what an empty batch costs on L1 now
 */
export const l2GasCost = (batches: ReadonlyArray<Batch>, ofEmpty: SettlementCost): L2GasCost | undefined => {
  const added = sumOf(batches.map(({ surcharge = 0n }) => surcharge))
  const gas = sumOf(batches.map(({ header }) => header.proverGasUsed)) - added
  if (gas <= 0n) return undefined
  const perGas = (wei: bigint): bigint => (wei + gas - 1n) / gas
  const proving = batches.at(-1)!.header.proverPrice
  const onL1 = ({ header }: Batch): bigint => {
    return ofEmpty.refund + ofEmpty.checkpoint + topUpDue({ minPot: ofEmpty.topUp }, proving * header.proverGasUsed)
  }
  const surcharges = perGas(proving * added)
  const settlement = perGas(sumOf(batches.map(onL1)))
  return { proving, surcharges, settlement, total: proving + surcharges + settlement }
}
