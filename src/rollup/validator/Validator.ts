/**
 * `lignum validator run`: computes the ledger from one node of the source, serves it, and signs it.
 *
 * Validators need no leader and send each other nothing, because the ledger is a function of the
 * source's final blocks and of final L1 (`domain/source/Batch.ts`).
 */
import type { NodeServices } from "@effect/platform-node/NodeServices"
import { Context, Effect, FileSystem, Layer, type Scope, Stream } from "effect"
import { resolve } from "node:path"
import { type JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import type { CheckpointRegistered } from "../../chains/l1/Events.ts"
import { L1 } from "../../chains/l1/L1.ts"
import { EventListener, RollupMemory, RollupView } from "../../chains/l1/RollupView.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { genesisCheckpoint, QuorumCertificate } from "../../domain/Checkpoint.ts"
import type { ValidatorKeyPair } from "../../domain/QuorumCertificate.ts"
import { type Batch, genesisBatch } from "../../domain/source/Batch.ts"
import type { DeployedSource } from "../../domain/source/SourceChain.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { listenHttp } from "../../platform/net/HttpListener.ts"
import { streamLimits } from "../../platform/net/JsonAnswers.ts"
import type { Address } from "../../platform/net/SecureSocket.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { ledgerTermsOf } from "../deploy/SourceTerms.ts"
import { layerView } from "../L1Connection.ts"
import { ledgerRoutes } from "../ledger/LedgerServer.ts"
import { layerLedgerFile } from "../ledger/StoredLedger.ts"
import { witnessFolder } from "../ledger/WitnessFolder.ts"
import { openSource } from "../sources/openSource.ts"
import type { Source } from "../sources/Source.ts"
import { readValidatorKey } from "../ValidatorKeyFile.ts"
import { viewFile } from "../ViewFile.ts"
import { startWatch } from "../watch/Watch.ts"
import { batchLedger } from "./BatchLedger.ts"
import { BatchMaker } from "./BatchMaker.ts"
import { BatchStore, type StoreFault } from "./BatchStore.ts"
import { FinalSignal, signalPort } from "./FinalSignal.ts"
import { headOf, roundOf } from "../Head.ts"
import { copyFromPeers, keptBatches } from "./PeerCopy.ts"
import { Signer } from "./Signer.ts"
import { openSigningRecord } from "./SigningRecord.ts"
import { validatorRoutes } from "./ValidatorRoutes.ts"
import { makeWitnesses } from "./WitnessMaker.ts"

export interface ValidatorOptions {
  /** The path of the rollup's `join.json`. */
  readonly join: string
  /** The URL or the command of this validator's node of the chain. */
  readonly source: string
  /** L1's providers, with commas between them. */
  readonly l1: string
  /** The folder for batches, witnesses and the record of signatures. */
  readonly data: string
  /** Without a key, the validator is a mirror: it serves the ledger, and signs nothing. */
  readonly keyFile?: string | undefined
  readonly listen: Address
}

/** What a validator has opened before it reads L1. */
interface Parts {
  readonly options: ValidatorOptions
  readonly join: JoinFile
  readonly rules: DeployedSource
  readonly genesis: Batch
  readonly key: ValidatorKeyPair | undefined
  readonly source: Source
  readonly store: BatchStore
  /** The validators' URLs. */
  readonly peers: ReadonlyArray<string>
  /** Checkpoints that the view has read, and the store lacks. The view itself forgets those that are settled. */
  readonly seen: Map<string, CheckpointRegistered>
}

type Starting<A> = Effect.fn.Return<A, Error, NodeServices | Scope.Scope>

const openParts = Effect.fnUntraced(function*(options: ValidatorOptions): Starting<Parts> {
  const join = yield* readJoinFile(options.join)
  const { source: rules, validators = [] } = join
  const unusable = (reason: string) => new ConfigurationUnusable({ path: options.join, reason })
  if (rules === undefined || validators.length === 0) {
    return yield* unusable("this rollup has no `source`, so a sequencer makes its blocks. Sign them with `lignum validator certify`")
  }
  const genesis = genesisBatch(rules.start, join.rollup.price.floor)
  if (genesisCheckpoint(genesis.header.ref, genesis.header.stateRoot).id !== join.genesis) {
    return yield* unusable("`source.start` or the price's floor was changed. Get the file again from the rollup's team")
  }
  const key = options.keyFile === undefined ? undefined : yield* readValidatorKey(options.keyFile)
  const source = yield* openSource(rules, options.source)
  yield* Effect.mapError((yield* FileSystem.FileSystem).makeDirectory(options.data, { recursive: true }), (error) => {
    const reason = systemFault(error)?.reason ?? "it is no folder. Name one with --data"
    return new ConfigurationUnusable({ path: options.data, reason })
  })
  const file = resolve(options.data, "batches.db")
  const store = yield* BatchStore.open(genesis, { ...ledgerTermsOf(join), registry: join.registry, genesis: join.genesis }).pipe(
    Effect.provideContext(yield* Layer.build(layerLedgerFile(file))),
    Effect.catchTag("LedgerMismatch", ({ differences }) => {
      return unusable(`${file} is of another ledger: ${differences.join("; ")}. Name the former file, or another --data`)
    })
  )
  return { options, join, rules, genesis, key, source, store, peers: validators.map(({ url }) => url), seen: new Map() }
})

/** A view that starts from the contracts' state knows its oldest checkpoint without the certificate. */
const unknownCertificate = new QuorumCertificate({ signature: "0x", signers: 0n })

const followCheckpoints = ({ seen, store }: Parts, view: RollupView["Service"]): Effect.Effect<void, StoreFault> =>
  view.changes.pipe(
    Stream.changesWith((one, other) => roundOf(one) === roundOf(other)),
    Stream.runForEach(Effect.fnUntraced(function*(rollup) {
      const oldest = { checkpoint: rollup.behind, certificate: unknownCertificate }
      yield* store.followHead(headOf(rollup), [oldest, ...rollup.beyond, ...seen.values()])
      for (const [id, { at }] of seen) if (at.block <= rollup.block.number) seen.delete(id)
    }))
  )

const openSigner = Effect.fnUntraced(function*({ join, options, store }: Parts, key: ValidatorKeyPair) {
  const record = yield* openSigningRecord(resolve(options.data, "signed.db"))
  const { present } = yield* RollupView
  if (!join.validators?.some(({ publicKey }) => publicKey === key.publicKey)) {
    yield* Effect.logWarning(
      `${options.join} does not list this key. Check --key-file, unless this validator is new: it signs once a hand-over has put it into L1's set`
    )
  }
  return new Signer({ key, pace: { ...join.rollup, ...join.settling }, store, record, l1: yield* L1, present })
})

const batchLoop = Effect.fnUntraced(function*(parts: Parts, signer: Signer | undefined) {
  const { join, options, rules, source, store } = parts
  const { present } = yield* RollupView
  const client = readerOf({ chainId: join.chainId, url: options.l1 })
  const signal = new FinalSignal(signalPort(client, join), join.rollup.parameters, rules.signalDelay)
  const copy = Effect.provide(Effect.flatMap(present, (rollup) => copyFromPeers(parts, rollup)), RemoteLedger.layerHttp)
  const highestSigned = signer?.highestSigned() ?? Effect.succeed(0)
  const maker = new BatchMaker({ rules: join.rollup, source, store, signal, highestSigned, copyFromPeers: copy })
  return Effect.gen(function*() {
    // It would take hours to compute a long history that no prover asks for.
    if ((yield* present).behind.number > store.standing.newest.header.number + keptBatches) yield* copy
    return yield* maker.run()
  })
})

const serve = Effect.fnUntraced(function*(parts: Parts) {
  const { genesis, join, key, options, rules, source, store } = parts
  const view = yield* RollupView
  const signer = key && (yield* openSigner(parts, key))
  const folder = source.witness && witnessFolder(resolve(options.data, "witnesses"))
  const ledger = batchLedger({ genesis: genesis.header, kind: rules.kind, store, folder })
  const routes = Layer.mergeAll(
    Layer.provide(ledgerRoutes, Layer.succeed(LedgerSource, ledger)),
    validatorRoutes(store, signer, (yield* Alarms).changes),
    (yield* startWatch({ program: "validator", join, url: options.l1 })).routes
  )
  const url = yield* listenHttp(routes, options.listen, { ...streamLimits, evicts: true })
  const tip = Effect.map(view.present, (rollup) => rollup.tip.number)
  yield* superviseLoops({
    "checkpoint-follower": followCheckpoints(parts, view),
    "batch-maker": yield* batchLoop(parts, signer),
    ...folder && { "witness-maker": makeWitnesses({ source, store, folder, tip }) }
  })
  const warning = `L1 has not shown the rollup yet. Check that --l1 is chain ${join.chainId}, and has the registry ${join.registry}`
  yield* Effect.forkScoped(Effect.timeoutOrElse(view.present, { duration: "15 seconds", orElse: () => Effect.logWarning(warning) }))
  return url
})

/** Runs a validator until the scope closes. Returns its URL. */
export const startValidator = Effect.fn("startValidator")(function*(options: ValidatorOptions): Starting<string> {
  const parts = yield* openParts(options)
  const base = Context.merge(yield* Layer.build(Alarms.layer), yield* Layer.build(RemoteLedger.layer(parts.peers.join())))
  const view = yield* Layer.build(layerView({ deployment: parts.join, url: options.l1 })).pipe(
    Effect.provideService(RollupMemory, yield* viewFile(resolve(options.data, "l1-view.json"))),
    Effect.provideService(EventListener, (event) => void (event._tag === "CheckpointRegistered" && parts.seen.set(event.checkpoint.id, event))),
    Effect.provideContext(base)
  )
  return yield* Effect.provideContext(serve(parts), Context.merge(base, view))
})
