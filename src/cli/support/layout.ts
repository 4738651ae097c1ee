/**
 * Fits text and tables into a terminal. In a pipe or a file, each line stays whole, so that programs can read it.
 */
import { plainText } from "../../platform/errors/PlainText.ts"
import { wrap } from "../../platform/monitor/Terminal.ts"

type Lines = ReadonlyArray<string>
type Row = ReadonlyArray<string>

const gap = "  "

/** The minimum width of a column. A narrower one would have about one word in each line. */
const narrowest = 20

/** Returns the terminal's width in characters, or Infinity if the stream is no terminal or reports no width. */
export const columnsOf = ({ columns, isTTY }: NodeJS.WriteStream): number => (isTTY && columns) || Infinity

/** Makes a line safe to print as plain text, and wraps it to the stream's width if that is a terminal. */
export const fitLine = (line: string, stream: NodeJS.WriteStream): Lines => wrap(plainText(line), columnsOf(stream))

/** Returns the width available to a table, which may go to either stream and may be indented. */
const tableColumns = (): number => Math.max(columnsOf(process.stdout), columnsOf(process.stderr)) - gap.length

/** Returns the length of the longest text, or 0 if there is none. */
const widthOf = (cells: Lines): number => Math.max(0, ...cells.map(({ length }) => length))

/**
 * Returns column widths that fit, narrowing the widest columns first. Undefined if unbreakable words, such as hashes,
 * leave too little room.
 */
const fitWidths = (cells: ReadonlyArray<Lines>, columns: number): ReadonlyArray<number> | undefined => {
  const room = columns - gap.length * (cells.length - 1)
  const fits = (widths: ReadonlyArray<number>): boolean => widths.reduce((sum, width) => sum + width, 0) <= room
  const full = cells.map(widthOf)
  if (fits(full)) return full
  const least = cells.map((column) => widthOf(column.flatMap((cell) => wrap(cell, narrowest))))
  for (let limit = room; limit >= narrowest; limit--) {
    const widths = full.map((width, i) => Math.max(Math.min(width, limit), least[i]!))
    if (fits(widths)) return widths
  }
  return undefined
}

/** Formats one table row, with each cell wrapped and padded to its column's width. A row may take several lines. */
const rowLines = (row: Row, widths: ReadonlyArray<number>): Lines => {
  const cells = row.map((cell, i) => wrap(cell, widths[i] ?? Infinity))
  return Array.from({ length: Math.max(...cells.map(({ length }) => length)) }, (_, line) => {
    return cells.map((cell, i) => (cell[line] ?? "").padEnd(widths[i]!)).join(gap).trimEnd()
  })
}

/** Returns the lines of each row. A last cell that cannot fit beside the others goes below them. */
const layOut = (rows: ReadonlyArray<Row>, columns: number): ReadonlyArray<Lines> => {
  const cells = (rows[0] ?? []).map((_, i) => rows.map((row) => row[i]!))
  const widths = cells.length < 2 ? [Math.min(columns, widthOf(cells.flat()))] : fitWidths(cells, columns)
  if (widths !== undefined) return rows.map((row) => rowLines(row, widths))
  const front = layOut(rows.map((row) => row.slice(0, -1)), columns)
  const start = widthOf(front.flat()) + gap.length
  return front.map((lines, i) => {
    const last = rows[i]!.at(-1)!
    const beside = wrap(lines.at(-1)!.padEnd(start) + last, columns, start).map((line) => line.trimEnd())
    const fits = last === "" || (columns - start >= narrowest && widthOf(beside) <= columns)
    return fits ? [...lines.slice(0, -1), ...beside] : [...lines, ...wrap(gap + gap + last, columns)]
  })
}

/** Aligns the columns. The last column is not padded. */
export const table = (rows: ReadonlyArray<Row>, columns: number = tableColumns()): Lines => layOut(rows, columns).flat()
