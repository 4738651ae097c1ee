/**
 * Runs several statements with as few round trips as possible.
 */
import { Effect } from "effect"
import type { SqlError, Statement } from "effect/sql"
import type { Database } from "./Database.ts"

/** Runs statements that do not depend on each other: as one statement on Postgres, one after the other on SQLite. */
export const inOneTrip = (
  { dialect, sql }: Database["Service"],
  statements: ReadonlyArray<Statement.Statement<unknown>>
): Effect.Effect<void, SqlError.SqlError> => {
  if (dialect === "sqlite" || statements.length < 2)
    return Effect.forEach(statements, (each) => each, { discard: true })
  const parts = statements.slice(0, -1).map((each, at) => sql`${sql.literal(`part_${at}`)} AS (${each})`)
  return Effect.asVoid(sql`WITH ${sql.csv(parts)} ${statements.at(-1)!}`)
}
