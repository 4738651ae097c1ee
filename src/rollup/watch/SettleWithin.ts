/**
 * Finds the wait that a team has promised. If `join.json` lacks it, the `rollup.json` beside it may state it.
 */
import { type Duration, Effect, Equal, type FileSystem, Schema, type Scope } from "effect"
import { dirname, resolve } from "node:path"
import type { Condition } from "../../domain/Condition.ts"
import { PositiveDuration } from "../../domain/FiniteDuration.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { explainKept, followFile } from "../../platform/config/FollowedFile.ts"

const Promised = Schema.Struct({ settleWithin: Schema.optionalKey(PositiveDuration) })

export const besideOf = (join: string): string => resolve(dirname(join), "rollup.json")

const readWait = (path: string): Effect.Effect<Duration.Duration | undefined, Error, FileSystem.FileSystem> =>
  readDocument(path).pipe(
    Effect.flatMap((document) => decodeDocument(Promised, document, "ignore")),
    Effect.map(({ settleWithin }) => settleWithin)
  )

/** From the `rollup.json` beside a `join.json`. Only the team has that file. */
export const settleWithinBeside = (
  join: string
): Effect.Effect<Duration.Duration | undefined, never, FileSystem.FileSystem> =>
  Effect.orElseSucceed(readWait(besideOf(join)), () => undefined)

/** Warns while that file promises another wait than the one that a running program has taken from it. */
export const followSettleWithin = (
  join: string,
  taken: Duration.Duration | undefined
): Effect.Effect<void, never, FileSystem.FileSystem | Scope.Scope> => {
  const path = besideOf(join)
  const take = (wait: typeof taken) =>
    Effect.succeed(explainKept(path, Equal.equals(wait, taken) ? [] : ["settleWithin"]))
  const alarm = (reason: string): Condition => ({ _tag: "FileNotFollowed", file: "rollup.json", reason })
  return taken === undefined ? Effect.void : followFile({ name: "rollup.json", read: readWait(path), take, alarm })
}
