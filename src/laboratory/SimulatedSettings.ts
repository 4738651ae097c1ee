/**
 * The settings of a simulated node: those of a real node whose configuration has only the required
 * fields, and what a simulation changes of them.
 */
import { Context, type Duration, Effect, Layer, Option, Ref, Schema, Struct } from "effect"
import { ProverGas } from "../domain/Amount.ts"
import { settlementGasOf } from "../domain/fees/Quote.ts"
import type { RollupConfig } from "../chains/JoinFile.ts"
import { L1PollInterval } from "../chains/l1/view/Follower.ts"
import { L1Config, ProvingConfig, SettlingConfig, WorkConfig } from "../prover/node/NodeConfig.ts"
import { type RoleDecisions, type RoleOptions, roleSettings } from "../prover/node/RoleSettings.ts"
import { FeeOptions } from "../prover/roles/fees/FeeOptions.ts"
import { AuditorOptions } from "../prover/roles/auditor/RewardClaims.ts"
import { SettlerOptions, SettlerTick } from "../prover/roles/settler/SettlerOptions.ts"
import { PlannerOptions } from "../prover/roles/planner/PlannerOptions.ts"
import { usualUpdateSize } from "../rollup/config/Defaults.ts"
import { ModelChain } from "./ModelChain.ts"
import { ModelLedger } from "./ModelLedger.ts"

/** What differs from a real node's defaults. */
export interface OperatorSettings {
  readonly settling?: Partial<SettlerOptions>
  readonly planning?: Partial<PlannerOptions>
  readonly fees?: Partial<FeeOptions>
  readonly auditing?: Partial<AuditorOptions>
  /** How often the node asks for L1's newest block. */
  readonly l1Poll?: Duration.Input
  /** How soon its settler and outbox look again while something is pending or held back. */
  readonly tick?: Duration.Input
}

type UpdateSize = typeof usualUpdateSize

const L1Decisions = Schema.Struct(Struct.pick(L1Config.fields, ["pollInterval", "confirmations"]))

/** What `join.json` would say about the simulated rollup. */
const rollupConfig = Effect.fnUntraced(function*(
  { blocksPerUpdate }: UpdateSize
): Effect.fn.Return<RollupConfig, never, ModelChain | ModelLedger> {
  const { state: { parameters } } = yield* (yield* ModelChain).head
  const { blockTime, checkpointInterval, price } = (yield* ModelLedger).options
  return {
    parameters,
    price,
    blockGas: ProverGas.make(2n * price.target),
    blockTime,
    checkpointInterval,
    settlementGas: settlementGasOf("groth16", { blocksPerUpdate, blocksPerCheckpoint: checkpointInterval })
  }
})

const defaultDecisions = (rollup: RollupConfig, size: UpdateSize): RoleDecisions => ({
  rollup,
  l1: L1Decisions.make({}),
  proving: ProvingConfig.make({}),
  work: WorkConfig.make({}),
  settling: SettlingConfig.make(size)
})

const makeSettings = Effect.fnUntraced(function*(
  { auditing, fees, l1Poll, planning, settling, tick }: OperatorSettings
) {
  const { blocksPerUpdate, maxBlocks } = { ...usualUpdateSize, ...settling }
  const size = { blocksPerUpdate, maxBlocks }
  const decisions = defaultDecisions(yield* rollupConfig(size), size)
  const costs = { reservationPrice: decisions.work.reservationPrice, provingCost: 0n }
  const { gasPrice } = yield* ModelChain
  const usual = roleSettings(decisions, costs, Effect.map(Ref.get(gasPrice), Option.some))
  return usual.pipe(
    Context.add(SettlerOptions, { ...Context.get(usual, SettlerOptions), ...settling }),
    Context.add(PlannerOptions, { ...Context.get(usual, PlannerOptions), ...planning }),
    Context.add(FeeOptions, { ...Context.get(usual, FeeOptions), ...fees }),
    Context.add(AuditorOptions, { ...Context.get(usual, AuditorOptions), ...auditing }),
    Context.add(L1PollInterval, l1Poll ?? Context.get(usual, L1PollInterval)),
    Context.add(SettlerTick, tick ?? Context.get(usual, SettlerTick))
  )
})

/** The options of all roles. */
export const settingsLayer = (
  settings: OperatorSettings
): Layer.Layer<RoleOptions, never, ModelChain | ModelLedger> => Layer.effectContext(makeSettings(settings))
