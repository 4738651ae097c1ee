/**
 * Everything that consensus does on L1 for its ledger: posts checkpoints and pays their prover fees, follows reverts, and reads what L1 says
 * about the price of proving.
 */
import { Context, Effect, Layer, Schema } from "effect"
import type { LocalAccount } from "viem"
import { genesisCheckpoint } from "../domain/Checkpoint.ts"
import { CheckpointId } from "../domain/Hash.ts"
import type { L1 } from "../chains/l1/L1.ts"
import { watchedL1 } from "../chains/l1/L1Watch.ts"
import * as ViemL1 from "../chains/l1/ViemL1.ts"
import { askingLedger } from "../chains/ledger/Follower.ts"
import { retryForever } from "../platform/telemetry/Retry.ts"
import { LedgerSource } from "../chains/ledger/LedgerSource.ts"
import { Alarms } from "../platform/telemetry/Alarms.ts"
import { RollupView } from "../chains/l1/RollupView.ts"
import { readerOf } from "../chains/l1/account/Inclusion.ts"
import { postCheckpoints } from "./CheckpointPoster.ts"
import { confirmedRebuild } from "./ConfirmedRebuild.ts"
import type { FundOptions } from "./FundKeeper.ts"
import { readNewestRevert } from "./PostingState.ts"
import type { PriceSignalReader } from "./PriceSignals.ts"
import type { PaidContracts, RollupContracts } from "../chains/l1/account/Registration.ts"
import { followReverts, type RevertFollowerOptions } from "./RevertFollower.ts"

export interface L1ConnectionOptions extends PaidContracts, FundOptions, RevertFollowerOptions {
  /** The signals for the ledger's headers. */
  readonly signals: PriceSignalReader
}

/** The rollup's state on L1, as an account sees it. */
export const layerView = (
  { deployment: { block, ...contracts }, url }: RollupContracts,
  account: LocalAccount
): Layer.Layer<RollupView | L1> => {
  const options = Layer.succeed(ViemL1.ViemL1Options, { ...contracts, url, signer: account, deployedAt: block })
  const l1 = watchedL1.pipe(Layer.provide(ViemL1.layer), Layer.provide(options))
  return Layer.provide(Layer.provideMerge(RollupView.layer, l1), Alarms.layer)
}

/** The contracts belong to another rollup. Use the genesis header and the addresses file of the same deployment. */
export class GenesisDiffers extends Schema.TaggedError<GenesisDiffers>()("GenesisDiffers", { ledger: CheckpointId, contracts: CheckpointId }) {
  override get message() {
    return `the ledger's genesis checkpoint is ${this.ledger}, but the contracts were deployed with ${this.contracts}: ` +
      "use the genesis header and the addresses file of the same deployment"
  }
}

/** Connects the `LedgerSource` to L1 until the scope closes. Waits for the ledger. Returns the rollup's state on L1. */
export const connectToL1 = Effect.fnUntraced(function*(options: L1ConnectionOptions) {
  const genesis = yield* retryForever((yield* LedgerSource).genesis, { ...askingLedger(), reportAfter: 0 })
  const { id } = genesisCheckpoint(genesis.ref, genesis.stateRoot)
  if (id !== options.deployment.genesis) return yield* new GenesisDiffers({ ledger: id, contracts: options.deployment.genesis })
  const view = yield* Layer.build(layerView(options, options.account))
  const client = readerOf({ chainId: options.deployment.chainId, url: options.url })
  const rebuild = confirmedRebuild({
    present: Context.get(view, RollupView).present,
    newestRevert: (block) => readNewestRevert(client, options.deployment, BigInt(block)),
    rebuild: options.rebuild
  })
  const tasks = [postCheckpoints(options), options.signals.follow, followReverts({ ...options, rebuild })]
  yield* Effect.forEach(tasks, (task) => Effect.forkScoped(Effect.provideContext(task, view)), { discard: true })
  return view
})
