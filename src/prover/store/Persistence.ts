/**
 * Retries database requests while the server is down or the disk is full.
 */
import { Cause, type Duration, Effect } from "effect"
import { SqlError } from "effect/sql"
import { measureDatabase } from "../../platform/telemetry/Measures.ts"
import { retry } from "../../platform/telemetry/Retry.ts"

/** The database error that an error is, or that caused it. */
const sqlErrorOf = (error: unknown): SqlError.SqlError | undefined =>
  SqlError.isSqlError(error) ? error : error instanceof Error ? sqlErrorOf(error.cause) : undefined

/** The first database error in a cause. Defects count too, because an error during the clean-up becomes a defect. */
export const errorIn = (cause: Cause.Cause<unknown>): SqlError.SqlError | undefined =>
  cause.reasons.flatMap((reason) => {
    const error = sqlErrorOf(
      Cause.isFailReason(reason) ? reason.error : Cause.isDieReason(reason) ? reason.defect : undefined
    )
    return error === undefined ? [] : [error]
  })[0]

export interface Persistence {
  /** Retries until the work succeeds, or fails for a reason that waiting cannot fix. */
  readonly persist: <A, E, R>(work: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  /** Why a request waits now. Undefined if none does. */
  readonly trouble: Effect.Effect<string | undefined>
}

/**
 * Creates a wrapper that retries database requests with backoff, and raises `DatabaseUnavailable` meanwhile.
 *
 * @param whyNow returns the reason if an error may pass by itself, and `undefined` otherwise
 * @param longestPause the longest delay between two retries
 */
export const makePersistence = (
  whyNow: (error: SqlError.SqlError) => string | undefined,
  longestPause: Duration.Input
): Persistence => {
  const waiting = new Map<object, string>()
  return {
    persist: (work) =>
      Effect.suspend(() => {
        const me = {}
        return work.pipe(
          Effect.sandbox,
          retry({
            what: "use the database",
            pause: { first: "20 millis", longest: longestPause },
            alarm: () => ({ _tag: "DatabaseUnavailable", reason: waiting.get(me)! }),
            while: (cause) => {
              const error = Cause.hasInterrupts(cause) ? undefined : errorIn(cause)
              const reason = error && whyNow(error)
              if (reason !== undefined) waiting.set(me, reason)
              return reason !== undefined
            }
          }),
          Effect.catch(Effect.failCause),
          Effect.ensuring(Effect.sync(() => waiting.delete(me))),
          measureDatabase
        )
      }),
    trouble: Effect.sync(() => [...waiting.values()].at(-1))
  }
}
