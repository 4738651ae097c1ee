/**
 * Recorded proofs of consecutive blocks: read from a CSV file, or drawn from a fitted distribution.
 */
import { readFileSync } from "node:fs"
import { blockStream } from "../BlockStream.ts"
import { BadInput } from "../Report.ts"

export interface TracedBlock {
  readonly gas: number
  readonly provingMillis: number
  readonly proofBytes: number
}

/** The size of most proofs in the trace that `BlockStream.ts` is fitted to. */
const usualProofBytes = 343_580

export const fittedTrace = (seed: number): ReadonlyArray<TracedBlock> =>
  blockStream({ seed: `${seed}`, blocks: 499, pace: 0 })
    .map(({ proverGas, work }) => ({ gas: Number(proverGas), provingMillis: work, proofBytes: usualProofBytes }))

/** The columns that a trace needs, with their least and greatest values. */
const ranges = {
  block: [0, Number.MAX_SAFE_INTEGER],
  gas_used: [0, 10 ** 12],
  proving_ms: [1, 86_400_000],
  proof_bytes: [32, 2 ** 24]
} as const
type Column = keyof typeof ranges

const columns = Object.keys(ranges) as ReadonlyArray<Column>

interface Row {
  /** The file and the line, for messages. */
  readonly place: string
  readonly fields: ReadonlyMap<string, string>
}

const splitLine = (line: string, separator: string): Array<string> =>
  // A separator counts only if an even number of quotes follows it.
  line.split(new RegExp(`[${separator}](?=(?:[^"]*"[^"]*")*[^"]*$)`))
    .map((field) => field.trim().replace(/^"(.*)"$/, "$1").trim())

const namesIn = (line: string, separator: string): Array<string> => splitLine(line, separator).map((name) => name.toLowerCase().replaceAll(/[ -]/g, "_"))

/** Finds the first line that names all columns. Titles may stand above it. */
const findHeader = (file: string, lines: ReadonlyArray<string>) => {
  for (const [index, line] of lines.entries()) {
    for (const separator of [",", ";", "\t", "|"]) {
      const names = namesIn(line, separator)
      if (columns.every((column) => names.includes(column))) return { index, names, separator }
    }
  }
  throw new BadInput(`${file} has no line that names the columns ${columns.join(", ")}: add this header`)
}

const readRows = (file: string, text: string): ReadonlyArray<Row> => {
  const lines = text.split(/\r\n|\r|\n/)
  const { index, names, separator } = findHeader(file, lines)
  return lines.flatMap((line, i) => {
    const values = splitLine(line, separator)
    if (i <= index || values.every((value) => value === "")) return []
    const place = `${file}, line ${i + 1}`
    if (values.length < names.length || values.slice(names.length).some((value) => value !== "")) {
      throw new BadInput(`${place} has ${values.length} fields, and the header has ${names.length}: correct the line`)
    }
    return [{ place, fields: new Map(names.map((name, column) => [name, values[column]!])) }]
  })
}

/** Such as 1500, 1500.0 or 1.5e3. Not 1.500, which has two meanings. */
const plainNumber = /^\d+(\.0|(\.\d+)?e\+?\d+)?$/i

const numberIn = ({ fields, place }: Row, column: Column): number => {
  const [text, [least, most]] = [fields.get(column)!, ranges[column]]
  const value = plainNumber.test(text) ? Number(text) : Number.NaN
  if (Number.isInteger(value) && value >= least && value <= most) return value
  throw new BadInput(`${place}, field ${column}: write a whole number from ${least} to ${most} in digits alone, not "${text}"`)
}

/** The rows of one client, by the beginning of its name. A trace of several clients defaults to reth. */
const rowsOf = (file: string, rows: ReadonlyArray<Row>, client: string | undefined): ReadonlyArray<Row> => {
  const clientOf = ({ fields }: Row) => fields.get("client")?.toLowerCase() ?? ""
  const clients = [...new Set(rows.map(clientOf))]
  if (client === undefined && clients.length < 2) return rows
  const wanted = client?.toLowerCase() ?? "reth"
  const matches = clients.filter((name) => name.startsWith(wanted))
  if (matches.length === 1) return rows.filter((row) => clientOf(row) === matches[0])
  throw new BadInput(`${file} has the clients "${clients.join("\", \"")}": choose one with --client`)
}

/** Parses a trace, in the order of its blocks. A row with neither time nor size is a failed proof, and is left out. */
export const parseTrace = (file: string, text: string, client?: string): ReadonlyArray<TracedBlock> => {
  const blocks = new Map<number, TracedBlock>()
  for (const row of rowsOf(file, readRows(file, text), client)) {
    if (row.fields.get("proving_ms") === "" && row.fields.get("proof_bytes") === "") continue
    const block = numberIn(row, "block")
    if (blocks.has(block)) throw new BadInput(`${row.place}, field block: ${block} stands twice, so remove one line`)
    blocks.set(block, {
      gas: numberIn(row, "gas_used"),
      provingMillis: numberIn(row, "proving_ms"),
      proofBytes: numberIn(row, "proof_bytes")
    })
  }
  if (blocks.size === 0) throw new BadInput(`${file} has no proven block: add rows below its header`)
  return [...blocks].toSorted(([a], [b]) => a - b).map(([, block]) => block)
}

const readText = (file: string): string => {
  try {
    const bytes = readFileSync(file)
    const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8"
    return new TextDecoder(encoding).decode(bytes)
  } catch (error) {
    throw new BadInput(`cannot read the trace ${file}: ${error instanceof Error ? error.message : String(error)}`)
  }
}

export const readTrace = (file: string, client?: string): ReadonlyArray<TracedBlock> => parseTrace(file, readText(file), client)
