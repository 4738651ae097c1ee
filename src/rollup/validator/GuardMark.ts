/**
 * Tells the data folders that are older than `guardWitnesses` from the others.
 *
 * An update of lignum must not stop the witnesses of a rollup that settles, so such a validator only gets the alarm.
 * Stored witnesses alone do not show that: a new validator has some too, when it restarts beside another node.
 */
import { Effect, FileSystem } from "effect"
import { resolve } from "node:path"

/** Marks a folder without witnesses as new. A full disk must not stop the validator for that. */
export const isOlderThanGuard = Effect.fnUntraced(function*(
  data: string,
  hasWitnesses: boolean
): Effect.fn.Return<boolean, never, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const mark = resolve(data, "guards-node")
  if (hasWitnesses) return !(yield* Effect.orElseSucceed(fs.exists(mark), () => false))
  yield* Effect.ignore(fs.writeFileString(mark, ""))
  return false
})
