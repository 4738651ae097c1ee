/**
 * Turns effect/cluster's warnings about shards into lines for debugging, in whichever loggers the program has.
 *
 * effect/cluster warns at each retry, also while a healthy host joins or leaves. It has no other word for a lasting
 * fault, so a warning that has recurred for 30 seconds stays a warning, once in each minute.
 */
import { Effect, Layer, Logger, LogLevel, References } from "effect"

/** Whether a log entry is one of effect/cluster's warnings about shards, which it repeats at each retry. */
const isRetry = ({ fiber, logLevel, message }: Logger.Options<unknown>): boolean => {
  if (logLevel !== "Warn") return false
  const { module } = fiber.getRef(References.CurrentLogAnnotations)
  const [text] = [message].flat()
  return module === "effect/cluster/Sharding" || text === "Shard lock storage is still unhealthy"
}

/** In milliseconds. effect/cluster repeats its rarest warnings every 30 seconds. */
const times = { lasting: 30_000, longestGap: 45_000, reminder: 60_000 }

/** Wraps a logger so that warnings about shard retries are logged at debug level, unless they have lasted. */
const demoting = (logger: Logger.Logger<unknown, unknown>): Logger.Logger<unknown, void> => {
  const warnings = new Map<unknown, { readonly seenAt: number; readonly dueAt: number }>()
  const hasLasted = ({ date, message }: Logger.Options<unknown>): boolean => {
    const [text] = [message].flat()
    const now = date.getTime()
    const before = warnings.get(text)
    const dueAt = before && Math.abs(now - before.seenAt) <= times.longestGap ? before.dueAt : now + times.lasting
    warnings.set(text, { seenAt: now, dueAt: now >= dueAt ? now + times.reminder : dueAt })
    return now >= dueAt
  }
  return Logger.make((options) => {
    const showsDebug = LogLevel.isLessThanOrEqualTo(options.fiber.getRef(References.MinimumLogLevel), "Debug")
    if (!isRetry(options) || hasLasted(options)) logger.log(options)
    else if (showsDebug) logger.log({ ...options, logLevel: "Debug" })
  })
}

/** Wraps all current loggers so that shard warnings are logged at debug level, unless they have lasted 30 seconds. */
export const layer: Layer.Layer<never> = Layer.unwrap(
  Effect.map(Logger.CurrentLoggers, (loggers) => Logger.layer(Array.from(loggers, demoting)))
)
