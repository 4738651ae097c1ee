/**
 * Finds the wait that a team has promised. `join.json` does not have it, because older nodes refuse a new field there.
 */
import { type Duration, Effect, type FileSystem, Schema } from "effect"
import { dirname, resolve } from "node:path"
import { PositiveDuration } from "../../domain/FiniteDuration.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"

const Promised = Schema.Struct({ settleWithin: Schema.optionalKey(PositiveDuration) })

/** From the `rollup.json` beside a `join.json`. Most operators have none, and go by the sizes. */
export const settleWithinBeside = (
  join: string
): Effect.Effect<Duration.Duration | undefined, never, FileSystem.FileSystem> =>
  readDocument(resolve(dirname(join), "rollup.json")).pipe(
    Effect.flatMap((document) => decodeDocument(Promised, document, "ignore")),
    Effect.match({ onSuccess: ({ settleWithin }) => settleWithin, onFailure: () => undefined })
  )
