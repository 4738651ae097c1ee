/**
 * Whole days in UTC, for accounting. Pure.
 */
import { Result, Schema } from "effect"

const secondsPerDay = 86_400

/** A day's number since 1970. */
export type Day = number

/** Returns the day of a Unix time in seconds. */
export const dayOf = (seconds: bigint): Day => Math.floor(Number(seconds) / secondsPerDay)

/** Returns the Unix time at which a day begins, in seconds. */
export const startOf = (day: Day): bigint => BigInt(day * secondsPerDay)

/** Formats a day's number since 1970 as a UTC date, like "2027-01-31". */
export const dateOf = (day: Day): string => new Date(1_000 * day * secondsPerDay).toISOString().slice(0, 10)

/** Converts a UTC date like "2027-01-31" to its day's number since 1970, or NaN if it cannot be parsed. */
const parse = (date: string): Day => Date.parse(`${date}T00:00:00Z`) / 1_000 / secondsPerDay

/** Whether the text is an existing calendar date in the form YYYY-MM-DD, from the year 2000 on. */
const isDate = (text: string): boolean => {
  return /^[2-9]\d{3}-\d\d-\d\d$/.test(text) && parse(text) > 0 && dateOf(parse(text)) === text
}

export const DateText = Schema.String.check(Schema.makeFilter(isDate, { expected: "a date such as 2027-01-31" }))

/** From the start of one day to the end of another. */
export interface Days {
  readonly first: Day
  readonly last: Day
  /** Whether the last day has not ended on L1. */
  readonly isOpen: boolean
}

export interface DaysAsked {
  readonly from?: string | undefined
  readonly to?: string | undefined
  /** So many finished days: before today, or up to `to`. */
  readonly days?: number | undefined
}

export const defaultDays = 30

/**
 * Turns --from, --to and --days into a range of days. Fails if they contradict each other.
 *
 * @param today by L1's clock
 */
export const chooseDays = ({ days, from, to }: DaysAsked, today: Day): Result.Result<Days, string> => {
  if (from !== undefined && days !== undefined) return Result.fail("--from and --days both set the first day: omit one")
  const last = to === undefined ? today : Math.min(parse(to), today)
  const isOpen = last === today
  const first = from === undefined ? last - (days ?? defaultDays) + (isOpen ? 0 : 1) : parse(from)
  if (first > today)
    return Result.fail(`--from ${from} is after L1's present day, ${dateOf(today)}: name an earlier day`)
  return first > last
    ? Result.fail(`--from ${from} is after --to ${to}: swap them`)
    : Result.succeed({ first, last, isOpen })
}
