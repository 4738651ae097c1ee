/** A real poster beside the real validators of `committee.ts`, in virtual time. */
import { Context, Effect, Exit, Layer, Logger, Option, Ref, Scope, Stream } from "effect"
import { HttpClient } from "effect/http"
import { L1Account } from "../../../src/chains/l1/account/L1Account.ts"
import { TxManager } from "../../../src/chains/l1/account/TxManager.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import * as ModelL1 from "../../../src/laboratory/ModelL1.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { layerGatherer } from "../../../src/rollup/posting/Gatherer.ts"
import { Poster } from "../../../src/rollup/posting/Poster.ts"
import { PostingGetters } from "../../../src/rollup/posting/PostingGetters.ts"
import { modelAccount, modelGetters } from "../../support/modelPosting.ts"

export const gwei = 10n ** 9n

export const openPoster = Effect.fnUntraced(function*({ client, join, l1: chain }) {
  const port = yield* Layer.build(Layer.fresh(ModelL1.layer(simulatedAccount(1))))
  const account = modelAccount(chain, Context.get(port, L1))
  const getters = modelGetters(chain)
  const outside = port.pipe(
    Context.add(L1Account, account),
    Context.add(PostingGetters, getters),
    Context.add(HttpClient.HttpClient, client)
  )
  const log = []
  let scope
  let services
  const stop = Effect.suspend(() => scope === undefined ? Effect.void : Scope.close(scope, Exit.void))
  /** Starts the poster, or starts it again. */
  const start = Effect.fnUntraced(function*(options = {}) {
    yield* stop
    scope = yield* Scope.fork(yield* Effect.scope)
    const deployment = { ...join, chainId: Number(chain.chainId) }
    const settings = { ...join.rollup, deployment, validators: Effect.succeed(join.validators), ...options }
    const layer = Poster.layer(settings).pipe(
      Layer.provide([layerGatherer(settings), TxManager.layer(options)]),
      Layer.provide(RollupView.layer),
      Layer.provideMerge(Alarms.layer)
    )
    services = yield* Layer.buildWithScope(Layer.fresh(layer), scope).pipe(
      Effect.provideContext(outside),
      Effect.provide(Logger.layer([Logger.make(({ message }) => log.push(String(message)))]))
    )
  })
  const events = Effect.map(chain.blocks, (blocks) => blocks.flatMap((block) => block.events))
  return {
    account,
    start,
    stop,
    log,
    line: Context.get(port, ModelL1.ModelLine),
    setPrice: (price) => Ref.set(chain.gasPrice, price * gwei),
    pending: Effect.zipWith(account.nonceAt("pending"), account.nonceAt("latest"), (all, used) => all - used),
    paid: Effect.map(Effect.flatMap(account.blockNumber, getters.stateAt), ({ paid }) => paid),
    /** The checkpoints after genesis. */
    registered: Effect.map(events, (all) => {
      return all.filter(({ _tag }) => _tag === "CheckpointRegistered").slice(1).map(({ checkpoint }) => checkpoint)
    }),
    /** The kinds of the account's transactions in L1's blocks. */
    included: Effect.map(chain.blocks, (blocks) => {
      const all = blocks.flatMap(({ transactions }) => transactions).map(({ transaction }) => transaction)
      return all.filter(({ sender }) => sender === account.address).map(({ call }) => call.kind)
    }),
    alarms: Effect.suspend(() => Effect.map(Stream.runHead(Context.get(services, Alarms).changes), Option.getOrThrow))
  }
})
