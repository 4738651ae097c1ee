/**
 * Reads the statement of a prover's books from L1, page by page. It is the entry to this folder.
 *
 * The node's store cannot give the books, because commands and wallets send transactions too. Logs show the credits,
 * debts, bonds and payouts (`Logged.ts`). With an archive, the balances then show all the rest (`Unlogged.ts`), so the
 * statement reconciles to the wei. Without one, it lists what it lacks (`Gaps.ts`).
 */
import { Effect, Stream } from "effect"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { type Balances, nothing, places, type StatementEntry, Sums } from "../../../domain/Statement.ts"
import type { L1Event } from "../logs/Events.ts"
import type { History, HistoryFailure } from "../logs/Commands.ts"
import { type AccountPage, accountPages } from "./AccountPages.ts"
import { Gaps, unloggedEntries } from "./Gaps.ts"
import { depositsAt, type Holdings, holdingsAt, requestOrUndefined, owedAt, type Owner } from "./Holdings.ts"
import { openLoggedEntries } from "./Logged.ts"
import { Unlogged } from "./Unlogged.ts"

/** The summary of a statement that has been read. */
export interface Closing {
  readonly opening: Balances
  readonly closing: Balances
  readonly sums: Sums
  /** What the statement lacks. If that is nothing, it reconciles to the wei. */
  readonly missing: ReadonlyArray<string>
}

/** Receives a statement as it is read. `open` waits for the first verified page, so most failures come before it. */
export interface StatementSink {
  readonly open: (opening: Balances) => Effect.Effect<void>
  readonly add: (entries: ReadonlyArray<StatementEntry>) => Effect.Effect<void>
}

const withoutArchive = "the provider keeps no state of that time, so pass an archive with --l1"

/**
 * Reads the owner's holdings after an L1 block, and the balances of account, vault, bond and debts. An unreadable
 * balance is null.
 */
const balancesAt = Effect.fnUntraced(function*(history: History, owner: Owner, block: number) {
  const holdings = yield* holdingsAt(history, owner, block)
  const deposits = holdings ?? (yield* depositsAt(history, owner.prover, block))
  const owed = deposits && (yield* owedAt(history, owner.prover, block))
  const balances: Balances = {
    account: holdings?.account ?? null,
    vault: deposits?.vault ?? null,
    bond: deposits?.bond ?? null,
    owed: owed ?? null
  }
  return { holdings, balances }
})

/** Returns a page without events and with zero credit, for blocks before the deployment. */
const emptyPage = (range: BlockRange): AccountPage => {
  const events: ReadonlyArray<L1Event> = []
  return { ...range, events, unproven: [], creditBefore: 0n, creditAfter: 0n }
}

/**
 * Returns the difference in the owed balance that rounding explains, or 0. The vault rounds each payment of a debt
 * down, so a debt that is paid in parts can bring some wei less.
 */
const roundingOf = ({ closing, opening, sums }: Omit<Closing, "missing">): bigint => {
  if (opening.owed === null || closing.owed === null) return 0n
  const rest = closing.owed - opening.owed - sums.total.owed
  const payments = BigInt(sums.lines.find(({ kind, type }) => type === "debt" && kind === "paid")?.count ?? 0)
  return rest >= -payments && rest <= payments ? rest : 0n
}

/** Records each unknown balance, and each change of a balance that no entry explains. */
const noteDifferences = ({ closing, opening, sums }: Omit<Closing, "missing">, gaps: Gaps): void => {
  for (const [name, balances] of Object.entries({ opening, closing })) {
    const unknown = places.filter((place) => balances[place] === null)
    if (unknown.length > 0) gaps.note(`the ${name} balance of ${unknown.join(", ")}: ${withoutArchive}`)
  }
  for (const place of places) {
    const before = opening[place]
    const after = closing[place]
    const rest = before === null || after === null ? 0n : after - before - sums.total[place]
    if (rest !== 0n) gaps.note(`entries that explain a change of ${rest} wei in the balance of ${place}`)
  }
}

/**
 * Reads a prover's statement for a range of L1 blocks. Passes the entries to `sink`, and returns the balances and sums.
 */
export const readStatement = Effect.fnUntraced(function*(
  history: History,
  owner: Owner,
  period: BlockRange,
  sink: StatementSink
): Effect.fn.Return<Closing, HistoryFailure> {
  const gaps = new Gaps()
  const sums = new Sums()
  const logged = yield* openLoggedEntries(history, owner, period, gaps)
  const unlogged = new Unlogged(history, owner, gaps)
  // The newest state may be pruned while a long period is read.
  const end = yield* balancesAt(history, owner, period.to)
  const start = yield* balancesAt(history, owner, period.from - 1)
  let opening: Balances | undefined
  let credit: bigint | undefined
  let before: Holdings | undefined = start.holdings

  const add = (entries: ReadonlyArray<StatementEntry>): Effect.Effect<void> => {
    for (const entry of entries) sums.add(entry)
    return sink.add(entries)
  }

  const open = Effect.fnUntraced(function*(credit: bigint | undefined) {
    if (opening !== undefined) return opening
    opening = { ...start.balances, vault: start.balances.vault ?? credit ?? null }
    return yield* Effect.as(sink.open(opening), opening)
  })

  const addPage = Effect.fnUntraced(function*(page: AccountPage) {
    const { from, to } = page
    gaps.notePage(page)
    credit = page.creditAfter
    const { entries, lackingReceipts } = yield* logged.read(page.events)
    // A provider that has shown the first state is an archive, so a later gap ends nothing.
    const after = to === period.to ? end.holdings : start.holdings && (yield* holdingsAt(history, owner, to))
    const stretch = before && after && { from, to, entries, before, after }
    if (stretch === undefined) {
      if (start.holdings === undefined) gaps.note(`${unloggedEntries}: ${withoutArchive}`)
      else gaps.noteStatesMissing(page)
      gaps.receipts += lackingReceipts
    }
    before = after
    yield* open(page.creditBefore)
    yield* add(stretch === undefined ? entries : yield* unlogged.complete(stretch))
  })

  const undeployed = { from: period.from, to: Math.min(period.to, history.deployment.block - 1) }
  const first = undeployed.from <= undeployed.to ? [emptyPage(undeployed)] : []
  const pages = accountPages(history, owner.prover, period, logged.selection)
  yield* Stream.runForEach(pages, (page) => Effect.forEach([...first.splice(0), page], addPage, { discard: true }))
  yield* Effect.forEach(first, addPage, { discard: true })

  const closing = { ...end.balances, vault: end.balances.vault ?? credit ?? null }
  const books = { opening: yield* open(undefined), closing, sums }
  const owed = roundingOf(books)
  const last = owed === 0n ? undefined : yield* requestOrUndefined("the last block", () => {
    return history.client.getBlock({ blockNumber: BigInt(period.to) })
  })
  if (last !== undefined) {
    const position = { time: last.timestamp, l1Block: period.to, transaction: null }
    yield* add([{ ...position, type: "debt", kind: "rounding", change: { ...nothing, owed } }])
  }
  noteDifferences(books, gaps)
  return { ...books, missing: gaps.sentences(history.providers) }
})
