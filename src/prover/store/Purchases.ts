/**
 * The record of the proofs that an operator buys, and its budget (OC-8). Amounts are in wei.
 *
 * The invariants:
 * - A purchase is stored before its order is sent, and every later attempt of its job gets it, on any host.
 * - A purchase counts with its maximum cost, until the prover corrects that. Those of any 24 hours stay within the
 *   budget, because hosts add them one at a time.
 * - Blocks and merges leave room for one final proof, however far their price exceeds the planner's guess.
 * - An attempt adds a purchase only if it knows the newest one. So a host that wakes from a freeze cannot buy what
 *   another host has bought meanwhile.
 * - A service that charges and gives no proofs cannot use up the budget, because lost purchases pause the buying.
 *
 * The tables have migrations of their own, and exist only if the operator buys.
 */
import { Context, Effect, Layer, Option } from "effect"
import { Migrator, SqlClient, type SqlError } from "effect/sql"
import { day } from "../../domain/outbox/Budget.ts"
import {
  reserveAssemblyCost,
  type Declined,
  forgottenAfter,
  type Prices,
  type Product,
  whyNotBuy
} from "../../domain/planning/pay/Buying.ts"
import type { Outcome } from "../../proofs/Purse.ts"
import type { JobId } from "../jobs/Jobs.ts"
import { aboutOf } from "../jobs/ProofJobs.ts"
import { Database } from "./Database.ts"
import { lastRetry } from "./LastRetry.ts"
import { migrate } from "./migrate.ts"
import { notes } from "./Notes.ts"
import { profitNote } from "./ProfitNote.ts"
import { withoutNews } from "./Rows.ts"

export interface BuyingLimits {
  readonly dailyBudget: bigint
  readonly atLoss: boolean
}

export interface Purchase {
  readonly job: string
  /** Counts the job's purchases, from 1. */
  readonly number: number
  /** The prover's text. Undefined for a cost that it has only reported. */
  readonly text: string | undefined
  readonly cost: bigint
}

/**
 * Whether a purchase was stored, or why not. `Outdated`: the job has a newer purchase. `JobLoses`, `ServiceLoses`: too
 * many purchases brought no proof.
 */
export type Verdict = Declined | { readonly _tag: "Stored" | "Outdated" | "JobLoses" | "ServiceLoses" }

export interface PurchaseBook {
  /** Notes what a job's proof earns. Call it before the job is submitted. */
  readonly allow: (job: string, worth: bigint) => Effect.Effect<void>
  readonly latest: (job: string) => Effect.Effect<Purchase | undefined>
  /**
   * Stores a new purchase if the operator's limits allow it. Remembers its price also if it is declined as too costly.
   */
  readonly add: (purchase: Purchase, product: Product) => Effect.Effect<Verdict>
  /** Stores or replaces a purchase without checking the limits. */
  readonly put: (purchase: Purchase) => Effect.Effect<void>
  /** Notes what has become of a job's newest purchase. A proof also accounts for the one before, if that is open. */
  readonly conclude: (purchase: Purchase, outcome: Outcome) => Effect.Effect<void>
  readonly prices: Effect.Effect<Prices>
}

/** The record of bought proofs. Undefined unless the operator buys proofs. */
export class Purchases extends Context.Service<Purchases, PurchaseBook | undefined>()("lignum/Purchases") {
  static readonly layerNone: Layer.Layer<Purchases> = Layer.sync(Purchases, () => undefined)
}

/**
 * How many paid orders without a proof pause the buying: of one job for that job, and in a row for all jobs or for one
 * kind.
 */
const maxLostPurchases = { ofJob: 2, inRow: 3 }
/** How long a pause lasts, in milliseconds. One job's lost purchases count only within this time. */
const pause = 3_600_000

/** The number of prices to read of each kind of proof. */
const pricesRead = 64

/** How long purchases and prices are stored. No service keeps a proof for longer. */
const keptFor = 30 * day

const gwei = 10n ** 9n

const migrations = Migrator.fromRecord({
  "1_purchases": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    // `gwei` is the cost, rounded up, so that the database can add up a day's purchases.
    yield* sql`CREATE TABLE purchases (
      job TEXT NOT NULL, number INTEGER NOT NULL, body TEXT NOT NULL, cost TEXT NOT NULL, gwei float8 NOT NULL, at BIGINT NOT NULL,
      outcome TEXT, concluded BIGINT, PRIMARY KEY (job, number)
    )`
    yield* sql`CREATE INDEX purchases_by_time ON purchases (at, gwei)`
    yield* sql`CREATE INDEX purchases_by_conclusion ON purchases (concluded) WHERE concluded IS NOT NULL`
    yield* sql`CREATE TABLE proof_worths (job TEXT PRIMARY KEY, worth TEXT NOT NULL, at BIGINT NOT NULL)`
    yield* sql`CREATE INDEX proof_worths_by_time ON proof_worths (at)`
    yield* sql`CREATE TABLE proof_prices (
      kind TEXT NOT NULL, block BIGINT NOT NULL, gas TEXT NOT NULL, cost TEXT NOT NULL, at BIGINT NOT NULL, PRIMARY KEY (kind, block)
    )`
    yield* sql`CREATE INDEX proof_prices_by_time ON proof_prices (kind, at)`
  })
})

