/**
 * Checks the Postgres that an operator's hosts share.
 */
import { Effect, type Redacted } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { explanationOf } from "../store/postgres/Failures.ts"
import { tryConnecting } from "../store/PostgresDatabase.ts"
import { answerWithin, type Check } from "./Check.ts"

/** Checks whether the database answers, accepts the user, and lets it do what a host does. */
export const databaseCheck = (database: Redacted.Redacted<string>): Check => ({
  subject: "the database",
  look: Effect.match(tryConnecting(database, answerWithin), {
    onSuccess: () => undefined,
    onFailure: (error): Condition => {
      const url = error.url
      const reason = explanationOf(error)
      return error.isTransient
        ? { _tag: "DatabaseUnavailable", reason: `${url}: ${reason}` }
        : { _tag: "DatabaseRefuses", url, reason }
    }
  })
})
