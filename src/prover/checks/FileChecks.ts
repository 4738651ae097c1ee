/**
 * Checks the files of a node. A node that starts meets the same faults itself.
 */
import { Effect, FileSystem, Layer } from "effect"
import { statfs } from "node:fs/promises"
import { dirname, join } from "node:path"
import { type Condition, NodeUnfit } from "../../domain/Condition.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { expectStoreOf } from "../node/EmbeddedStore.ts"
import { keyFolders, type NodeConfig } from "../node/NodeConfig.ts"
import { checkDataFolder, storeFile } from "../node/NodeFiles.ts"
import { expectKeysOf } from "../node/ProofPorts.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { find as findProver } from "../../proofs/groth16/ExternalProver.ts"
import { readSecret } from "../../platform/net/SecureSocket.ts"
import { layerSqlite, SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../store/SqliteDatabase.ts"
import * as SqlStore from "../store/SqlStore.ts"
import type { Check } from "./Check.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"

/** An error whose message may end with a remedy. */
interface Failure {
  readonly message: string
  readonly cure?: string | undefined
}

/** The condition behind an error with which a node refuses to start. */
const conditionOf = (error: Failure): Condition => {
  if (error instanceof NodeUnfit) return error.condition
  const { cure = "Fix that, or name another file in the configuration.", message } = error
  return {
    _tag: "FileUnusable",
    problem: message.endsWith(`. ${cure}`) ? message.slice(0, -2 - cure.length) : message,
    cure
  }
}

/** A check that does what a starting node does, and finds the condition with which that fails. */
export const attemptCheck = <R>(
  subject: string,
  attempt: Effect.Effect<unknown, Failure, R>,
  needs?: string
): Check<R> => ({
  subject,
  ...(needs === undefined ? {} : { needs }),
  look: Effect.match(attempt, { onSuccess: () => undefined, onFailure: conditionOf })
})

/**
 * Fails with `Unchecked` unless one of the proving-key folders can be read. Checks that skip unreadable folders use it.
 */
export const expectKeyFolder = (proving: NodeConfig["proving"]): Effect.Effect<undefined, Unchecked> =>
  Effect.flatMap(Effect.forEach(keyFolders(proving), (folder) => Effect.isSuccess(readKeyFolder(folder))), (read) => {
    return read.includes(true)
      ? Effect.undefined
      : new Unchecked({ reason: "the node has no proving-key folder that it can read" })
  })

/** The folder itself, or the nearest one above it that exists. */
const existing = Effect.fnUntraced(function*(folder: string) {
  const fs = yield* FileSystem.FileSystem
  let found = folder
  while (!(yield* Effect.orElseSucceed(fs.exists(found), () => false)) && dirname(found) !== found)
    found = dirname(found)
  return found
})

const mostlyFull = 1e9

/** Checks whether the disk of the data folder has room left. */
export const diskCheck = (data: string): Check<FileSystem.FileSystem> => ({
  subject: "the disk",
  remark: Effect.mapBoth(Effect.flatMap(existing(data), (folder) => Effect.tryPromise(() => statfs(folder))), {
    onSuccess: ({ bavail, bsize }) => `${Math.floor(bavail * bsize / 1e9)} GB are free`,
    onFailure: () => new Unchecked({ reason: "its file system does not tell the free space" })
  }),
  look: Effect.gen(function*(): Effect.fn.Return<Condition | undefined, unknown, FileSystem.FileSystem> {
    const folder = yield* existing(data)
    const { bavail, bsize } = yield* Effect.tryPromise(() => statfs(folder))
    return bavail * bsize < mostlyFull ? { _tag: "DiskLow", folder, free: bavail * bsize } : undefined
  }).pipe(Effect.orElseSucceed(() => undefined))
})

/** Opens the store of a node that does not run. */
export const storeOf = (file: string) =>
  SqlStore.layer.pipe(
    Layer.provide(SqliteDatabase.layer),
    Layer.provide(layerSqlite(file, { exclusive: true, busyTimeout: "0 millis" }))
  )

/** Opens the node's database, unless a running node uses it. Creates nothing. */
const openStore = Effect.fnUntraced(function*(data: string, deployment: Deployment) {
  const fs = yield* FileSystem.FileSystem
  const file = join(data, storeFile)
  yield* checkDataFolder(data)
  if (!(yield* Effect.orElseSucceed(fs.exists(file), () => false))) {
    const folder = yield* existing(data)
    const unusable = (error: unknown) => ({
      message: `cannot use the data folder ${data}: ${systemFault(error)?.reason ?? String(error)}`
    })
    // A file has no entries to read.
    return yield* Effect.mapError(
      Effect.andThen(fs.readDirectory(folder), fs.access(folder, { writable: true })),
      unusable
    )
  }
  yield* expectStoreOf(deployment, data).pipe(
    Effect.provide(storeOf(file)),
    Effect.catchIf((error) => error instanceof SqliteOpenError && error.reason === "InUse", () => Effect.void)
  )
})

/** Returns the checks of the files in the configuration, except for the L1 key. */
export const fileChecks = (
  { data, l1, proving, rpc }: NodeConfig,
  deployment: Deployment
): ReadonlyArray<Check<FileSystem.FileSystem>> => [
  {
    ...attemptCheck(
      "the proving keys",
      expectKeysOf(deployment, { contracts: l1.addressesFile, url: l1.url }, proving)
    ),
    remark: expectKeyFolder(proving)
  },
  ...(proving.command === undefined ? [] : [attemptCheck("the external prover", findProver(proving.command))]),
  attemptCheck("the data folder", openStore(data, deployment)),
  ...(rpc === undefined ? [] : [attemptCheck("the secret of `rpc`", readSecret(rpc.secretFile))])
]
