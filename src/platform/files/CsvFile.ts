/**
 * Streams the rows of a CSV file as people save it: in UTF-8 or UTF-16, with any usual delimiter, with titles above its
 * header, and with its columns in any order. Each mistake is named with its line and its field.
 */
import { CsvError, type Options, parse } from "csv-parse"
import { parse as parseAll } from "csv-parse/sync"
import { Effect, Iterable, Option, Result, Schema } from "effect"
import { createReadStream } from "node:fs"
import { pipeline, Readable } from "node:stream"
import { encodingOf } from "../config/SmallFile.ts"
import { systemFault } from "../errors/SystemFault.ts"
import { type CsvStyle, readNumber, readTime, styleOf } from "./CsvValues.ts"

/** A CSV file cannot be read, or has a mistake. The message names its line. */
export class CsvUnusable extends Schema.TaggedError<CsvUnusable>()("CsvUnusable", {
  path: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `cannot use ${this.path}: ${this.reason}`
  }
}

export interface Column {
  /** Its usual heading. */
  readonly name: string
  /** Other headings, the best first. They are matched in lower case, with `_` between words. */
  readonly alsoNamed?: ReadonlyArray<RegExp>
  readonly isOptional?: boolean
}

type Columns<Key extends string> = Readonly<Record<Key, Column>>

interface Header<Key extends string> {
  readonly line: number
  readonly delimiter: string
  readonly cells: ReadonlyArray<string>
  /** The place of each column, or -1. */
  readonly places: Readonly<Record<Key, number>>
}

/** "Base fee (Gwei)" and "baseFeeGwei" both become "base_fee_gwei". */
const wordsOf = (heading: string): string => {
  return heading.replace(/(?<=[a-z])(?=[A-Z])/g, " ").toLowerCase().match(/[\p{L}\p{N}]+/gu)?.join("_") ?? ""
}

/** One row. Its readers throw {@link CsvUnusable}. */
export class CsvRow<Key extends string> {
  readonly #file: { readonly path: string; readonly header: Header<Key>; readonly style: CsvStyle }
  readonly #cells: ReadonlyArray<string>
  readonly line: number

  constructor(
    file: { path: string; header: Header<Key>; style: CsvStyle },
    line: number,
    cells: ReadonlyArray<string>
  ) {
    this.#file = file
    this.#cells = cells
    this.line = line
  }

  /** A column's heading in lower case, with `_` between words. Empty if the file lacks the column. */
  heading(key: Key): string {
    const { cells, places } = this.#file.header
    return wordsOf(cells[places[key]] ?? "")
  }

  text(key: Key): string {
    return this.#cells[this.#file.header.places[key]] ?? ""
  }

