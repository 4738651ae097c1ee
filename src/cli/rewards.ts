/**
 * `lignum rewards`: lists what L1 has credited to a prover. These are the credits of `lignum statement`.
 */
import { Effect, Option, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { type AccountPage, accountPages } from "../chains/l1/accounting/AccountPages.ts"
import { Gaps } from "../chains/l1/accounting/Gaps.ts"
import { accountsOf, owedAt, type Owner } from "../chains/l1/accounting/Holdings.ts"
import { countLacking, readPayments } from "../chains/l1/accounting/Receipts.ts"
import type { Credited } from "../chains/l1/logs/Events.ts"
import type { History } from "../chains/l1/logs/Commands.ts"
import { ether } from "../domain/Ether.ts"
import { owedLines } from "../domain/settling/Claiming.ts"
import { hasSource } from "../prover/node/hasSource.ts"
import { CreditGroups, creditsIn, type GasOf } from "./books/creditGroups.ts"
import { type Cell, csvCells, csvColumns, type CsvLine, JsonList, writeRows } from "./books/exports.ts"
import { booksFlags, isoTime, openBooks, periodJson, periodText } from "./books/period.ts"
import { json, printLines, table } from "./support/output.ts"

/** Converts a credit to a flat record for JSON or CSV, with its ISO time, L1 block and transaction hash. */
const flattenCredit = ({ amount, at, block, blocks, kind }: Credited) => {
  const place = { time: isoTime(at.timestamp), l1Block: at.block, transaction: at.transaction }
  return { ...place, block, ...blocks !== undefined && { blocks }, kind, amount }
}

/**
 * Returns a CSV line for each credit. Only the first line of a transaction has its gas cost, so that the column can be
 * added up.
 */
export const csvLines = (credits: ReadonlyArray<Credited>, gasOf: GasOf): ReadonlyArray<CsvLine> =>
  credits.map((credit, index) => {
    const { transaction } = credit.at
    return {
      ...flattenCredit(credit),
      gasCost: credits[index - 1]?.at.transaction === transaction ? 0n : gasOf(transaction)
    }
  })

const csvRow = (line: CsvLine): ReadonlyArray<Cell> => [...csvCells(line), line.blocks ?? ""]

/** Fetches the receipts of the credits' transactions, and returns a lookup of the gas that the prover paid for each. */
const readGas = Effect.fnUntraced(
  function*(history: History, owner: Owner, credits: ReadonlyArray<Credited>, gaps: Gaps) {
    const payments = yield* readPayments(history, credits.map(({ at }) => at.transaction))
    gaps.receipts += countLacking(payments)
    const gasOf: GasOf = (transaction) => {
      const payment = payments.get(transaction)
      return payment && (accountsOf(owner).includes(payment.sender) ? payment.gasCost : 0n)
    }
    return gasOf
  }
)

const flags = {
  ...booksFlags,
  by: Flag.Literals("by", ["day", "update"]).pipe(
    Flag.withDescription("Add up each day or each update (default: each day, but nothing in CSV)"),
    Flag.optional
  ),
  csv: Flag.Boolean("csv").pipe(
    Flag.withDescription("Print every credit as a line of CSV, in wei and ETH, with its gas cost"),
    Flag.withDefault(false)
  ),
  json
}

export const rewards = Command.make(
  "rewards",
  flags,
  Effect.fn(function*({ by, csv, json, ...given }) {
    const { history, node, owner, period } = yield* openBooks(given)
    const { prover } = owner
    const gaps = new Gaps()
    const owed = yield* owedAt(history, prover, history.latest.number)
    if (owed === undefined) gaps.note("what the vault owes: the provider does not give its state")
    const groups = new CreditGroups(Option.getOrElse(by, () => "day"))
    const list = new JsonList()
    const form = csv ? Option.isSome(by) ? "sums as CSV" : "CSV" : json ? "JSON" : "text"
    // The output begins with the first page, so that a provider without the logs leaves it empty.
    const begin = yield* Effect.cached(Effect.suspend(() => {
      if (form === "JSON") return list.open({ prover, ...periodJson(period) }, "credits")
      return csv ? writeRows([[...csvColumns, "blocks"]]) : Effect.void
    }))
    let total = 0n

    const add = Effect.fnUntraced(function*(page: AccountPage) {
      const credits = creditsIn(page.events)
      const gasOf: GasOf = csv ? yield* readGas(history, owner, credits, gaps) : () => undefined
      gaps.notePage(page)
      total = credits.reduce((sum, { amount }) => sum + amount, total)
      yield* begin
      if (form === "CSV") yield* writeRows(csvLines(credits, gasOf).map(csvRow))
      else if (form === "JSON") yield* list.add(credits.map(flattenCredit))
      else groups.add(page.events, gasOf)
    })
    yield* Stream.runForEach(accountPages(history, prover, period), add)
    yield* begin

    const missing = gaps.sentences(history.providers)
    const { skippedBlocks } = gaps
    for (const sentence of missing) yield* Effect.logWarning(`the result lacks ${sentence}`)
    if (form === "JSON") {
      return yield* list.close({
        total,
        owed,
        missing,
        ...skippedBlocks.length > 0 && { skippedL1Blocks: skippedBlocks }
      })
    }
    if (csv) {
      for (const line of owedLines(owed)) yield* Effect.logWarning(line)
      return yield* writeRows(groups.csvLines.map(csvRow))
    }
    const unit = (yield* hasSource(node)) ? "batches" : "blocks"
    const sum = total === 0n ? "nothing" : ether(total)
    yield* printLines([
      ...total === 0n ? [] : [...table(groups.rows(unit)), ""],
      `prover ${prover} was credited ${sum} ${periodText(period, history.latest.timestamp)}`,
      ...owedLines(owed)
    ])
  })
).pipe(
  Command.withExamples([
    { command: "lignum rewards --config prover.json", description: "Add up each day of the last month" },
    { command: "lignum rewards --config prover.json --days 365 --csv", description: "Export a year's credits" }
  ])
)
