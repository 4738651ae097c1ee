/**
 * Turns effect/cluster's warnings about shards into lines for debugging, in whichever loggers the program has.
 *
 * effect/cluster warns at each retry, also while a healthy host joins or leaves. Its errors, and lignum's alarms, name
 * the lasting faults.
 */
import { Effect, Layer, Logger, LogLevel, References } from "effect"

const isRetry = ({ fiber, logLevel, message }: Logger.Options<unknown>): boolean => {
  if (logLevel !== "Warn") return false
  const { module } = fiber.getRef(References.CurrentLogAnnotations)
  const [text] = [message].flat()
  return module === "effect/cluster/Sharding" || text === "Shard lock storage is still unhealthy"
}

const demoting = (logger: Logger.Logger<unknown, unknown>): Logger.Logger<unknown, void> =>
  Logger.make((options) => {
    const showsDebug = LogLevel.isLessThanOrEqualTo(options.fiber.getRef(References.MinimumLogLevel), "Debug")
    if (!isRetry(options)) logger.log(options)
    else if (showsDebug) logger.log({ ...options, logLevel: "Debug" })
  })

export const layer: Layer.Layer<never> = Layer.unwrap(
  Effect.map(Logger.CurrentLoggers, (loggers) => Logger.layer(Array.from(loggers, demoting)))
)