  /** @param text the part of the cell to read */
  number(key: Key, isUsuallyWhole: boolean, text = this.text(key)): number {
    return Result.getOrThrowWith(
      readNumber(text, this.#file.style, isUsuallyWhole),
      (form) => this.expected(key, form)
    )
  }

  /** In seconds since 1970. */
  time(key: Key): number {
    return Result.getOrThrowWith(readTime(this.text(key), this.#file.style), (form) => this.expected(key, form))
  }

  /** The error for a cell that does not have a form. */
  expected(key: Key, form: string): CsvUnusable {
    const { header: { cells, places }, path } = this.#file
    const found = this.text(key) === ""
      ? "but it is empty"
      : `not ${JSON.stringify(this.text(key).slice(0, 60))}`
    return new CsvUnusable({
      path,
      reason: `line ${this.line}, field ${cells[places[key]]}: expected ${form}, ${found}`
    })
  }
}

/** The header is looked for in so many characters, and the file's conventions in so many rows. */
const [headLength, sampledRows] = [65_536, 2_000]

const dialect = (delimiter: string): Options => ({
  delimiter,
  record_delimiter: ["\r\n", "\n", "\r"],
  relax_column_count: true,
  relax_quotes: true,
  ltrim: delimiter !== "\t",
  max_record_size: 2 ** 20
})

/** Spreadsheets mark numbers as text with `'1` or `="1"`. */
const cleaned = (cell: string): string => {
  return cell.normalize("NFKC").replace(/[\u200b\ufeff]/g, "").trim().replace(/^=?"(.*)"$|^'(.*?)'?$/, "$1$2").trim()
}

async function* textOf(path: string): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined
  for await (const bytes of createReadStream(path) as AsyncIterable<Uint8Array>) {
    decoder ??= new TextDecoder(encodingOf(bytes).replace("unknown", "utf-8"))
    yield decoder.decode(bytes, { stream: true })
  }
}

const placeOf = (headings: ReadonlyArray<string>, { alsoNamed = [], name }: Column): number =>
  [
    headings.indexOf(name),
    ...alsoNamed.map((pattern) => headings.findIndex((heading) => pattern.test(heading)))
  ]
    .find((place) => place >= 0) ?? -1

/** Reads each of the first lines as a header, with each delimiter. */
function* candidatesIn<Key extends string>(head: string, columns: Columns<Key>): Generator<Header<Key>, undefined> {
  const wanted = Object.entries<Column>(columns)
  for (const [index, text] of head.split(/\r\n|\r|\n/, 100).entries()) {
    for (const delimiter of [",", ";", "\t", "|"]) {
      const cells = Result.getOrElse(Result.try(() => parseAll(text, dialect(delimiter))[0] ?? []), () => [])
        .map(cleaned)
      const places = wanted.map(([key, column]) => [key, placeOf(cells.map(wordsOf), column)] as const)
      // With a single column, nothing shows the delimiter, and a comma may be a decimal mark.
      const header = { line: index + 1, delimiter: cells.length === 1 ? ";" : delimiter, cells }
      yield { ...header, places: Object.fromEntries(places) as Record<Key, number> }
    }
  }
}

/** The names of the needed columns that a header lacks. */
const missingIn = ({ places }: Header<string>, columns: Columns<string>): ReadonlyArray<string> =>
  Object.entries(columns).flatMap(([key, { isOptional, name }]) => isOptional || places[key]! >= 0 ? [] : [name])

/** Finds the first line that names all needed columns. */
const findHeader = <Key extends string>(head: string, columns: Columns<Key>): Header<Key> | undefined =>
  Option.getOrUndefined(
    Iterable.findFirst(candidatesIn(head, columns), (header) => missingIn(header, columns).length === 0)
  )

const incomplete = (header: Header<string>, columns: Columns<string>): string => {
  const known = Object.values(header.places)
  const others = header.cells.filter((cell, place) => cell !== "" && !known.includes(place))
  const lack = `line ${header.line}: the header lacks the column ${missingIn(header, columns).join(" and ")}`
  if (others.length === 0) return `${lack}: add it`
  const shown = others.slice(0, 8).map((cell) => JSON.stringify(cell.slice(0, 60)))
  return `${lack}: add it, or correct the name of ${shown.join(" or ")}`
}

const noHeader = (head: string, columns: Columns<string>): string => {
  if (head.trim() === "") return "the file is empty"
  if (head.includes("\0")) return "it is not text: unpack it, or save the sheet as CSV"
  const names = Object.values(columns).flatMap(({ isOptional, name }) => isOptional ? [] : [name])
  const partial = [...candidatesIn(head, columns)].find((header) => missingIn(header, columns).length < names.length)
  if (partial !== undefined) return incomplete(partial, columns)
  return `line 1: expected a header that names the columns ${names.join(", ")}, and no line does: add it`
}

/** The first cell of a comment, or of a row that sums up the others. */
const remark = /^(#(?!N\/A|\S+[!?]$)|```|((grand |sub)?totals?|sum|summe|gesamt|average|mean|median)\s*(:|$))/i

/** The lines below the header that have values. Remarks, rules and repeated headers are left out. */
async function* recordsOf(path: string, header: Header<string>, text: AsyncIterable<string>) {
  const parser = parse({ ...dialect(header.delimiter), from_line: header.line + 1, info: true })
  pipeline(Readable.from(text), parser, () => undefined)
  const width = header.cells.findLastIndex((cell) => cell !== "") + 1
  for await (
    const { info, record } of parser as AsyncIterable<{ info: { lines: number }; record: Array<string> }>
  ) {
    const cells = record.map(cleaned)
    const isBlank = cells.every((cell) => /^[-: ]*$/.test(cell.replace("\u001a", "")))
    if (isBlank || remark.test(cells.find((cell) => cell !== "")!) || cells.join() === header.cells.join()) continue
    if (
      cells.length <= Math.max(...Object.values(header.places)) ||
      cells.slice(width).some((cell) => cell !== "")
    ) {
      const reason = `line ${info.lines} has ${cells.length} fields, and the header has ${width}: correct the line`
      throw new CsvUnusable({ path, reason })
    }
    yield { line: info.lines, cells }
  }
}

/** Takes items from an iterator until there are enough, and returns them with all of its items. */
const peek = async <A>(items: AsyncGenerator<A>, isEnough: (taken: ReadonlyArray<A>) => boolean) => {
  const taken: Array<A> = []
  while (!isEnough(taken)) {
    const next = await items.next()
    if (next.done) break
    taken.push(next.value)
  }
  async function* all() {
    yield* taken
    yield* items
  }
  return { taken, all: all() }
}

const unusable = (path: string, error: unknown): CsvUnusable | undefined => {
  if (error instanceof CsvUnusable) return error
  const reason = error instanceof CsvError
    ? `line ${error["lines"]}: expected CSV with closed quotes and lines below 1 MB (${error.message})`
    : systemFault(error)?.reason
  return reason === undefined ? undefined : new CsvUnusable({ path, reason })
}

/** Passes each row of a file to a function. The file is read once, so it may be a pipe. */
export const readCsv = <Key extends string>(
  path: string,
  columns: Columns<Key>,
  onRow: (row: CsvRow<Key>) => void
): Effect.Effect<void, CsvUnusable> =>
  Effect.tryPromise({
    try: async (signal) => {
      const source = textOf(path)
      try {
        const text = await peek(source, (chunks) => chunks.join("").length >= headLength)
        const head = text.taken.join("")
        const header = findHeader(head, columns)
        if (header === undefined) throw new CsvUnusable({ path, reason: noHeader(head, columns) })
        const records = await peek(recordsOf(path, header, text.all), ({ length }) => length >= sampledRows)
        const file = {
          path,
          header,
          style: styleOf(records.taken.flatMap(({ cells }) => cells), header.delimiter)
        }
        for await (const { cells, line } of records.all) {
          signal.throwIfAborted()
          onRow(new CsvRow(file, line, cells))
        }
      } finally {
        await source.return(undefined)
      }
    },
    catch: (error) => error
  }).pipe(Effect.catch((error) => {
    const known = unusable(path, error)
    return known === undefined ? Effect.die(error) : Effect.fail(known)
  }))
