/**
 * `lignum post`: registers a rollup's checkpoints on L1, and pays for their blocks. The certificates come from the
 * validators of a source, or from the ledger of a sequencer that is a program in another language.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Effect, FileSystem, Layer, Stream, SubscriptionRef } from "effect"
import { dirname, resolve } from "node:path"
import type { Reverted } from "../ledger/LedgerTables.ts"
import { RunningJoin } from "../../chains/RunningJoin.ts"
import { layerMovingLedger } from "../../chains/ledger/MovingLedger.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { RollupMemory, RollupView } from "../../chains/l1/RollupView.ts"
import { toAddress } from "../../domain/Hash.ts"
import { firstRulesOf } from "../../domain/source/Terms.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { listenHttp } from "../../platform/net/HttpListener.ts"
import { streamLimits } from "../../platform/net/JsonAnswers.ts"
import type { Address } from "../../platform/net/SecureSocket.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { DueOptions } from "./DueCalls.ts"
import { postFrom } from "./PostCheckpoints.ts"
import { makeCostReader } from "../sequencer/CostReader.ts"
import { type DeployedRollup, ledgerUrlOf, readDeployedRollup } from "../config/DeployedRollup.ts"
import { followRollupFile } from "../config/RunningRollupFile.ts"
import { serveL1 } from "../sequencer/L1Connection.ts"
import { makePriceSignals } from "../sequencer/PriceSignals.ts"
import { sequencerRoutes } from "../sequencer/SequencerServer.ts"
import { gasCostRoute } from "./GasCostRoute.ts"
import { layerGatherer } from "./Gatherer.ts"
import { viewFile } from "../../chains/l1/view/ViewFile.ts"
import { layerView } from "../../chains/l1/view/ViewLayer.ts"
import { KnownTerms } from "../terms/KnownTerms.ts"
import { termsReader } from "../terms/TermsFile.ts"
import { startWatch } from "../watch/Watch.ts"
import { CurrentSpeaker } from "../../platform/telemetry/Speaker.ts"
import { makeFolder } from "../../platform/files/Ownership.ts"

export interface PostOptions extends Pick<DueOptions, "install" | "switchOn"> {
  /** Whether another account pays. A rollup with a source knows that by itself. */
  readonly registersOnly?: boolean
  /** Further names under which the page and the metrics answer. */
  readonly hostNames?: ReadonlyArray<string>
  /** The folder for the files that `post` writes. By default, the folder of the configuration. */
  readonly data?: string | undefined
}

type Posted = DeployedRollup & Required<Omit<PostOptions, "data" | "install" | "switchOn">> & DueOptions & {
  readonly config: string
  readonly running: RunningJoin
}

/**
 * Creates the data folder, and warns if it is not writable. A `post` without a stated daily limit can work without its
 * files.
 */
const prepareDataFolder = Effect.fnUntraced(
  function*(folder: string) {
    const fs = yield* FileSystem.FileSystem
    yield* makeFolder(folder)
    yield* fs.access(folder, { writable: true })
  },
  (preparing, folder) =>
    Effect.catch(preparing, (error) => {
      const reason = systemFault(error)?.reason ?? error.message
      return Effect.logWarning(
        `cannot record the day's costs in ${folder}: ${reason}. Make it writable, or choose another with \`lignum post --data\``
      )
    })
)

/** Starts monitoring the rollup, and returns the HTTP routes of the poster's status page and metrics. */
const watchRoutes = (
  { account, config, hostNames, join, registersOnly, running, settleWithin, url }: Posted,
  terms?: KnownTerms
) => {
  const payer = registersOnly ? {} : { account: toAddress(account.address) }
  const watching = startWatch({ program: "post", config, join, running, url, hostNames, settleWithin, terms, ...payer })
  return Effect.map(watching, ({ routes }) => routes)
}

