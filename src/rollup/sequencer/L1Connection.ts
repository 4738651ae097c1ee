/**
 * Everything that consensus does on L1 for its ledger: posts checkpoints and pays their prover fees, follows reverts, and reads what L1 says
 * about the price of proving.
 */
import { Effect, Layer, Option, Schema } from "effect"
import type { LocalAccount } from "viem"
import { toAccount } from "viem/accounts"
import type { Header } from "../../domain/Block.ts"
import { genesisCheckpoint } from "../../domain/Checkpoint.ts"
import { CheckpointId, zeroAddress } from "../../domain/Hash.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import { watchedL1 } from "../../chains/l1/L1Watch.ts"
import * as ViemL1 from "../../chains/l1/ViemL1.ts"
import { findAny } from "../../chains/ledger/Failover.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { askingLedger } from "../../chains/ledger/Follower.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import { postCheckpoints } from "../posting/Poster.ts"
import { confirmedRebuild } from "./ConfirmedRebuild.ts"
import type { FundOptions } from "../posting/FundKeeper.ts"
import { readNewestRevert } from "../posting/PostingGetters.ts"
import type { PriceSignalReader } from "./PriceSignals.ts"
import type { PaidContracts, RollupContracts } from "../../chains/l1/account/Registration.ts"
import { followReverts, type RevertFollowerOptions } from "./RevertFollower.ts"

export interface L1ConnectionOptions extends PaidContracts, FundOptions, RevertFollowerOptions {
  /** The signals for the ledger's headers. */
  readonly signals: PriceSignalReader
}

const refuseToSign = (): Promise<never> => Promise.reject(new Error("this program only reads L1, and has no key"))

const keylessAccount = toAccount({ address: zeroAddress, signMessage: refuseToSign, signTransaction: refuseToSign, signTypedData: refuseToSign })

const givenOrOwnAlarms: Layer.Layer<Alarms> = Layer.unwrap(
  Effect.map(Effect.serviceOption(Alarms), (given) => Option.isSome(given) ? Layer.succeed(Alarms, given.value) : Alarms.layer)
)

/** L1 as an account sees it, or a program without a key. */
export const layerL1 = (
  { deployment: { block, ...contracts }, url }: RollupContracts,
  account: LocalAccount = keylessAccount
): Layer.Layer<L1, never, Alarms> => {
  const options = Layer.succeed(ViemL1.ViemL1Options, { ...contracts, url, signer: account, deployedAt: block })
  return watchedL1.pipe(Layer.provide(ViemL1.layer), Layer.provide(options))
}

/** The rollup's state on L1. Uses the context's `Alarms`, if any. */
export const layerView = (contracts: RollupContracts, account?: LocalAccount): Layer.Layer<RollupView | L1> =>
  Layer.provide(Layer.provideMerge(RollupView.layer, layerL1(contracts, account)), givenOrOwnAlarms)

/** The contracts belong to another rollup. Use the genesis header and the addresses file of the same deployment. */
export class GenesisDiffers extends Schema.TaggedError<GenesisDiffers>()("GenesisDiffers", { ledger: CheckpointId, contracts: CheckpointId }) {
  override get message() {
    return `the ledger's genesis checkpoint is ${this.ledger}, but the contracts were deployed with ${this.contracts}: ` +
      "use the genesis header and the addresses file of the same deployment"
  }
}

const genesisIdOf = ({ ref, stateRoot }: Header): CheckpointId => genesisCheckpoint(ref, stateRoot).id

/** Like {@link connectToL1}, for a program that has the view already. */
export const serveL1 = Effect.fnUntraced(function*(options: L1ConnectionOptions) {
  const asked = findAny(yield* LedgerSource, ({ genesis }) => Effect.map(genesis, genesisIdOf), (id) => id === options.deployment.genesis)
  const id = yield* retryForever(asked, { ...askingLedger(), reportAfter: 0 })
  if (id !== options.deployment.genesis) return yield* new GenesisDiffers({ ledger: id, contracts: options.deployment.genesis })
  const client = readerOf({ chainId: options.deployment.chainId, url: options.url })
  const rebuild = confirmedRebuild({
    present: (yield* RollupView).present,
    newestRevert: (block) => readNewestRevert(client, options.deployment, BigInt(block)),
    rebuild: options.rebuild
  })
  yield* superviseLoops({
    "checkpoint-poster": postCheckpoints(options),
    "price-reader": options.signals.follow,
    "revert-follower": followReverts({ ...options, rebuild })
  })
})

/** Connects the `LedgerSource` to L1 until the scope closes. Waits for the ledger. Returns the rollup's state on L1. */
export const connectToL1 = Effect.fnUntraced(function*(options: L1ConnectionOptions) {
  const view = yield* Layer.build(layerView(options, options.account))
  yield* Effect.provideContext(serveL1(options), view)
  return view
})
