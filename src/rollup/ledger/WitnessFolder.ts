/**
 * The folder in which a rollup's own ledger keeps witness files. Each is named by its block's number,
 * so the file of a replaced block (CP-4) gives way to that of the new one.
 */
import * as NodeStream from "@effect/platform-node/NodeStream"
import { Effect, Schema, Stream } from "effect"
import { createHash } from "node:crypto"
import { createReadStream } from "node:fs"
import { open, readdir, rename, rm } from "node:fs/promises"
import { join } from "node:path"
import { createGzip } from "node:zlib"
import { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import { WitnessFileRef } from "../../domain/BlockWitness.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { diskFull, expectFree } from "../../platform/files/FreeSpace.ts"
import { writeHashed, writing } from "../../platform/files/HashedFile.ts"
import { makeFolderSync } from "../../platform/files/Ownership.ts"

/** The bytes of a witness file, such as `FileSystem.stream(path)`. They are read once. */
export type WitnessBytes = Stream.Stream<Uint8Array, unknown>

/** Size and hash of a witness, and those of its file if that is compressed. */
export const StoredWitness = Schema.Struct({ ...WitnessFileRef.fields, gzip: Schema.optionalKey(WitnessFileRef) })
export type StoredWitness = typeof StoredWitness.Type

export interface PutOptions {
  readonly gzip?: boolean
  /** The bytes of the disk that the file must leave free. */
  readonly keepFree?: number
}

export interface WitnessFolder {
  /** Stores a block's file so that it survives a power cut. After a failure, the former file is still there. */
  readonly put: (
    number: BlockNumber,
    bytes: WitnessBytes,
    options?: PutOptions
  ) => Effect.Effect<StoredWitness, LedgerUnavailable>
  /** The bytes as they are stored, from a position on. */
  readonly read: (number: BlockNumber, start?: number) => Stream.Stream<Uint8Array, LedgerUnavailable>
  /** The numbers of the blocks that have a file. */
  readonly list: Effect.Effect<ReadonlyArray<number>, Error>
  /** Deletes the files of the blocks before a number. */
  readonly forgetBefore: (number: number) => Effect.Effect<void>
}

/** Flushes a folder's entries to disk with fsync, so that a rename in it survives a power cut. */
const syncFolder = async (folder: string): Promise<void> => {
  const handle = await open(folder)
  await handle.sync().finally(() => handle.close())
}

/** Returns a function that turns an error into `LedgerUnavailable` for a block, with `what` before the cause. */
const unavailable = (number: BlockNumber, what: string) => (error: unknown): LedgerUnavailable =>
  new LedgerUnavailable({ number, reason: `${what}: ${systemFault(error)?.reason ?? innermostReason(error)}` })

export const isDiskFull = ({ reason }: LedgerUnavailable): boolean => reason.includes(diskFull)

/**
 * Makes a stream fail if less than `keepFree` bytes of the disk are free. It checks before the first byte and before
 * each chunk.
 */
const leavingFree = (path: string, keepFree: number, bytes: WitnessBytes): WitnessBytes => {
  const check = Effect.mapError(expectFree(path, keepFree), ({ reason }) => reason)
  return keepFree === 0 ? bytes : Stream.unwrap(Effect.as(check, Stream.tap(bytes, () => check)))
}

/**
 * The compression of witness files. Every node can read gzip, and higher levels take much longer for a witness's hashes
 * and save little.
 */
const fastGzip = { evaluate: () => createGzip({ level: 1, chunkSize: 2 ** 20 }) }

/**
 * Writes a witness durably to a file, gzipped if asked. Returns the size and SHA-256 of the witness, and of the
 * compressed file.
 */
const write = Effect.fnUntraced(function*(
  path: string,
  bytes: WitnessBytes,
  { gzip = false, keepFree = 0 }: PutOptions
): Effect.fn.Return<StoredWitness, unknown> {
  const store = (stored: WitnessBytes) => writeHashed(path, leavingFree(path, keepFree, stored), { durable: true })
  if (!gzip) return yield* store(bytes)
  const hash = createHash("sha256")
  let size = 0
  const counted = Stream.map(bytes, (chunk) => {
    hash.update(chunk)
    size += chunk.length
    return chunk
  })
  const file = yield* store(NodeStream.pipeThroughDuplex(counted, fastGzip))
  return { size, sha256: `0x${hash.digest("hex")}`, gzip: file }
})

/** Lists a folder's entries, or returns none if the folder does not exist. */
const namesIn = (folder: string): Promise<ReadonlyArray<string>> =>
  readdir(folder).catch((error: NodeJS.ErrnoException) => error.code === "ENOENT" ? [] : Promise.reject(error))

/** Returns the store of witness files in a folder, which is made with its first file. */
export const witnessFolder = (folder: string): WitnessFolder => ({
  put: (number, bytes, options = {}) => {
    const partial = join(folder, `${number}.partial`)
    return Effect.gen(function*() {
      yield* writing(folder, async () => makeFolderSync(folder))
      const file = yield* write(partial, bytes, options)
      yield* writing(folder, () => rename(partial, join(folder, String(number))).then(() => syncFolder(folder)))
      return file
    }).pipe(
      Effect.onError(() => Effect.ignore(writing(partial, () => rm(partial, { force: true })))),
      Effect.mapError(unavailable(number, "its witness file cannot be stored"))
    )
  },

  read: (number, start = 0) =>
    Stream.suspend(() =>
      Stream.fromAsyncIterable<Uint8Array, LedgerUnavailable>(
        createReadStream(join(folder, String(number)), { start }),
        unavailable(number, `the witness file of block ${number} cannot be read`)
      )
    ),

  list: writing(folder, async () => (await namesIn(folder)).map(Number).filter(Number.isInteger)),

  forgetBefore: (number) =>
    writing(folder, async () => {
      const names = await namesIn(folder)
      for (const name of names.filter((each) => Number.parseInt(each) < number))
        await rm(join(folder, name), { force: true })
    }).pipe(Effect.catch(({ reason }) => Effect.logWarning(`cannot delete old witness files in ${folder}: ${reason}`)))
})
