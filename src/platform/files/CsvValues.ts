/**
 * Reads numbers and times as spreadsheets in any country write them. A value with two meanings is refused, unless other
 * cells of its file show which one holds. A failure says what was expected.
 */
import { Result } from "effect"

/** What a file's cells show about its conventions. */
export interface CsvStyle {
  readonly decimalMark: "." | "," | undefined
  readonly dayFirst: boolean | undefined
  /** The decimal mark that the file suggests, if no cell proves one. */
  readonly likelyMark: "." | "," | undefined
}

/** Removes spaces, apostrophes and underscores that separate thousands. */
const ungrouped = (text: string): string => text.replace(/(?<=\d)[\s'’_](?=\d{3}(\D|$))/g, "")

const withPoint = /^\+?(\d+|[1-9]\d{0,2}(,\d{2,3})*,\d{3}|(?=\.))(\.\d+)?(e[+-]?\d+)?$/i

/** Swaps points and commas, so that a number with a decimal comma can be parsed like one with a point. */
const swapMarks = (text: string): string => text.replace(/[.,]/g, (mark) => mark === "." ? "," : ".")

/** Parses a non-negative number with a decimal point, and commas between thousands. Undefined for any other text. */
const readWithPoint = (text: string): number | undefined =>
  withPoint.test(text) ? Number(text.replaceAll(",", "")) : undefined

/** A number's value with a decimal point, and with a decimal comma. */
const readingsOf = (text: string) => {
  const plain = ungrouped(text)
  return { ".": readWithPoint(plain), ",": readWithPoint(swapMarks(plain)) }
}

const dayAndMonth = /^(\d{1,2})([/.-])(\d{1,2})\2(\d{4}|\d\d)(?!\d)(.*)$/

/** Returns the value on which all findings agree, or undefined if they differ or there are none. */
const agreed = <A>(found: ReadonlyArray<A>): A | undefined => new Set(found).size === 1 ? found[0] : undefined

/** Whether a cell is a date like 01/02/2024, which needs the order of day and month. */
export const needsOrder = (cell: string): boolean => dayAndMonth.test(cell)

/** Whether the day comes first, for each cell that shows it. */
export const ordersIn = (cells: ReadonlyArray<string>): ReadonlyArray<boolean> =>
  cells.flatMap((cell) => {
    const [, first, , second] = dayAndMonth.exec(cell) ?? []
    return Number(first) > 12 ? [true] : Number(second) > 12 ? [false] : []
  })

type Rows = ReadonlyArray<ReadonlyArray<string>>

/** Guesses the decimal mark from the delimiter and the shape of the numbers. */
const likelyMarkOf = (rows: Rows, delimiter: string): CsvStyle["likelyMark"] => {
  const hasThreeDecimals = (_: string, place: number) => rows.every((cells) => /^\d+\.\d{3}$/.test(cells[place] ?? ""))
  if (delimiter === "," || (rows.length >= 10 && rows[0]!.some(hasThreeDecimals))) return "."
  // Spreadsheets separate cells by semicolons in the countries where the comma is the decimal mark.
  return delimiter === ";" && rows[0]?.length !== 1 ? "," : undefined
}

/** Infers a file's decimal mark and its order of day and month from sample rows. */
export const styleOf = (rows: Rows, delimiter: string): CsvStyle => ({
  likelyMark: likelyMarkOf(rows, delimiter),
  decimalMark: agreed(
    rows.flat().map(readingsOf).flatMap((readings) =>
      (readings["."] === undefined) === (readings[","] === undefined)
        ? []
        : [readings["."] === undefined ? "," : "."] as const
    )
  ),
  dayFirst: agreed(ordersIn(rows.flat()))
})

/**
 * Reads a number that is not negative.
 *
 * @param isUsuallyWhole whether its unit is so small that 1.500 may well mean 1500
 */
export const readNumber = (
  text: string,
  style: CsvStyle,
  isUsuallyWhole: boolean
): Result.Result<number, string> => {
  if (/^0x[\da-f]+$/i.test(text)) return Result.succeed(Number(text))
  const readings = readingsOf(text)
  const values = [...new Set(Object.values(readings))].filter((value) => value !== undefined)
  if (values[0] === undefined || !Number.isFinite(values[0]))
    return Result.fail("a number that is not negative")
  if (values.length === 1) return Result.succeed(values[0])
  const { decimalMark, likelyMark } = style
  const mark = decimalMark ?? (likelyMark && text.includes(likelyMark) && !isUsuallyWhole ? likelyMark : undefined)
  return mark === undefined
    ? Result.fail(`a number without separators of thousands, as this may be ${values.join(" or ")}`)
    : Result.succeed(readings[mark]!)
}

const timeForm = "a time like 2024-03-02T15:00:00Z, or in seconds since 1970"

const timeOfDay = /[T\s,]+(\d{1,2})[:.](\d\d)(?:[:.](\d\d)(?:[.,]\d+)?)?\s*([AP]M)?/
const timeZone = /\s*(?:Z|UTC|GMT)?\s*(?:([+-])(\d\d):?(\d\d)?)?/
const clock = new RegExp(`^(?:${timeOfDay.source})?${timeZone.source}$`, "i")

/** A day and the text of its time, in seconds since 1970. Without a zone, the time is in UTC. */
const secondsOf = (year: number, month: number, day: number, time: string): number | undefined => {
  const [matched, hours = "0", minutes = "0", seconds = "0", half, ...offset] = clock.exec(time) ?? []
  const [sign, zoneHours = "0", zoneMinutes = "0"] = offset
  const hour = half === undefined ? Number(hours) : Number(hours) % 12 + (half.toUpperCase() === "PM" ? 12 : 0)
  const date = new Date(Date.UTC(year < 100 ? 2_000 + year : year, month - 1, day))
  const exists = date.getUTCMonth() === month - 1 && hour < 24 && Number(minutes) < 60 && Number(seconds) <= 60
  if (matched === undefined || !exists) return undefined
  const zone = (sign === "-" ? -1 : 1) * (60 * Number(zoneHours) + Number(zoneMinutes))
  return date.getTime() / 1_000 + 3_600 * hour + 60 * (Number(minutes) - zone) + Number(seconds)
}

const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
/** Returns the number of an English month name, from 1 to 12, or 0 if it is none. */
const monthOf = (name: string): number => months.indexOf(name.slice(0, 3).toLowerCase()) + 1

/** Dates whose order is clear. A weekday may come first. */
const clearDates = [
  /^(?<year>\d{4})([/.-])(?<month>\d{1,2})\2(?<day>\d{1,2})(?<time>.*)$/,
  /^(?<year>20\d\d)(?<month>\d\d)(?<day>\d\d)(?<time>([T ].*)?)$/,
  /^(?:[a-z]+,? )?(?<day>\d{1,2})\.?[ -](?<month>[a-z]{3,})\.?[ -](?<year>\d{4}|\d\d)(?<time>.*)$/i,
  /^(?:[a-z]+,? )?(?<month>[a-z]{3,})\.? (?<day>\d{1,2}),? (?<year>\d{4})(?<time>.*)$/i
]

/**
 * Converts a number into seconds since 1970. It may count seconds or milliseconds since 1970, or days since 1900 as
 * spreadsheets do. The reading that falls between 2015 and 2100 is used.
 */
const countedTime = (count: number): number | undefined => {
  const readings = [count, count / 1_000, Math.round((count - 25_569) * 86_400)]
  return readings.find((seconds) => seconds >= Date.UTC(2015) / 1_000 && seconds < Date.UTC(2100) / 1_000)
}

/** Reads a time, in seconds since 1970. */
export const readTime = (text: string, style: CsvStyle): Result.Result<number, string> => {
  const found = (seconds: number | undefined) => Result.fromNullishOr(seconds, () => timeForm)
  // The patterns take quadratic time on long runs of spaces.
  if (text.length > 100) return found(undefined)
  for (const pattern of clearDates) {
    const { day, month, time, year } = pattern.exec(text)?.groups ?? {}
    if (month !== undefined)
      return found(secondsOf(Number(year), Number(month) || monthOf(month), Number(day), time!))
  }
  const [, first, separator, second, year, time] = dayAndMonth.exec(text) ?? []
  if (time === undefined) {
    return found(countedTime(Result.getOrElse(readNumber(text, style, true), () => 0)))
  }
  const dayFirst = style.dayFirst ?? (separator === "." ? true : undefined)
  if (dayFirst === undefined) {
    return Result.fail("--date-order or a date like 2024-03-02, as no row shows the order of day and month")
  }
  const [day, month] = dayFirst ? [first, second] : [second, first]
  return found(secondsOf(Number(year), Number(month), Number(day), time))
}