/** Starts posting the checkpoints that the validators sign, and serves status and gas cost. Returns the URL. */
const postForValidators = Effect.fnUntraced(function*(rollup: Posted, listen: Address) {
  const terms = yield* KnownTerms.follow(
    firstRulesOf(rollup.join),
    yield* termsReader(rollup.at("terms.json"), rollup.join)
  )
  const urls = (): ReadonlyArray<string> => (rollup.running.join.validators ?? []).map((validator) => validator.url)
  const costRoute = gasCostRoute({ cost: yield* makeCostReader(rollup), urls })
  const gasCost = yield* Effect.provideContext(costRoute, yield* Layer.build(RemoteLedger.layerHttp))
  const url = yield* listenHttp(Layer.merge(gasCost, yield* watchRoutes(rollup, terms)), listen, streamLimits)
  const validators = Effect.sync(() => rollup.running.join.validators)
  const gatherer = Layer.provide(layerGatherer({ ...rollup, validators, terms }), RemoteLedger.layerHttp)
  yield* superviseLoops({ poster: postFrom(gatherer, rollup) })
  return url
})

/** Starts posting a sequencer's checkpoints, and serves it price signals, reverts and costs. Returns the URL. */
const postForSequencer = Effect.fnUntraced(function*(rollup: Posted, listen: Address) {
  const signals = makePriceSignals(rollup.parameters)
  const reverts = yield* SubscriptionRef.make<ReadonlyArray<Reverted>>([])
  const cost = yield* makeCostReader(rollup)
  const routes = Layer.merge(sequencerRoutes({ ...rollup, signals, reverts, cost }), yield* watchRoutes(rollup))
  const url = yield* listenHttp(routes, listen, streamLimits)
  const isSame = (one: Reverted, other: Reverted) =>
    one.generation === other.generation && one.tip.hash === other.tip.hash && one.head === other.head
  yield* serveL1({
    ...rollup,
    signals,
    rebuild: (revert) =>
      SubscriptionRef.modify(
        reverts,
        (before) => before.some((known) => isSame(known, revert)) ? [false, before] : [true, [...before, revert]]
      )
  })
  return url
})

/**
 * Posts a rollup's checkpoints to L1 and pays for their blocks, until the scope closes. Returns the URL at which it
 * answers, and the rollup's state on L1.
 *
 * @param path of the configuration that the rollup was deployed with
 */
export const postRollup = Effect.fn("postRollup")(function*(path: string, listen: Address, options: PostOptions = {}) {
  const data = resolve(options.data ?? dirname(path))
  const deployed = yield* readDeployedRollup(path, data)
  yield* prepareDataFolder(data)
  const hostNames = [listen.host, ...options.hostNames ?? []]
  const speaker = Layer.succeed(CurrentSpeaker, { program: "post", hasSource: deployed.join.source !== undefined })
  const alarms = yield* Layer.build(Layer.provideMerge(Alarms.layer, speaker))
  const following = RunningJoin.follow(deployed.at("join.json"), deployed.join, { unused: ["bootstrap"] })
  const running = yield* Effect.provideContext(following, alarms)
  const registersOnly = options.registersOnly === true || deployed.registersOnly
  const rollup = {
    ...deployed,
    config: path,
    hostNames,
    running,
    registersOnly,
    install: options.install,
    switchOn: options.switchOn
  }
  const { ledger, source } = rollup.join
  const hasSource = source !== undefined
  const ledgerUrl = hasSource && ledger !== undefined ? ledger.url : yield* ledgerUrlOf(rollup, path)
  const stated = yield* Effect.provideContext(followRollupFile(path, ledgerUrl), alarms)
  const urls = hasSource && ledger !== undefined ? Stream.map(running.changes, (join) => join.ledger!.url) : stated
  const services = yield* layerView(rollup, rollup.account).pipe(
    Layer.provideMerge([Layer.succeedContext(alarms), layerMovingLedger(urls), NodeServices.layer]),
    Layer.build,
    Effect.provideService(RollupMemory, yield* viewFile(resolve(data, "l1-view.json")))
  )
  if (rollup.registersOnly)
    yield* Effect.logInfo(`only registers checkpoints: ${rollup.join.payer ?? "another account"} pays for their blocks`)
  const url = yield* hasSource
    ? Effect.provideContext(postForValidators(rollup, listen), services)
    : Effect.provideContext(postForSequencer(rollup, listen), services)
  return { url, hasSource, view: Context.get(services, RollupView) }
})
