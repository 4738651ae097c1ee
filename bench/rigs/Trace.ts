/**
 * Recorded proofs of consecutive blocks: read from a CSV file, or drawn from a fitted distribution.
 */
import { Effect } from "effect"
import { type CsvRow, readCsv } from "../../src/platform/files/CsvFile.ts"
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

const columns = {
  client: { name: "client", isOptional: true },
  block: { name: "block" },
  gas: { name: "gas_used" },
  provingMillis: { name: "proving_ms" },
  proofBytes: { name: "proof_bytes" }
}
type Row = CsvRow<keyof typeof columns>

const wholeIn = (row: Row, key: keyof typeof columns, least: number, most: number): number => {
  const value = row.number(key, true)
  if (Number.isInteger(value) && value >= least && value <= most) return value
  throw row.expected(key, `a whole number from ${least} to ${most}`)
}

/** The blocks of each client by their numbers. */
type Traces = Map<string, Map<number, TracedBlock>>

/** A row with neither time nor size is a failed proof, and is left out. */
const addRow = (traces: Traces) => (row: Row): void => {
  if (row.text("provingMillis") === "" && row.text("proofBytes") === "") return
  const client = row.text("client").toLowerCase()
  const blocks = traces.get(client) ?? new Map<number, TracedBlock>()
  const block = wholeIn(row, "block", 0, Number.MAX_SAFE_INTEGER)
  if (blocks.has(block)) throw row.expected("block", "a block that no earlier line has")
  traces.set(
    client,
    blocks.set(block, {
      gas: wholeIn(row, "gas", 0, 10 ** 12),
      provingMillis: wholeIn(row, "provingMillis", 1, 86_400_000),
      proofBytes: wholeIn(row, "proofBytes", 32, 2 ** 24)
    })
  )
}

/**
 * Reads a trace, in the order of its blocks.
 *
 * @param client the beginning of its name. A trace of several clients defaults to reth.
 */
export const readTrace = async (file: string, client?: string): Promise<ReadonlyArray<TracedBlock>> => {
  const traces: Traces = new Map()
  await Effect.runPromise(
    Effect.mapError(readCsv(file, columns, addRow(traces)), ({ message }) => new BadInput(message))
  )
  if (traces.size === 0) throw new BadInput(`${file} has no proven block: add rows below its header`)
  const wanted = client?.toLowerCase() ?? (traces.size === 1 ? "" : "reth")
  const [match, other] = [...traces].filter(([name]) => name.startsWith(wanted))
  if (match === undefined || other !== undefined) {
    throw new BadInput(`${file} has the clients "${[...traces.keys()].join("\", \"")}": choose one with --client`)
  }
  return [...match[1]].toSorted(([a], [b]) => a - b).map(([, block]) => block)
}
