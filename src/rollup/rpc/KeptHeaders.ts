/**
 * Keeps the headers of each tag's last reading in a file, so that a restart needs no validator.
 *
 * The file is a cache that needs no trust: a header counts only if L1 confirms its hash. So a stale or a foreign file
 * has no effect, and a damaged one counts as empty.
 */
import { Effect, FileSystem, Schema, Semaphore } from "effect"
import { Header } from "../../domain/Block.ts"
import { writeJson } from "../../platform/config/ConfigurationFile.ts"
import { describeError } from "../../platform/errors/InnermostReason.ts"
import type { SettledTag } from "./TaggedRequest.ts"

const HeadersByTag = Schema.toCodecJson(Schema.Struct({ finalized: Schema.Array(Header), safe: Schema.Array(Header) }))
type HeadersByTag = typeof HeadersByTag.Type

export interface KeptHeaders {
  /** Returns the headers of both tags, because `finalized` later reaches the header of `safe`. */
  readonly all: () => ReadonlyArray<Header>
  /** Replaces a tag's headers, unless none are given. A failed write is logged, and repeated at the next call. */
  readonly keep: (tag: SettledTag, headers: ReadonlyArray<Header>) => Effect.Effect<void>
}

export const openKeptHeaders = Effect.fnUntraced(function*(
  path: string
): Effect.fn.Return<KeptHeaders, never, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const oneWriter = yield* Semaphore.make(1)
  let stored = yield* Effect.orElseSucceed(fs.readFileString(path), () => "")
  let kept = yield* Effect.orElseSucceed(
    Schema.decodeEffect(Schema.fromJsonString(HeadersByTag))(stored),
    (): HeadersByTag => ({ finalized: [], safe: [] })
  )
  let hasWarned = false

  const store = Effect.gen(function*() {
    const json = Schema.encodeSync(HeadersByTag)(kept)
    const text = JSON.stringify(json)
    if (text === stored) return
    yield* Effect.provideService(writeJson(path, json), FileSystem.FileSystem, fs)
    stored = text
    hasWarned = false
  }).pipe(Effect.catch((error) => {
    if (hasWarned) return Effect.void
    hasWarned = true
    return Effect.logWarning(
      `cannot write ${path}: ${describeError(error)}. After a restart, the tags will need a validator. ` +
        "Make that folder writable, or set XDG_STATE_HOME"
    )
  }))

  return {
    all: () => [...kept.finalized, ...kept.safe],
    keep: (tag, headers) =>
      oneWriter.withPermit(Effect.suspend(() => {
        if (headers.length > 0) kept = { ...kept, [tag]: headers }
        return store
      }))
  }
})
