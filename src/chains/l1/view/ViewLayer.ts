/**
 * Connects a program of the rollup's team, such as a validator, to L1.
 */
import { Layer } from "effect"
import type { LocalAccount } from "viem"
import { toAccount } from "viem/accounts"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import type { RollupContracts } from "../account/Registration.ts"
import type { L1 } from "../L1.ts"
import { watchedL1 } from "../L1Watch.ts"
import { RollupView } from "../RollupView.ts"
import type { L1Client } from "../L1Client.ts"
import { givenOrOwnAlarms } from "../../../platform/telemetry/Alarms.ts"
import * as ViemL1 from "../ViemL1.ts"

/** Rejects with an error that says that this program has no key. */
const refuseToSign = (): Promise<never> => Promise.reject(new Error("this program only reads L1, and has no key"))

/** Creates an account that has an address and refuses to sign. */
export const keylessAccount = (address: Address): LocalAccount =>
  toAccount({ address, signMessage: refuseToSign, signTransaction: refuseToSign, signTypedData: refuseToSign })

/** Provides the `L1` service for an account, or read-only without one. Uses the context's `Alarms`, if any. */
export const layerL1 = (
  { deployment: { block, ...contracts }, url }: RollupContracts,
  account: LocalAccount = keylessAccount(zeroAddress)
): Layer.Layer<L1 | L1Client> =>
  watchedL1.pipe(
    Layer.provideMerge(ViemL1.layer),
    Layer.provide(Layer.succeed(ViemL1.ViemL1Options, { ...contracts, url, signer: account, deployedAt: block })),
    Layer.provide(givenOrOwnAlarms)
  )

/** Provides the `L1` service together with a `RollupView` of the rollup's state. */
export const layerView = (
  contracts: RollupContracts,
  account?: LocalAccount
): Layer.Layer<RollupView | L1 | L1Client> =>
  RollupView.layer.pipe(Layer.provideMerge(layerL1(contracts, account)), Layer.provide(givenOrOwnAlarms))
