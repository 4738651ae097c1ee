/**
 * Does on L1 what a rollup needs whose sequencer is a program in another language. It reads the sequencer's ledger over HTTP.
 */
import { Context, Effect, Layer, SubscriptionRef } from "effect"
import type { Reverted } from "./ledger/LedgerTables.ts"
import * as RemoteLedger from "../chains/ledger/RemoteLedger.ts"
import { RollupMemory, RollupView } from "../chains/l1/RollupView.ts"
import { listenHttp } from "../platform/net/HttpListener.ts"
import { streamLimits } from "../platform/net/JsonAnswers.ts"
import type { Address } from "../platform/net/SecureSocket.ts"
import { makeCostReader } from "./CostReader.ts"
import { ledgerUrlOf, readDeployedRollup } from "./DeployedRollup.ts"
import { connectToL1 } from "./L1Connection.ts"
import { makePriceSignals } from "./PriceSignals.ts"
import { sequencerRoutes } from "./SequencerServer.ts"
import { viewFile } from "./ViewFile.ts"

/**
 * Posts the checkpoints of a rollup's ledger to L1 and pays for their blocks, until the scope closes. Returns the URL at which it answers the
 * sequencer, and the rollup's state on L1.
 *
 * @param path of the configuration that the rollup was deployed with
 */
export const postRollup = Effect.fn("postRollup")(function*(path: string, listen: Address) {
  const rollup = yield* readDeployedRollup(path)
  const ledger = yield* Layer.build(RemoteLedger.layer(yield* ledgerUrlOf(rollup, path)))
  const signals = makePriceSignals(rollup.parameters)
  const reverts = yield* SubscriptionRef.make<ReadonlyArray<Reverted>>([])
  const cost = yield* makeCostReader(rollup)
  const url = yield* listenHttp(sequencerRoutes({ ...rollup, signals, reverts, cost }), listen, streamLimits)
  const isSame = (one: Reverted, other: Reverted) => one.generation === other.generation && one.tip.hash === other.tip.hash && one.head === other.head
  const view = yield* connectToL1({
    ...rollup,
    signals,
    rebuild: (revert) =>
      SubscriptionRef.modify(reverts, (before) => before.some((known) => isSame(known, revert)) ? [false, before] : [true, [...before, revert]])
  }).pipe(Effect.provideContext(ledger), Effect.provideService(RollupMemory, yield* viewFile(rollup.at("l1-view.json"))))
  return { url, view: Context.get(view, RollupView) }
})
