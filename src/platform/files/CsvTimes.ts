/**
 * Chooses the columns that hold a CSV file's times.
 *
 * Exports often have several: `block_date` before `hour`, or `Date` beside `Time`. The first column with a fitting name
 * would give all rows of a day the same time. So the cells decide: the columns that tell the most rows apart win.
 */
import { Result } from "effect"
import { type CsvStyle, readTime } from "./CsvValues.ts"

type Cells = ReadonlyArray<string>

/** The place of a value in a row. A date may have its time of day in a second place. */
export type Places = readonly [value: number, timeOfDay?: number]

/** Returns the text of a value in a row. A date and its time of day are joined. */
export const textAt = (cells: Cells, [value, timeOfDay]: Places): string => {
  const text = cells[value] ?? ""
  if (timeOfDay === undefined || text === "") return text
  const clock = cells[timeOfDay] ?? ""
  return clock === "" ? "" : `${text} ${/^\d\d?$/.test(clock) ? `${clock}:00` : clock}`
}

/**
 * Chooses the column, or the pair of date and time columns, that gives the most distinct times.
 *
 * @param candidates the indexes of the columns whose headings match. Only the first four are tried. In a tie, the first
 * wins.
 */
export const finestTime = (candidates: ReadonlyArray<number>, rows: ReadonlyArray<Cells>, style: CsvStyle): Places => {
  const few = candidates.slice(0, 4)
  const choices: ReadonlyArray<Places> = [
    ...few.map((place) => [place] as const),
    ...few.flatMap((date) => few.filter((clock) => clock !== date).map((clock) => [date, clock] as const))
  ]
  // An unclear order of day and month is reported later, for the chosen columns.
  const anyOrder = { ...style, dayFirst: style.dayFirst ?? true }
  const counts = choices.map((places) => {
    const times = rows.map((cells) => Result.getOrUndefined(readTime(textAt(cells, places), anyOrder)))
    return new Set(times.filter((time) => time !== undefined)).size
  })
  return choices[counts.indexOf(Math.max(...counts))]!
}
