/** Writes the generated tables into a page whose other text is written by hand. */
import { textOf } from "./pages.ts"

type Row = ReadonlyArray<string>

const lineOf = (cells: Row): string => `|${cells.map((cell) => cell === "" ? " |" : ` ${cell} |`).join("")}\n`

/** Replaces the rows of the page's tables that have this header, in their order. */
export const withTables = (page: string, header: Row, tables: ReadonlyArray<ReadonlyArray<Row>>): string => {
  const head = lineOf(header) + lineOf(header.map(() => "---"))
  const [before, ...rests] = textOf(page).split(head)
  if (rests.length !== tables.length)
    throw new Error(`${page} needs ${tables.length} tables with the header ${lineOf(header)}`)
  return before +
    rests.map((rest, i) => head + tables[i].map(lineOf).join("") + rest.replace(/^(\|.*\n)+/, "")).join("")
}
