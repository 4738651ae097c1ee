/**
 * Reads recorded base fees and proving times from CSV files.
 */
import { Effect } from "effect"
import { type Column, type CsvRow, CsvUnusable, readCsv } from "../../platform/files/CsvFile.ts"
import type { FeeSample, FeeSeries } from "./FeeSeries.ts"

/** A unit's names, and its size in wei or in seconds. */
type Units = ReadonlyArray<{ readonly names: RegExp; readonly size: number; readonly isUsuallyWhole: boolean }>
type Unit = Units[number]

const wei: Unit = { names: /^wei$/i, size: 1, isUsuallyWhole: true }
const feeUnits: Units = [wei, { names: /^gwei$/i, size: 1e9, isUsuallyWhole: false }]

const timeUnits: Units = [
  { names: /^(ms|millis|milliseconds?)$/i, size: 0.001, isUsuallyWhole: true },
  { names: /^(s|secs?|seconds?)$/i, size: 1, isUsuallyWhole: false },
  { names: /^(mins?|minutes?)$/i, size: 60, isUsuallyWhole: false }
]

/**
 * Reads a cell whose unit follows its number or ends its heading.
 *
 * @param withoutUnit the value of a bare number under a heading without a unit
 */
const quantityIn = <Key extends string>(
  row: CsvRow<Key>,
  key: Key,
  units: Units,
  withoutUnit: () => number
): number => {
  const unitOf = (name = "") => units.find(({ names }) => names.test(name))
  const [, number, suffix] = /^(.*\d)\s*([a-z]+)$/i.exec(row.text(key)) ?? []
  const own = unitOf(suffix)
  const unit = own ?? unitOf(row.heading(key).split("_").at(-1))
  return unit === undefined ? withoutUnit() : unit.size * row.number(key, unit.isUsuallyWhole, own && number)
}

const feeColumns = {
  time: {
    name: "time",
    alsoNamed: [/^(block_|unix_)?time_?(stamp)?(_utc)?$/, /^(block_)?(date_?time|date|day|hour)(_utc)?$/]
  },
  fee: {
    name: "base_fee_wei",
    alsoNamed: [/^(avg_|median_)?base_?fee(_per_gas)?(_in)?(_g?wei)?$/, /^(gas_price|value)_g?wei$/]
  }
} satisfies Record<string, Column>

const feeIn = (row: CsvRow<keyof typeof feeColumns>): bigint => {
  const fee = quantityIn(row, "fee", feeUnits, () => {
    // Nodes and indexers count in wei. No base fee in gwei is as large as this, and few in wei are smaller.
    const value = row.number("fee", true)
    if (value >= 100_000) return value
    throw row.expected("fee", "a unit: name the column base_fee_gwei or base_fee_wei")
  })
  if (fee > 1e15) throw row.expected("fee", "a base fee of at most 1000000 gwei")
  if (fee > 0 && fee < 1_000 && !Number.isInteger(fee)) throw row.expected("fee", "a whole number of wei")
  return BigInt(Math.round(fee))
}

/** Reads base fees by time. The rows may have any order. */
export const readFees = Effect.fnUntraced(function*(path: string): Effect.fn.Return<FeeSeries, CsvUnusable> {
  const samples: Array<FeeSample> = []
  yield* readCsv(path, feeColumns, (row) => samples.push({ at: row.time("time"), baseFee: feeIn(row) }))
  if (samples.length === 0)
    return yield* new CsvUnusable({ path, reason: "it has no fees: add rows below its header" })
  return samples.sort((a, b) => a.at - b.at)
})

const timeColumns = {
  time: {
    name: "proving_ms",
    alsoNamed: [
      /^(proving|proof|prove)(_time|_duration)?(_in)?(_(ms|milli\w*|s|sec\w*|min\w*))?$/,
      /^(time|duration)_(ms|s|sec\w*)$/
    ]
  },
  client: { name: "client", isOptional: true }
} satisfies Record<string, Column>

export interface ProvingTimes {
  readonly seconds: ReadonlyArray<number>
  /** Rows without a time. */
  readonly failed: number
  readonly clients: ReadonlyArray<string>
}

/** How tables say that there is no value. */
const isMissing = (text: string): boolean => /^(|-|n\/?a|#n\/a|nan|null|none)$/i.test(text)

/**
 * Reads the times of block proofs.
 *
 * @param client takes only the rows whose client begins so
 */
export const readProvingTimes = Effect.fnUntraced(function*(
  path: string,
  client = ""
): Effect.fn.Return<ProvingTimes, CsvUnusable> {
  const [seconds, clients] = [[] as Array<number>, new Set<string>()]
  let failed = 0
  yield* readCsv(path, timeColumns, (row) => {
    if (!row.text("client").toLowerCase().startsWith(client.toLowerCase())) return
    if (isMissing(row.text("time"))) return void failed++
    const time = quantityIn(row, "time", timeUnits, () => {
      throw row.expected("time", "a unit: name the column proving_ms or proving_seconds")
    })
    if (time < 0.001 || time > 86_400) throw row.expected("time", "a time from 1 millisecond to 1 day")
    seconds.push(time)
    clients.add(row.text("client"))
  })
  if (seconds.length > 0) return { seconds, failed, clients: [...clients] }
  const reason = client === ""
    ? "it has no proving time: add rows below its header"
    : `it has no time of the client ${client}`
  return yield* new CsvUnusable({ path, reason })
})
