/**
 * Durations that people configure.
 */
import { Duration, Option, Result, Schema, SchemaTransformation } from "effect"
import { decimalCauses } from "./Decimal.ts"

/** Units of time with all their spellings. */
const spellings: ReadonlyArray<readonly [Duration.Unit, RegExp]> = [
  ["weeks", /^(w|wks?|weeks?)$/],
  ["days", /^(d|days?)$/],
  ["hours", /^(h|hrs?|hours?)$/],
  ["minutes", /^(m|mins?|minutes?)$/],
  ["seconds", /^(s|secs?|seconds?)$/],
  ["millis", /^(ms|msecs?|millis?|milliseconds?)$/],
  ["micros", /^([uµμ]s|micros?|microseconds?)$/],
  ["nanos", /^(ns|nanos?|nanoseconds?)$/]
]

/** One number with its unit, and what separates it from the next: "1 hour, " or "30m". */
const part = /(\d+(?:\.\d+)?|\.\d+) ?([a-zµμ]+)(?:,? and |, | )?/gy

const form = `a finite duration, such as "5 minutes", "90s" or "1h30m"`

/** Adds up the parts of a text in lower case. Each unit must be shorter than the one before it. */
const sumOfParts = (text: string): Option.Option<Duration.Duration> => {
  const parts = [...text.matchAll(part)]
  if (parts.length === 0 || parts.map(([all]) => all).join("") !== text) return Option.none()
  const units = parts.map(([, , unit]) => spellings.findIndex(([, spelling]) => spelling.test(unit!)))
  if (units.some((unit, i) => unit <= (units[i - 1] ?? -1))) return Option.none()
  const inputs = parts.map(([, count], i) => `0${count} ${spellings[units[i]!]![0]}` as Duration.Input)
  const durations = inputs.map((input) => Duration.fromInput(input))
  return Option.map(Option.all(durations), (all) => all.reduce((sum, each) => Duration.sum(sum, each)))
}

/** Why a text is no duration, for a message. */
const causeOf = (text: string): string => {
  if (/^[-−]/.test(text)) return decimalCauses.negative
  if (/\d,\d/.test(text)) return decimalCauses.comma
  if (/^\d+(:\d+)+$/.test(text)) return ": a colon is ambiguous, so name the units"
  if (/\d$/.test(text)) return ": the unit is missing"
  return /month|year/.test(text) ? ": months and years differ in length, so count days" : ""
}

/**
 * The longest duration, in days. Up to here, the milliseconds are a safe integer, so that a duration can be written
 * again.
 */
const maxDays = 100_000_000

/** Reads a duration. Fails with the right form and the cause. */
const parse = (typed: string): Result.Result<Duration.Duration, string> => {
  const spaced = typed.trim().replace(/\s+/g, " ")
  if (/^[\d.]+ ?M$/.test(spaced))
    return Result.fail(`${form}: "M" may mean minutes or months, so write "min" or count days`)
  const text = spaced.toLowerCase()
  if (text === "0") return Result.succeed(Duration.zero)
  const duration = text.startsWith("p") ? Duration.fromIso(text.toUpperCase()) : sumOfParts(text)
  if (Option.exists(duration, (each) => Duration.toDays(each) > maxDays))
    return Result.fail(`${form}: it may have at most ${maxDays} days`)
  return Result.fromOption(Option.filter(duration, Duration.isFinite), () => form + causeOf(text))
}

/** The units in which lignum writes durations, with their length in milliseconds, the longest first. */
const written = [
  ["days", 86_400_000],
  ["hours", 3_600_000],
  ["minutes", 60_000],
  ["seconds", 1_000],
  ["millis", 1]
] as const

/** Formats a duration in the largest unit that divides it evenly, like "90 seconds" or "1 hour". */
const encode = (duration: Duration.Duration): string => {
  const millis = Duration.toMillis(duration)
  const unit = written.find(([, length]) => millis >= length && millis % length === 0)
  if (unit === undefined) return Schema.encodeSync(Schema.DurationFromString)(duration)
  const [name, length] = unit
  return millis === length ? `1 ${name.slice(0, -1)}` : `${millis / length} ${name}`
}

/** A finite duration that is not negative, written like "5 seconds", "5s", "1h30m" or "PT5S". */
export const FiniteDuration = Schema.String.annotate({ expected: form }).check(
  Schema.makeFilter((text: string) => Result.merge(Result.map(parse(text), () => true)))
).pipe(
  Schema.decodeTo(
    Schema.Duration,
    SchemaTransformation.transform({ decode: (text) => Result.getOrThrow(parse(text)), encode })
  )
)

/** A finite duration above 0, for a timeout or a polling interval. */
export const PositiveDuration = FiniteDuration.check(
  Schema.makeFilter((duration) => Duration.isPositive(duration) || `a duration above 0, such as "2 seconds"`)
)
