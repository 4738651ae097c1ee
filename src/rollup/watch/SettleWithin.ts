/**
 * Finds the wait that a team has promised. An older `join.json` does not get that field, because older nodes refuse it.
 */
import { type Duration, Effect, type FileSystem, Schema } from "effect"
import { dirname, resolve } from "node:path"
import { PositiveDuration } from "../../domain/FiniteDuration.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"

const Promised = Schema.Struct({ settleWithin: Schema.optionalKey(PositiveDuration) })

/** From the `rollup.json` beside a `join.json`. Only the team has that file. */
export const settleWithinBeside = (
  join: string
): Effect.Effect<Duration.Duration | undefined, never, FileSystem.FileSystem> =>
  readDocument(resolve(dirname(join), "rollup.json")).pipe(
    Effect.flatMap((document) => decodeDocument(Promised, document, "ignore")),
    Effect.match({ onSuccess: ({ settleWithin }) => settleWithin, onFailure: () => undefined })
  )
