/**
 * The folder in which a rollup's own ledger keeps witness files. Each is named by its block's number,
 * so the file of a replaced block (CP-4) gives way to that of the new one.
 */
import { Effect, Stream } from "effect"
import { createReadStream } from "node:fs"
import { mkdir, open, readdir, rename, rm } from "node:fs/promises"
import { join } from "node:path"
import { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { WitnessFileRef } from "../../domain/BlockWitness.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { writeHashed, writing } from "../../platform/files/HashedFile.ts"

/** The bytes of a witness file, such as `FileSystem.stream(path)`. They are read once. */
export type WitnessBytes = Stream.Stream<Uint8Array, unknown>

export interface WitnessFolder {
  /** Stores a block's file so that it survives a power cut. Only one call may run at a time. */
  readonly put: (number: BlockNumber, bytes: WitnessBytes) => Effect.Effect<WitnessFileRef, LedgerUnavailable>
  readonly read: (number: BlockNumber) => Stream.Stream<Uint8Array, LedgerUnavailable>
  /** Deletes the files of the blocks before a number. */
  readonly forgetBefore: (number: number) => Effect.Effect<void>
}

const syncFolder = async (folder: string): Promise<void> => {
  const handle = await open(folder)
  await handle.sync().finally(() => handle.close())
}

const unavailable = (number: BlockNumber, what: string) => (error: unknown): LedgerUnavailable =>
  new LedgerUnavailable({ number, reason: `${what}: ${systemFault(error)?.reason ?? innermostReason(error)}` })

/** The folder is made with its first file. */
export const witnessFolder = (folder: string): WitnessFolder => ({
  put: (number, bytes) => {
    const partial = join(folder, "partial")
    return Effect.gen(function*() {
      yield* writing(folder, () => mkdir(folder, { recursive: true }))
      const file = yield* writeHashed(partial, bytes, { durable: true })
      yield* writing(folder, () => rename(partial, join(folder, String(number))).then(() => syncFolder(folder)))
      return file
    }).pipe(
      Effect.onError(() => Effect.ignore(writing(partial, () => rm(partial, { force: true })))),
      Effect.mapError(unavailable(number, "its witness file cannot be stored"))
    )
  },

  read: (number) =>
    Stream.suspend(() =>
      Stream.fromAsyncIterable<Uint8Array, LedgerUnavailable>(
        createReadStream(join(folder, String(number))),
        unavailable(number, `the witness file of block ${number} cannot be read`)
      )
    ),

  forgetBefore: (number) =>
    writing(folder, async () => {
      const names = await readdir(folder).catch(() => [])
      for (const name of names.filter((each) => Number(each) < number)) await rm(join(folder, name), { force: true })
    }).pipe(Effect.catch(({ reason }) => Effect.logWarning(`cannot delete old witness files in ${folder}: ${reason}`)))
})
