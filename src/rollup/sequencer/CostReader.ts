/**
 * Tells a sequencer what a block costs its rollup on L1 at the current base fee, so that it can charge it (FM-5).
 */
import { Effect } from "effect"
import { hasFund, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { forkOfBlock } from "../../domain/fees/ForkGas.ts"
import { repricedGas } from "../../domain/fees/Repricing.ts"
import { type SettlementCost, settlementCost } from "../../domain/fees/SettlementCost.ts"
import type { RollupConfig } from "../../chains/JoinFile.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { activeStateUpdate } from "../../chains/l1/contracts/Getters.ts"
import { readParameters } from "../../chains/l1/contracts/UpgradableParameters.ts"
import { openDaemonClient } from "../../chains/l1/L1Client.ts"

/** The cost of an empty block. A block's prover fees lower `topUp` by their amount. */
export interface PresentCost extends SettlementCost {
  /** L1's base fee, in wei per gas. */
  readonly baseFee: bigint
}

/**
 * Returns the current cost of a block, the last known one, or undefined. It asks L1 at most once in a slot and waits at
 * most a second, because blocks must not wait for L1.
 */
export type CostReader = Effect.Effect<PresentCost | undefined>

/** Connects to L1, and returns a reader of an empty block's settlement cost at the current base fee. */
export const makeCostReader = Effect.fnUntraced(function*(
  { deployment, parameters, settlementGas, url }:
    & RollupContracts
    & Pick<RollupConfig, "parameters" | "settlementGas">
): Effect.fn.Return<CostReader> {
  const { client } = yield* openDaemonClient(url, deployment)
  let last: PresentCost | undefined
  /** The active `StateUpdate` contract with its parameters. A successor may refund other gas (ST-10). */
  let active = { stateUpdate: deployment.stateUpdate, parameters }
  // An answer that comes too late still counts for the next question.
  const ask = async (): Promise<void> => {
    const block = await client.getBlock()
    const baseFee = block.baseFeePerGas ?? 0n
    const gas = repricedGas({ ...deployment, rollup: { parameters, settlementGas } }, forkOfBlock(block))
    last = { ...settlementCost(rulesOf(active.parameters), gas, baseFee), baseFee }
    if (!hasFund(parameters)) return
    const stateUpdate = await activeStateUpdate(client, deployment)
    if (stateUpdate === active.stateUpdate) return
    active = { stateUpdate, parameters: await readParameters(client, { ...deployment, stateUpdate }, parameters) }
  }
  const refresh = Effect.ignore(Effect.timeout(Effect.tryPromise(ask), "1 second"))
  return yield* Effect.map(Effect.cachedWithTTL(refresh, "12 seconds"), Effect.map(() => last))
})
