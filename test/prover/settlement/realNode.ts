/**
 * A whole node over the real contracts on a real chain, with real proofs of the two blocks of a {@link fixedLedger}.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Effect, Layer } from "effect"
import { freshWorld, send, type World } from "../../../bench/L1World.ts"
import { ProverGas } from "../../../src/domain/Amount.ts"
import { defaultParameters, type ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { devnetPriceRule } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { embeddedStore } from "../../../src/prover/node/EmbeddedStore.ts"
import { connectRoles } from "../../../src/prover/node/ProverNode.ts"
import { FeeOptions } from "../../../src/prover/roles/fees/FeeOptions.ts"
import { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { Purchases } from "../../../src/prover/store/Purchases.ts"
import type { fixedLedger } from "./fixedLedger.ts"
import { sharedProofs } from "../../proofs/sharedProofs.ts"
import { eagerRoles, racing } from "../../support/roleOptions.ts"

/** The contracts on a fresh chain, with pots for all blocks. */
export class Scene extends Context.Service<Scene, World>()("test/Scene") {}

/** All that the roles stand on, and the roles as clients; the node is not started yet. */
export const realNode = (
  seed: string,
  ledger: ReturnType<typeof fixedLedger>,
  { fees, parameters = defaultParameters }: {
    readonly parameters?: ProtocolParameters
    readonly fees?: Partial<FeeOptions>
  } = {}
) => {
  const scene = Layer.effectContext(Effect.gen(function*() {
    const made = yield* freshWorld(seed, ledger.genesis, 1, undefined, parameters)
    yield* send(made, { address: made.deployment.vault, abi: rewardVaultAbi, functionName: "fund", value: ledger.pots })
    return Context.make(Scene, made).pipe(Context.add(L1, made.l1))
  }))
  return connectRoles.pipe(
    Layer.provideMerge(Layer.mergeAll(
      scene,
      ledger.layer,
      MemoryTransport.layer,
      Purchases.layerNone,
      Layer.provideMerge(embeddedStore(":memory:"), sharedProofs),
      eagerRoles,
      Layer.succeed(SettlerOptions, {
        ...racing,
        blocksPerUpdate: 2,
        maxBlocks: 2,
        patience: "5 minutes",
        parameters,
        maxFeePerGas: 500n * 10n ** 9n,
        maxPriorityFeePerGas: 10n * 10n ** 9n,
        dailyBudget: 10n ** 18n,
        profitableOnly: false,
        maxLoss: 10n ** 20n,
        replaceAfter: "30 seconds",
        confirmations: 1
      }),
      Layer.succeed(FeeOptions, { rule: devnetPriceRule, blockGas: ProverGas.make(32_000n), ...fees }),
      Layer.succeed(L1PollInterval, "50 millis")
    )),
    Layer.provideMerge(NodeServices.layer)
  )
}
