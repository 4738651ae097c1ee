/**
 * Reads the small text files that people save: configurations, keys and passwords.
 */
import { Effect, FileSystem } from "effect"
import { createReadStream } from "node:fs"
import { buffer } from "node:stream/consumers"
import { innermostReason } from "../errors/InnermostReason.ts"
import { systemFault } from "../errors/SystemFault.ts"

const maxBytes = 2 ** 20

export const tooLarge = "it is larger than 1 MB: check that this is the right file"

/** Reads a file of at most 1 MB. Fails with the reason, for a message. */
export const readSmallFile = Effect.fnUntraced(
  function*(path: string): Effect.fn.Return<Uint8Array, string, FileSystem.FileSystem> {
    const fs = yield* FileSystem.FileSystem
    const explain = (error: unknown): string => systemFault(error)?.reason ?? innermostReason(error)
    const { size, type } = yield* Effect.mapError(fs.stat(path), explain)
    if (Number(size) > maxBytes) return yield* Effect.fail(tooLarge)
    // A pipe or a device has no size, and may have no end.
    const bytes = type === "File"
      ? yield* Effect.mapError(fs.readFile(path), explain)
      : yield* Effect.tryPromise({
        try: (signal) => buffer(createReadStream(path, { end: maxBytes, signal })),
        catch: explain
      })
    return bytes.length > maxBytes ? yield* Effect.fail(tooLarge) : bytes
  }
)
