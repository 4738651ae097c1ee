/**
 * Brings the gas in a rollup's `join.json` up to L1's fork. The file keeps the figures of the last deployment or
 * upgrade.
 */
import { max, min } from "effect/BigInt"
import { builtInSystems } from "../BuiltInSystems.ts"
import { rulesOf } from "../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"
import { type L1Fork, paidCheckpointGas, vintageByGas } from "./ForkGas.ts"
import type { SettlementGas } from "./Quote.ts"
import { knownGas, underVintage } from "./ReceiptGas.ts"

interface Joined {
  readonly proofSystems: Readonly<Record<string, { readonly id: number }>>
  readonly rollup: { readonly parameters: ProtocolParameters; readonly settlementGas: SettlementGas }
}

/**
 * Returns the file's settlement gas under a fork. For a rollup's own verifier, it is a lower bound, because the file
 * lacks that part.
 */
export const repricedGas = (
  { proofSystems, rollup: { parameters, settlementGas } }: Joined,
  fork: L1Fork
): SettlementGas => {
  // No file has the figures of an earlier fork.
  if (fork === "Osaka") return settlementGas
  const builtIn = Object.values(builtInSystems).find(({ id }) => proofSystems[id]?.id === 1)
  const system = builtIn ?? { id: "own", merges: false, maxBlocks: settlementGas.blocksPerUpdate }
  const rules = { ...rulesOf(parameters), ...vintageByGas(settlementGas) }
  const { block, booking = 0n, update } = underVintage(knownGas(system, rules, fork), system, fork, rules)
  // The file's figure for a block may include the run's booking: see `RefundSizing.ts`.
  const inBlocks = min(booking, max(settlementGas.block - block, 0n) * BigInt(settlementGas.blocksPerUpdate))
  return {
    ...settlementGas,
    update: max(settlementGas.update, update - inBlocks),
    checkpoint: max(settlementGas.checkpoint, paidCheckpointGas(fork, rules))
  }
}
