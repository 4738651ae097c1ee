/**
 * Gives a process's proof systems their witness files, from the rollup's ledger.
 */
import { Context, Duration, Effect, Equal, Exit, Layer, Scope } from "effect"
import { askAny } from "../../chains/ledger/Failover.ts"
import { askingLedger } from "../../chains/ledger/Follower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import type { Header } from "../../domain/Block.ts"
import type { WitnessFileRef } from "../../domain/BlockWitness.ts"
import { removeAbandoned, temporaryDisk } from "../../platform/files/ScratchFolder.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { ProvingFailed } from "../../proofs/ProofSystem.ts"
import { type FetchWitnessFile, WitnessFiles } from "../../proofs/WitnessFile.ts"
import { type NodeConfig } from "../node/NodeConfig.ts"
import { defaultMaxWitnessFile } from "../../chains/JoinFile.ts"
import { download, type DownloadError, type DownloadOptions } from "./Download.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { WitnessParts } from "../../proofs/command/MissingParts.ts"
import { partsFrom } from "./LedgerParts.ts"

/** Delays between downloads that break. They are longer than for other questions, which cost less. */
const downloadAgain = { first: "500 millis", longest: "30 seconds" } as const

/** Keeps a download until the caller's scope closes, but deletes a failed one at once. */
const attempt = Effect.fnUntraced(function*(options: DownloadOptions, header: Header, file: WitnessFileRef) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  return yield* download(options, header, file).pipe(
    Scope.provide(scope),
    Effect.onError(() => Scope.close(scope, Exit.void))
  )
})

/** A job names the file that the ledger had when the job was made. The ledger may have corrected that name since, or this server has other bytes. */
const fetchCurrent = (options: DownloadOptions, header: Header, file: WitnessFileRef) =>
  Effect.catchTag(
    attempt(options, header, file),
    "FileRefused",
    Effect.fnUntraced(function*(refusal) {
      const now = yield* (yield* LedgerSource).witness(header.number)
      if (now.header.hash !== header.hash) {
        const reason = "the ledger has replaced the block, and its witness file with it"
        return yield* new ProvingFailed({ subject: `block ${header.number}`, reason, retry: true, byLedger: true })
      }
      if (now.file === undefined || Equal.equals(now.file, file)) return yield* refusal
      return yield* attempt(options, header, now.file)
    })
  )

/** A download takes long, so no second server is asked meanwhile. */
const fetchFromAny = Effect.fnUntraced(function*(options: DownloadOptions, header: Header, file: WitnessFileRef) {
  const fetch = fetchCurrent(options, header, file)
  return yield* askAny(yield* LedgerSource, (server) => Effect.provideService(fetch, LedgerSource, server), Duration.infinity)
})

/** Another attempt or host may succeed, unless the file is above the limit. */
const asFailure = ({ number }: Header) => (error: DownloadError | ProvingFailed): ProvingFailed =>
  error._tag === "ProvingFailed" ? error : new ProvingFailed({
    subject: `block ${number}`,
    reason: error.message,
    retry: error._tag !== "FileRefused" || error.condition._tag !== "WitnessFileTooLarge",
    byLedger: error._tag !== "WriteFailed"
  })

/** For a command: fails if the ledger is out of reach. */
export const fetchOnce = Effect.fnUntraced(function*(options: DownloadOptions) {
  const ledger = yield* LedgerSource
  const fetch: FetchWitnessFile = (header, file) =>
    fetchFromAny(options, header, file).pipe(
      Effect.mapError(asFailure(header)),
      Effect.provideService(LedgerSource, ledger)
    )
  return fetch
})

/** For a node: waits for the ledger, because an outage must not count against the job (ND-4), and raises alarms. */
export const fetchPatiently = Effect.fnUntraced(function*(options: DownloadOptions) {
  const services = Context.pick(LedgerSource, Alarms)(yield* Effect.context<LedgerSource | Alarms>())
  const alarms = yield* Alarms

  const fetch: FetchWitnessFile = Effect.fnUntraced(function*(header, file) {
    const { number } = header
    const source = `the file of block ${number}`
    const asking = askingLedger(`witness file of block ${number}`)
    return yield* fetchFromAny(options, header, file).pipe(
      retry({
        ...asking,
        pause: downloadAgain,
        while: ({ _tag }) => _tag === "LedgerUnavailable",
        alarm: (error) => error._tag === "LedgerUnavailable" ? asking.alarm?.(error) : undefined
      }),
      Effect.tapErrorTag("FileRefused", ({ condition }) => alarms.observe(source, condition)),
      Effect.tap(alarms.observe(source, undefined)),
      Effect.mapError(asFailure(header))
    )
  }, Effect.provideContext(services))
  return fetch
})

/** The ledger, and the data folder of the process if it has one. */
export type FileSettings = Pick<NodeConfig, "ledger"> & { readonly data?: string | undefined }

/** Deletes the files that crashed processes left behind. Returns the context in which proofs get their files. */
export const witnessFilesFrom = Effect.fnUntraced(function*<R>(
  { data = temporaryDisk(), ledger: { maxWitnessFile = defaultMaxWitnessFile, url } }: FileSettings,
  fetcher: (options: DownloadOptions) => Effect.Effect<FetchWitnessFile, never, R>
) {
  yield* removeAbandoned(data)
  const ledger = yield* Layer.build(RemoteLedger.layer(url))
  const fetch = yield* Effect.provideContext(fetcher({ folder: data, limit: maxWitnessFile }), ledger)
  return Context.add(Context.make(WitnessFiles, fetch), WitnessParts, partsFrom(Context.get(ledger, LedgerSource)))
})
