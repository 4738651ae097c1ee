/**
 * Formats and writes the log of commands, one line per message, without stack traces.
 */
import { Effect, Logger, type LogLevel, References, Schema } from "effect"

/** A log message as a JSON line. */
export const LogLine = Schema.Struct({
  /** ISO 8601. */
  time: Schema.String,
  level: Schema.Literals(["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"]),
  /** What happened, or which alarm it is about. Stays the same while the wording may change. */
  code: Schema.optionalKey(Schema.String),
  /** Constant for the same kind of event. */
  message: Schema.String,
  /** Details of this event. */
  facts: Schema.optionalKey(Schema.Record(Schema.String, Schema.Union([Schema.String, Schema.Finite])))
})
export type LogLine = typeof LogLine.Type

const lineOf = ({ date, fiber, logLevel, message }: Logger.Options<unknown>): LogLine => {
  const { code, ...rest } = fiber.getRef(References.CurrentLogAnnotations)
  const facts = Object.entries(rest)
  return {
    time: date.toISOString(),
    level: logLevel.toUpperCase() as LogLine["level"],
    ...(code === undefined ? {} : { code: String(code) }),
    message: (Array.isArray(message) ? message : [message]).map(String).join(" "),
    ...(facts.length === 0 ? {} : { facts: Object.fromEntries(facts.map(([name, fact]) => [name, typeof fact === "number" ? fact : String(fact)])) })
  }
}

/** Formats a message for people: time of day, level unless it is INFO, code, text and facts. */
export const plainLine = ({ code, facts, level, message, time }: LogLine): string =>
  `${time.slice(11, 19)} ${level === "INFO" ? "" : `${level} `}${code === undefined ? "" : `${code}: `}${message}` +
  (facts === undefined ? "" : ` (${Object.entries(facts).map(([name, fact]) => `${name} ${fact}`).join(", ")})`)

/** Runs a program and sends its log to `write`. */
export const withLog = (minimum: LogLevel.LogLevel, write: (line: LogLine) => void) => <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  effect.pipe(
    Effect.provide(Logger.layer([Logger.make((options) => write(lineOf(options)))])),
    Effect.provideService(References.MinimumLogLevel, minimum)
  )

export const toStderr = (line: string) => {
  process.stderr.write(`${line}\n`)
}

/** Runs a program and writes its log as text to standard error. */
export const withPlainLog = withLog("Info", (line) => toStderr(plainLine(line)))
