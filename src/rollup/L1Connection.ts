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
import { confirmRevert } from "./PostingState.ts"
import type { PriceSignalReader } from "./PriceSignals.ts"
import type { PaidContracts, RollupContracts } from "../chains/l1/account/Registration.ts"
import { followReverts, type RevertFollowerOptions } from "./RevertFollower.ts"

export interface L1ConnectionOptions extends PaidContracts, RevertFollowerOptions {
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

/** A rebuild cannot be undone, so it waits until the registry confirms the revert, or the view no longer has it. */
const rebuildIfConfirmed = ({ deployment, rebuild, url }: L1ConnectionOptions, view: RollupView["Service"]): RevertFollowerOptions["rebuild"] => (revert) => {
  const client = readerOf({ chainId: deployment.chainId, url })
  const isConfirmed = Effect.flatMap(
    view.present,
    ({ block, reverts }) =>
      reverts.some(({ event, tip }) => event.generation === revert.generation && tip.hash === revert.tip.hash)
        ? Effect.as(confirmRevert(client, deployment, BigInt(block.number), revert), true)
        : Effect.succeed(false)
  )
  const pause = { first: "250 millis", longest: "1 minute" } as const
  return Effect.flatMap(
    retryForever(isConfirmed, { what: "follow a revert", pause, reportAfter: 0 }),
    (confirmed) => confirmed ? rebuild(revert) : Effect.succeed(false)
  )
}

/** Connects the `LedgerSource` to L1 until the scope closes. Waits for the ledger. Returns the rollup's state on L1. */
export const connectToL1 = Effect.fnUntraced(function*(options: L1ConnectionOptions) {
  const genesis = yield* retryForever((yield* LedgerSource).genesis, { ...askingLedger(), reportAfter: 0 })
  const { id } = genesisCheckpoint(genesis.ref, genesis.stateRoot)
  if (id !== options.deployment.genesis) return yield* new GenesisDiffers({ ledger: id, contracts: options.deployment.genesis })
  const view = yield* Layer.build(layerView(options, options.account))
  const rebuild = rebuildIfConfirmed(options, Context.get(view, RollupView))
  const tasks = [postCheckpoints(options), options.signals.follow, followReverts({ ...options, rebuild })]
  yield* Effect.forEach(tasks, (task) => Effect.forkScoped(Effect.provideContext(task, view)), { discard: true })
  return view
})