interface PurchaseRow {
  readonly number: number
  /** The text as JSON, because Postgres stores no NUL. */
  readonly body: string
  readonly cost: string
  readonly outcome: Outcome | null
}

interface OutcomeRow {
  readonly outcome: Outcome
  readonly age: number
}

interface PriceRow {
  readonly kind: string
  readonly block: number
  readonly gas: string
  readonly cost: string
  readonly age: number
}

/**
 * Returns the key for refused prices of merges or final proofs, which are kept apart and soon forgotten. A node sets
 * money aside for these proofs, so one price above its budget would stop the blocks without which it cannot ask again.
 */
const refused = (kind: string): string => `refused ${kind}`

/** Returns a purchase's text as JSON for the column `body`, with `null` for no text. */
const bodyOf = ({ text }: Purchase): string => JSON.stringify(text ?? null)

/** Migrates the purchase tables, and returns the record of bought proofs, which enforces the daily budget. */
export const openPurchases = Effect.fnUntraced(function*(
  { atLoss, dailyBudget }: BuyingLimits
): Effect.fn.Return<PurchaseBook, never, Database> {
  yield* migrate(migrations, "purchase_migrations")
  const { commit, now, read, sql } = yield* Database
  const { countProofs } = yield* profitNote
  const readRetry = lastRetry(yield* notes)
  const write = <A>(work: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A> =>
    Effect.orDie(commit(withoutNews(work)))

  const purchasesOf = (job: string) =>
    sql<PurchaseRow>`SELECT number, body, cost, outcome FROM purchases WHERE job = ${job} ORDER BY number DESC`

  /** Gives an outcome to a job's open purchases between two numbers, unless they were free. */
  const concludeOpen = Effect.fnUntraced(function*(job: string, first: number, last: number, outcome: Outcome) {
    yield* sql`UPDATE purchases SET outcome = ${outcome}, concluded = ${yield* now}
      WHERE job = ${job} AND number BETWEEN ${first} AND ${last} AND outcome IS NULL AND cost <> '0'`
  })

  /**
   * Whether the last purchases of some jobs were all lost, the newest within the pause.
   *
   * @param jobs a pattern of their ids
   */
  const losesInRow = Effect.fnUntraced(function*(jobs: string, since: number) {
    const latest = yield* sql<OutcomeRow>`SELECT outcome, CAST(${yield* now} - concluded AS float8) AS age
      FROM purchases WHERE concluded > ${since} AND job LIKE ${jobs} ORDER BY concluded DESC LIMIT ${maxLostPurchases.inRow}`
    return latest.filter(({ outcome }) => outcome === "lost").length === maxLostPurchases.inRow &&
      latest[0]!.age < pause
  })

  const whyPaused = Effect.fnUntraced(function*(job: string, kind: string, since: number) {
    if ((yield* losesInRow("%", since)) || (yield* losesInRow(`${kind}:%`, since))) return "ServiceLoses"
    const lost = yield* sql`SELECT number FROM purchases
      WHERE job = ${job} AND outcome = 'lost' AND concluded > ${since} AND concluded > ${yield* now} - ${pause}`
    return lost.length >= maxLostPurchases.ofJob ? "JobLoses" : undefined
  })

  const funds = Effect.gen(function*() {
    const [row] = yield* sql<
      { spent: number | null }
    >`SELECT sum(gwei) AS spent FROM purchases WHERE at > ${yield* now} - ${day}`
    const left = dailyBudget - BigInt(Math.ceil(row?.spent ?? 0)) * gwei
    return { atLoss, left: left > 0n ? left : 0n }
  })

  /** Locks the profit's row, so that hosts add purchases one at a time. */
  const inTurn = countProofs(0n)

  const store = Effect.fnUntraced(function*(purchase: Purchase, before: ReadonlyArray<PurchaseRow>) {
    const { cost, job, number } = purchase
    yield* sql`INSERT INTO purchases (job, number, body, cost, gwei, at)
      VALUES (${job}, ${number}, ${bodyOf(purchase)}, ${String(cost)}, ${
        Number((cost + gwei - 1n) / gwei)
      }, ${yield* now})
      ON CONFLICT (job, number) DO UPDATE SET body = excluded.body, cost = excluded.cost, gwei = excluded.gwei`
    yield* countProofs(cost - BigInt(before.find((row) => row.number === number)?.cost ?? 0))
  })

  const add = Effect.fnUntraced(
    function*(
      purchase: Purchase,
      { block, gas, kind }: Product,
      retriedAt: number
    ): Effect.fn.Return<Verdict, SqlError.SqlError> {
      const { cost, job, number } = purchase
      yield* inTurn
      const earlier = yield* purchasesOf(job)
      // A commit whose answer is lost runs again.
      if (earlier[0]?.number === number && earlier[0].body === bodyOf(purchase)) return { _tag: "Stored" }
      if ((earlier[0]?.number ?? 0) >= number) return { _tag: "Outdated" }
      // With a range program, a proof needs two purchases. It needs no earlier one.
      yield* concludeOpen(job, 1, number - 2, "lost")
      const paused = yield* whyPaused(job, kind, retriedAt)
      if (paused !== undefined) return { _tag: paused }
      const price = cost + (earlier[0]?.outcome === null ? BigInt(earlier[0].cost) : 0n)
      const [allowed] = yield* sql<{ worth: string }>`SELECT worth FROM proof_worths WHERE job = ${job}`
      const prices = { ...yield* funds, asked: yield* pricesOf("submission"), lost: new Map() }
      const declined = whyNotBuy(
        kind === "submission" ? prices : reserveAssemblyCost(prices),
        cost,
        BigInt(allowed?.worth ?? 0)
      )
      const listed = declined !== undefined && kind !== "block" ? refused(kind) : kind
      yield* sql`DELETE FROM proof_prices WHERE kind = ${refused(kind)} AND block = ${block}`
      yield* sql`INSERT INTO proof_prices (kind, block, gas, cost, at) VALUES (${listed}, ${block}, ${String(gas)}, ${
        String(price)
      }, ${yield* now})
      ON CONFLICT (kind, block) DO UPDATE SET gas = excluded.gas, cost = excluded.cost, at = excluded.at`
      return declined ?? (yield* Effect.as(store(purchase, earlier), { _tag: "Stored" } as const))
    }
  )

  const pricesOf = Effect.fnUntraced(function*(kind: string) {
    const rows = yield* sql<
      PriceRow
    >`SELECT kind, CAST(block AS float8) AS block, gas, cost, CAST(${yield* now} - at AS float8) AS age
      FROM proof_prices WHERE kind = ${kind} OR (kind = ${refused(kind)} AND at > ${yield* now} - ${forgottenAfter})
      ORDER BY at DESC, block DESC LIMIT ${pricesRead}`
    return rows.map((row) => ({ ...row, kind, gas: BigInt(row.gas), cost: BigInt(row.cost) }))
  })

  const lostByBlock = Effect.gen(function*() {
    const rows = yield* sql<{ job: JobId; cost: string }>`SELECT job, cost FROM purchases
      WHERE concluded > ${yield* now} - ${day} AND outcome = 'lost' AND job LIKE 'block:%'`
    const lost = new Map<number, bigint>()
    for (const { cost, job } of rows) {
      const number = Option.getOrUndefined(aboutOf(job))?.block.number
      if (number !== undefined) lost.set(number, (lost.get(number) ?? 0n) + BigInt(cost))
    }
    return lost
  })

  const prune = Effect.forEach(
    ["purchases", "proof_worths", "proof_prices"],
    (table) =>
      Effect.flatMap(now, (time) => sql`DELETE FROM ${sql(table)} WHERE at < ${time} - ${sql.literal(String(keptFor))}`)
  )
  let allowed = 0

  return {
    allow: (job, worth) =>
      write(Effect.gen(function*() {
        yield* sql`INSERT INTO proof_worths (job, worth, at) VALUES (${job}, ${String(worth)}, ${yield* now})
          ON CONFLICT (job) DO UPDATE SET worth = excluded.worth, at = excluded.at`
        if (allowed++ % 1_000 === 0) yield* prune
      })),
    latest: (job) =>
      Effect.map(Effect.orDie(read(purchasesOf(job))), ([row]) => {
        return row &&
          { job, number: row.number, text: JSON.parse(row.body) as string | null ?? undefined, cost: BigInt(row.cost) }
      }),
    add: (purchase, product) => Effect.flatMap(readRetry, (retriedAt) => write(add(purchase, product, retriedAt))),
    put: (purchase) =>
      write(Effect.flatMap(Effect.andThen(inTurn, purchasesOf(purchase.job)), (rows) => store(purchase, rows))),
    conclude: ({ job, number }, outcome) =>
      write(concludeOpen(job, outcome === "lost" ? number : number - 1, number, outcome)),
    prices: Effect.orDie(read(Effect.gen(function*() {
      const asked = yield* Effect.forEach(["block", "merge", "submission"], pricesOf)
      return { ...yield* funds, asked: asked.flat(), lost: yield* lostByBlock }
    })))
  }
})
