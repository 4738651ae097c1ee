/**
 * Checks the Postgres that an operator's hosts share.
 */
import { Effect, type Redacted } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { tryConnecting } from "../store/PostgresDatabase.ts"
import { answerWithin, type Check } from "./Check.ts"

/** Checks whether the database answers, and accepts the user. */
export const databaseCheck = (database: Redacted.Redacted<string>): Check => ({
  subject: "the database",
  look: Effect.match(tryConnecting(database, answerWithin), {
    onSuccess: () => undefined,
    onFailure: ({ isTransient, reason, url }): Condition =>
      isTransient ? { _tag: "DatabaseUnavailable", reason: `${url}: ${reason}` } : { _tag: "DatabaseRefuses", url, reason }
  })
})
