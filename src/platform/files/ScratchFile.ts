/**
 * A temporary file for data that would fill the memory.
 *
 * It loses its name as soon as it is open, so the system frees its space even if the process is killed. It is made
 * with its first bytes, so one that stays empty costs nothing.
 */
import { Effect, type Scope, Stream } from "effect"
import { randomUUID } from "node:crypto"
import { type FileHandle, open, unlink } from "node:fs/promises"
import { join } from "node:path"
import { expectFree, minFreeBytes } from "./FreeSpace.ts"
import { type WriteFailed, writing } from "./HashedFile.ts"

const chunkBytes = 2 ** 20

export class ScratchFile {
  size = 0
  readonly #folder: string
  #handle: FileHandle | undefined

  private constructor(folder: string) {
    this.#folder = folder
  }

  /** Creates an empty scratch file for `folder`, whose space is freed when the scope closes. */
  static in(folder: string): Effect.Effect<ScratchFile, never, Scope.Scope> {
    return Effect.acquireRelease(Effect.sync(() => new ScratchFile(folder)), (file) => file.clear)
  }

  /** Appends bytes. Fails before the disk is full, because databases may share it. */
  append(bytes: Uint8Array): Effect.Effect<void, WriteFailed> {
    const write = writing(this.#folder, async () => {
      await (this.#handle ?? await this.#open()).appendFile(bytes)
      this.size += bytes.length
    })
    return Effect.andThen(expectFree(this.#folder, minFreeBytes + bytes.length), Effect.uninterruptible(write))
  }

  /** Reads up to `length` bytes from the offset `start`. Call it only after bytes were appended. */
  read(start: number, length: number): Effect.Effect<Buffer, WriteFailed> {
    return writing(this.#folder, async () => {
      const { buffer, bytesRead } = await this.#handle!.read(Buffer.allocUnsafe(length), 0, length, start)
      return buffer.subarray(0, bytesRead)
    })
  }

  /** Streams the whole file from its start, in chunks of up to 1 MiB. */
  readonly chunks: Stream.Stream<Buffer, WriteFailed> = Stream.unfold(0, (start) => {
    if (start >= this.size) return Effect.undefined
    return Effect.map(this.read(start, chunkBytes), (chunk) => [chunk, start + chunk.length] as const)
  })

  /** Frees the space. The file is then empty, and can be written again. */
  readonly clear: Effect.Effect<void> = Effect.suspend(() => {
    const handle = this.#handle
    this.#handle = undefined
    this.size = 0
    return handle === undefined ? Effect.void : Effect.ignore(writing(this.#folder, () => handle.close()))
  })

  /** Creates the file with mode 600 and unlinks it at once, so that only the open handle keeps it. */
  async #open(): Promise<FileHandle> {
    const path = join(this.#folder, `.lignum-${randomUUID()}`)
    const handle = this.#handle = await open(path, "ax+", 0o600)
    await unlink(path)
    return handle
  }
}
