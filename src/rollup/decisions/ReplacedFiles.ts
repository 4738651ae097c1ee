/**
 * Keeps a copy of each file of a decision, and of each `join.json`, that a later command replaces.
 *
 * Refusing to replace it would break scripts, and delay an urgent switch-off. And L1 cannot tell whether a file is
 * still needed: it may wait for signatures, or belong to another rollup. So every file is kept.
 */
import { Effect, FileSystem, Schema } from "effect"
import { dirname, join, parse } from "node:path"
import { keccak256 } from "viem"
import { JoinFile, readJoinFile, writeJoinFile } from "../../chains/JoinFile.ts"
import { fingerprintOf, matchFingerprint, withEarlierValues } from "../../chains/link/Fields.ts"
import { reasonOf } from "../../platform/errors/SystemFault.ts"
import { publishedLinkOf } from "../link/Link.ts"
import { refuse } from "./Proposal.ts"
import type { FileStep } from "./RollupFiles.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"
import { makeFolder } from "../../platform/files/Ownership.ts"

/** Copies a file before it is replaced, to a name such as `replaced/proposal.hand-over.1f0c22ab.json`. */
export const keepCopy = Effect.fnUntraced(function*(path: string, label: string): FileStep<void> {
  const fs = yield* FileSystem.FileSystem
  const bytes = yield* fs.readFile(path)
  const copy = join(dirname(path), "replaced", `${parse(path).name}.${label}.${keccak256(bytes).slice(2, 10)}.json`)
  const folder = dirname(copy)
  yield* makeFolder(folder).pipe(
    Effect.andThen(writeDurably(copy, bytes)),
    Effect.mapError((error) =>
      refuse(`cannot keep the earlier ${path} in the folder ${folder}: ${reasonOf(error)}. Move it away, and try again`)
    )
  )
  yield* Effect.logInfo(`the earlier ${path} is kept as ${copy}`)
})

/** Writes a new `join.json`, keeps a copy of the old one, and warns if the rollup's link changes. */
export const replaceJoinFile = Effect.fnUntraced(function*(path: string, stated: JoinFile): FileStep<void> {
  const before = yield* Effect.orElseSucceed(readJoinFile(path), () => undefined)
  const next = before === undefined ? stated : withEarlierValues(stated, before)
  const isSame = before !== undefined && Schema.toEquivalence(JoinFile)(before, next)
  if (!isSame && (yield* (yield* FileSystem.FileSystem).exists(path))) yield* keepCopy(path, "earlier")
  yield* writeJoinFile(path, next)
  const link = publishedLinkOf(path, next)
  if (before === undefined || link === undefined || matchFingerprint(next, fingerprintOf(before))) return
  yield* Effect.logWarning(`newcomers can no longer use the rollup's earlier link. Publish the new one: ${link}`)
})
