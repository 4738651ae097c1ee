/**
 * Formats and writes the log of commands, one line per message, without stack traces.
 */
import { Effect, Logger, type LogLevel, Option, References, Schema } from "effect"
import { GlobalFlag } from "effect/cli"
import { countOf } from "../../domain/CountText.ts"
import { escapeControls, plainText } from "../../platform/errors/PlainText.ts"
import { wrap } from "../../platform/monitor/Terminal.ts"
import { lasting } from "../../platform/process/Lasting.ts"
import { logWriter } from "../../platform/process/StandardStreams.ts"
import { LoggedRemedy } from "../../platform/telemetry/LoggedRemedy.ts"
import { columnsOf, fitLine } from "./layout.ts"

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

/** Converts an Effect log event to a `LogLine`. Its annotations become the line's `code` and `facts`. */
const lineOf = ({ date, fiber, logLevel, message }: Logger.Options<unknown>): LogLine => {
  const { code, ...rest } = fiber.getRef(References.CurrentLogAnnotations)
  const facts = Object.entries(rest)
  return {
    time: date.toISOString(),
    level: logLevel.toUpperCase() as LogLine["level"],
    ...(code === undefined ? {} : { code: String(code) }),
    message: (Array.isArray(message) ? message : [message]).map(String).join(" "),
    ...(facts.length === 0
      ? {}
      : {
        facts: Object.fromEntries(facts.map(([name, fact]) => [name, typeof fact === "number" ? fact : String(fact)]))
      })
  }
}

/**
 * Formats a line's facts. An event has a batch's number as both `batch` and `block`, for programs, and this shows only
 * one.
 */
const factsText = (facts: NonNullable<LogLine["facts"]>): string => {
  const shown = Object.entries(facts).filter(([name]) => name !== "block" || !("batch" in facts))
  return shown.map(([name, fact]) => `${name} ${fact}`).join(", ")
}

/** Formats a message for people: date and time in UTC, level, code, text and facts. */
export const plainLine = ({ code, facts, level, message, time }: LogLine): string =>
  plainText(
    `${time.slice(0, 19)}Z ${level} ${code === undefined ? "" : `${code}: `}${message}` +
      (facts === undefined ? "" : ` (${factsText(facts)})`)
  )

/** Formats a message for a terminal, where an alarm's remedy has lines of its own. */
export const terminalLines = (line: LogLine, remedy: string | undefined, columns: number): ReadonlyArray<string> => {
  const { facts: { subject, ...facts } = {}, message, ...head } = line
  const remedyAt = remedy === undefined ? -1 : message.lastIndexOf(remedy)
  const event = (remedyAt < 0 ? message : message.slice(0, remedyAt).trimEnd()) +
    (subject === undefined ? "" : `: ${subject}`)
  const details = factsText(facts).replace(/\bseconds ([\d.]+)/, "$1 s")
  const first = plainLine({ ...head, message: details === "" ? event : `${event} (${details})` })
  if (remedyAt < 0) return [first]
  return [...wrap(first, columns, 4), ...wrap(`  → ${plainText(message.slice(remedyAt))}`, columns, 4)]
}

/** `remedy` is the part of an alarm's message that says what to do. */
type Writer<A = void> = (line: LogLine, remedy?: string) => A

/**
 * Formats a log line for standard error: in a terminal with the remedy on lines of its own, and otherwise as one line.
 */
const textOf: Writer<string> = (line, remedy) => {
  return process.stderr.isTTY ? terminalLines(line, remedy, columnsOf(process.stderr)).join("\n") : plainLine(line)
}

/**
 * Runs a program and sends its log to `write`.
 *
 * @param usual the default minimum level, which `--log-level` overrides
 */
export const withLog = (usual: LogLevel.LogLevel, write: Writer) => <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.flatMap(Effect.serviceOption(GlobalFlag.LogLevel), (flag) =>
    effect.pipe(
      Effect.provide(
        Logger.layer([Logger.make((options) => write(lineOf(options), options.fiber.getRef(LoggedRemedy)))])
      ),
      Effect.provideService(References.MinimumLogLevel, Option.getOrElse(Option.flatten(flag), () => usual))
    ))

/** Whether `--log-level debug` asks a command for all of its figures. */
export const wantsDetails: Effect.Effect<boolean> = Effect.map(Effect.serviceOption(GlobalFlag.LogLevel), (flag) => {
  return Option.exists(Option.flatten(flag), (level) => ["Debug", "Trace", "All"].includes(level))
})

/** Writes one line. */
export const toStderr = (line: string) => {
  process.stderr.write(`${fitLine(line, process.stderr).join("\n")}\n`)
}

/** Writes a log to a stream. After backpressure has dropped lines, it logs how many. */
const logTo = (stream: NodeJS.WriteStream, format: Writer<string>): Writer => {
  const write = logWriter(stream, (lost) => {
    const message = `the log has lost ${countOf(lost, "line")}, because its file or its reader did not take them`
    return format({ time: new Date().toISOString(), level: "WARN", message })
  })
  return (line, remedy) => write(format(line, remedy))
}

export const logToStderr: Writer = logTo(process.stderr, textOf)

/** Runs a program and writes its log as text to standard error. */
export const withPlainLog = withLog("Info", logToStderr)

/** Runs a short command, and writes its log to standard error without timestamps. */
export const withUntimedLog = withLog("Info", ({ level, message }) => {
  toStderr(level === "INFO" ? message : `${level} ${message}`)
})

/** Runs a program, and writes its log as JSON lines to standard output. */
const withJsonLog = withLog("Info", logTo(process.stdout, (line) => escapeControls(JSON.stringify(line))))

/** Runs a program that lasts until it is stopped. Its log is JSON lines on standard output, or text. */
export const withServerLog = (json: boolean) => <A, E, R>(program: Effect.Effect<A, E, R>) =>
  (json ? withJsonLog : withPlainLog)(lasting(program))
