/**
 * Finds the gas of an update for `lignum price`.
 */
import type { PublicClient } from "viem"
import type { RollupConfig } from "../../chains/JoinFile.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { readVintage } from "../../chains/l1/contracts/Revisions.ts"
import { readFork } from "../../chains/l1/gas/PresentFork.ts"
import { readRecentGas } from "../../chains/l1/gas/RecentGas.ts"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import type { L1Fork } from "../../domain/fees/ForkGas.ts"
import { measuredGas } from "../../domain/fees/MeasuredGas.ts"
import type { SettlementGas } from "../../domain/fees/Quote.ts"
import { repricedGas } from "../../domain/fees/Repricing.ts"
import { statedOrExpectedGas, worstGas } from "../../domain/fees/ReceiptGas.ts"

export interface UpdateGas {
  readonly fork: L1Fork
  readonly settlementGas: SettlementGas
  /** Where the figures come from. */
  readonly gasOrigin: string
}

/**
 * Reads an update's gas from recent receipts, or else estimates it. `join.json` is the last resort, because it has an
 * upper bound for the newest fork, which may not be active yet.
 */
export const readGas = async (
  client: PublicClient,
  deployment: Deployment,
  rollup: RollupConfig
): Promise<UpdateGas> => {
  const { block, proofSystems, registry } = deployment
  const fork = await readFork(client)
  const stated = repricedGas({ proofSystems, rollup }, fork)
  const samples = await readRecentGas(client, registry, block)
  if (samples.updates.length > 0) {
    return { fork, settlementGas: measuredGas(stated, samples), gasOrigin: "by the receipts of recent updates" }
  }
  const system = Object.values(builtInSystems).find(({ id }) => proofSystems[id]?.id === 1)
  if (system === undefined)
    return { fork, settlementGas: stated, gasOrigin: "by join.json, as L1 shows no recent update" }
  const expected = statedOrExpectedGas(system, {
    ...rulesOf(rollup.parameters),
    ...await readVintage(client, deployment.vault)
  }, fork)
  const gas = worstGas(expected, stated.blocksPerUpdate, rollup.checkpointInterval)
  const settlementGas = { ...stated, update: gas.update, block: gas.block }
  return { fork, settlementGas, gasOrigin: `estimated for ${fork}, L1's present fork` }
}
