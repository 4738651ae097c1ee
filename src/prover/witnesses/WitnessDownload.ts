/**
 * Downloads a block's witness file from the ledger, once, and checks its size and hash.
 */
import { Effect, Schema, type Scope, Stream } from "effect"
import { statfs } from "node:fs/promises"
import { join } from "node:path"
import { LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { Rotation } from "../../chains/ledger/Rotation.ts"
import type { Header } from "../../domain/Block.ts"
import type { WitnessFileRef } from "../../domain/BlockWitness.ts"
import { Condition, explainCondition } from "../../domain/Condition.ts"
import { WriteFailed, writeHashed, writing } from "../../platform/files/HashedFile.ts"
import { scratchFolder } from "../../platform/files/ScratchFolder.ts"
import { freeingChunks } from "../../platform/process/Memory.ts"

export interface DownloadOptions {
  /** The folder in which the files are kept while their blocks are proven. */
  readonly folder: string
  /** The largest file, in MiB. */
  readonly limit: number
  /** For how many further files of this size the disk must have room. */
  readonly spare?: number
  /** Lets the ledger's servers take turns. */
  readonly rotation?: Rotation | undefined
}

/** The file is too large, or its size or hash differs from what its witness says. */
export class FileRefused extends Schema.TaggedError<FileRefused>()("FileRefused", { condition: Condition }) {
  override get message(): string {
    return explainCondition(this.condition)
  }
}

export type DownloadError = FileRefused | LedgerUnavailable | WriteFailed

const mebibyte = 2 ** 20

/** What a download leaves free, in bytes. The node's database may be on the same disk. */
const reserve = 64 * mebibyte

/** Fails unless the folder's disk has `size` free bytes beyond a reserve of 64 MiB. */
const expectRoom = Effect.fnUntraced(function*(folder: string, size: number) {
  const { bavail, bsize } = yield* writing(folder, () => statfs(folder))
  const free = Math.max(0, bavail * bsize - reserve)
  if (size <= free) return
  const reason = `its disk is full: the witness file has ${size} bytes, and ${free} are left; free some space`
  return yield* new WriteFailed({ path: folder, reason })
})

/** Ends a stream as soon as it has more than `size` bytes, so that a ledger cannot fill the disk. */
export const endBeyond = (size: number) => <E>(bytes: Stream.Stream<Uint8Array, E>): Stream.Stream<Uint8Array, E> =>
  Stream.suspend(() => {
    let received = 0
    return Stream.takeUntil(bytes, ({ length }) => (received += length) > size)
  })

/**
 * Downloads a block's witness file, and checks its size and hash. Returns its path. The file is deleted when the scope
 * closes.
 */
export const download = Effect.fnUntraced(function*(
  { folder, limit, spare = 0 }: DownloadOptions,
  { number: block }: Header,
  expected: WitnessFileRef
): Effect.fn.Return<string, DownloadError, LedgerSource | Scope.Scope> {
  const { size } = expected
  if (size > limit * mebibyte) {
    return yield* new FileRefused({ condition: { _tag: "WitnessFileTooLarge", block, size, limit } })
  }
  const { witnessFile } = yield* LedgerSource
  if (witnessFile === undefined) {
    return yield* new LedgerUnavailable({ number: block, reason: "it serves no witness files" })
  }
  const path = join(yield* scratchFolder(folder), `witness-${block}`)
  yield* expectRoom(folder, size * (1 + spare))
  const found = yield* writeHashed(path, witnessFile(block).pipe(endBeyond(size), freeingChunks))
  if (found.size === size && found.sha256 === expected.sha256) return path
  return yield* new FileRefused({ condition: { _tag: "WitnessFileDiffers", block, expected, found } })
})
