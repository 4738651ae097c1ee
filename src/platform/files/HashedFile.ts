/**
 * Writes a stream to a file and hashes it on the way, with only one chunk in memory at a time.
 */
import { Effect, Schema, Stream } from "effect"
import { createHash } from "node:crypto"
import { open } from "node:fs/promises"
import type { Bytes32 } from "../../domain/Hash.ts"
import { reasonOf } from "../errors/SystemFault.ts"
import { passToOwner } from "./Ownership.ts"
import { transience, transienceOf } from "../errors/Transient.ts"

/** A file or folder cannot be written, for instance because its disk is full. */
export class WriteFailed extends Schema.TaggedError<WriteFailed>()("WriteFailed", {
  path: Schema.String,
  reason: Schema.String,
  ...transience
}) {
  override get message(): string {
    return `cannot write ${this.path}: ${this.reason}`
  }
}

/** Explains the error of an operation that writes to a path. */
export const writeFailed = (path: string) => (error: unknown): WriteFailed =>
  new WriteFailed({ path, reason: reasonOf(error), ...transienceOf(error) })

/** Runs an operation that writes to a path, and explains its failure. */
export const writing = <A>(path: string, write: () => Promise<A>): Effect.Effect<A, WriteFailed> =>
  Effect.tryPromise({ try: write, catch: writeFailed(path) })

export interface Written {
  readonly size: number
  readonly sha256: Bytes32
}

/**
 * Replaces a file's content with a stream, and returns its size and SHA-256. After a failure, the file has the bytes up
 * to there.
 *
 * @param durable whether the bytes must survive a power cut
 */
export const writeHashed = Effect.fnUntraced(function*<E, R>(
  path: string,
  bytes: Stream.Stream<Uint8Array, E, R>,
  { durable = false }: { readonly durable?: boolean } = {}
) {
  const file = yield* Effect.acquireRelease(
    writing(path, () => open(path, "w")),
    (file) => Effect.ignore(writing(path, () => file.close()))
  )
  passToOwner(path)
  const hash = createHash("sha256")
  let size = 0
  yield* Stream.runForEach(bytes, (chunk) => {
    hash.update(chunk)
    size += chunk.length
    return writing(path, () => file.appendFile(chunk))
  })
  if (durable) yield* writing(path, () => file.sync())
  const written: Written = { size, sha256: `0x${hash.digest("hex")}` }
  return written
}, Effect.scoped)
