/**
 * Keeps large files from filling a disk that databases need, too.
 */
import { Effect } from "effect"
import { statfs } from "node:fs/promises"
import { WriteFailed, writing } from "./HashedFile.ts"

export const diskFull = "the disk is nearly full"

/** The bytes that even the most urgent file leaves free. */
export const minFreeBytes = 2e8

/** Fails unless the disk that holds `path` has more than `bytes` free. */
export const expectFree = (path: string, bytes: number): Effect.Effect<void, WriteFailed> =>
  Effect.flatMap(writing(path, () => statfs(path)), ({ bavail, bsize }) => {
    if (bavail * bsize > bytes) return Effect.void
    return Effect.fail(
      new WriteFailed({ path, reason: `${diskFull}, with less than ${Math.round(bytes / 1e6)} MB free` })
    )
  })
