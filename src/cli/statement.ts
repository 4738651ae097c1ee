/**
 * `lignum statement`: a prover's books for some whole days, from its opening to its closing balances.
 */
import { Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { accountsOf } from "../chains/l1/accounting/Holdings.ts"
import type { Period } from "../chains/l1/accounting/Period.ts"
import { type Closing, readStatement, type StatementSink } from "../chains/l1/accounting/Statement.ts"
import { startOf } from "../domain/Days.ts"
import { type Balances, gainOf, places, type StatementEntry } from "../domain/Statement.ts"
import { amountCells, type Cell, csvCells, csvColumns, JsonList, writeRows } from "./books/exports.ts"
import { booksFlags, isoTime, openBooks, periodJson, periodText } from "./books/period.ts"
import { json, printLines, table } from "./support/output.ts"

type Row = ReadonlyArray<Cell>

const placeColumns: Row = places.flatMap((place) => [`${place}Wei`, `${place}Eth`])
const columns: Row = [...csvColumns, "entry", "address", ...placeColumns, "blocks"]

/** Returns two CSV cells for each of the prover's balances: the amount in wei and in ETH. */
const placeCells = (balances: Balances): Row => places.flatMap((place) => amountCells(balances[place]))

/** Returns an entry's CSV row. `amount` minus `gasCostWei` is the prover's gain from the entry. */
const entryRow = ({ address, change, time, type, ...entry }: StatementEntry): Row => {
  const gain = gainOf(change)
  const amounts = type === "gas" ? { amount: 0n, gasCost: -gain } : { amount: gain, gasCost: 0n }
  const common = csvCells({ ...entry, ...amounts, time: isoTime(time) })
  return [...common, type, address ?? "", ...placeCells(change), entry.blocks ?? ""]
}

/** Returns the CSV row of the opening or closing balances, at an L1 block and its Unix time in seconds. */
const balanceRow = (name: string, time: bigint, l1Block: number, balances: Balances): Row => {
  return [...csvCells({ time: isoTime(time), l1Block, kind: "balance" }), name, "", ...placeCells(balances), ""]
}

/** Returns a CSV row without amounts, which names data that the statement lacks. */
const missingRow = (sentence: string): Row => {
  return [...csvCells({ time: "", kind: `"${sentence}"` }), "missing", "", ...places.flatMap(() => ["", ""]), ""]
}

/** An output format of the statement: CSV, JSON or text. */
interface OutputFormat extends StatementSink {
  readonly close: (closing: Closing) => Effect.Effect<void>
}

/** Returns a writer that prints the statement as CSV: opening balances, entries, closing balances and missing data. */
const asCsv = (period: Period, now: bigint): OutputFormat => ({
  open: (opening) => writeRows([columns, balanceRow("opening", startOf(period.first), period.from - 1, opening)]),
  add: (entries) => writeRows(entries.map(entryRow)),
  close: ({ closing, missing }) => {
    const end = period.isOpen ? now : startOf(period.last + 1) - 1n
    return writeRows([balanceRow("closing", end, period.to, closing), ...missing.map(missingRow)])
  }
})

/** Returns a writer that streams the statement as one JSON object: `heading`, balances, entries and totals. */
const asJson = (heading: object): OutputFormat => {
  const list = new JsonList()
  return {
    open: (opening) => list.open({ ...heading, opening }, "entries"),
    add: (entries) => list.add(entries.map((entry) => ({ ...entry, time: isoTime(entry.time) }))),
    close: ({ closing, missing, sums }) => {
      const totals = { credited: sums.gainFrom("credit"), gas: -sums.gainFrom("gas"), profit: sums.profit }
      return list.close({ closing, ...totals, reconciles: missing.length === 0, missing })
    }
  }
}

/** Formats an amount of wei in ETH, with a minus sign if it is negative. */
const signed = (wei: bigint): string => `${amountCells(wei)[1]} ETH`

/**
 * Formats the statement as text: a table of balances and sums by kind of entry, the profit, and whether it reconciles.
 */
const textLines = (title: string, { closing, missing, opening, sums }: Closing): ReadonlyArray<string> => {
  const hasDebts = !!opening.owed || sums.lines.some(({ type }) => type === "debt")
  const shown = places.filter((place) => place !== "owed" || hasDebts)
  const cells = (amounts: Balances, zero: string): ReadonlyArray<string> =>
    shown.map((place) => amounts[place] === 0n ? zero : `${amountCells(amounts[place])[1] || "unknown"}`)
  const rows = [
    ["in ETH", "entries", ...shown],
    ["opening balance", "", ...cells(opening, "0")],
    ...sums.lines.map(({ change, count, kind, type }) => [`${type}: ${kind}`, `${count}`, ...cells(change, "")]),
    ["closing balance", "", ...cells(closing, "0")]
  ]
  const parts = `${signed(sums.gainFrom("credit"))} of credits, less ${signed(-sums.gainFrom("gas"))} of gas`
  const verdict = missing.length === 0
    ? ["The statement reconciles to the wei. Add --csv to export its entries."]
    : ["The statement is incomplete. It lacks:", ...missing.map((sentence) => `- ${sentence}`)]
  return [title, "", ...table(rows), "", `The profit is ${signed(sums.profit)}: ${parts}.`, ...verdict]
}

/** Returns a writer that prints only the statement's summary table, at the end, without the single entries. */
const asText = (title: string): OutputFormat => ({
  open: () => Effect.void,
  add: () => Effect.void,
  close: (closing) => printLines(textLines(title, closing))
})

const csv = Flag.Boolean("csv").pipe(
  Flag.withDescription("Print every entry as a line of CSV"),
  Flag.withDefault(false)
)

export const statement = Command.make(
  "statement",
  { ...booksFlags, csv, json },
  Effect.fn(function*({ csv, json, ...given }) {
    const { history, owner, period } = yield* openBooks(given)
    const { payer, prover } = owner
    const now = history.latest.timestamp
    const paidBy = payer === prover ? "" : ` and of its gas account ${payer}`
    const title = `The books of prover ${prover}${paidBy}, ${periodText(period, now)}`
    const heading = { prover, accounts: accountsOf(owner), ...periodJson(period) }
    const form = csv ? asCsv(period, now) : json ? asJson(heading) : asText(title)
    const closing = yield* readStatement(history, owner, period, form)
    yield* form.close(closing)
    if (csv || json)
      yield* Effect.forEach(closing.missing, (sentence) => Effect.logWarning(`the statement lacks ${sentence}`))
  })
).pipe(
  Command.withExamples([
    { command: "lignum statement --config prover.json", description: "Add up the books of the last month" },
    {
      command: "lignum statement --config prover.json --from 2027-01-01 --to 2027-12-31 --csv",
      description: "Export a year, for bookkeeping"
    }
  ])
)
