/**
 * The transactions for L1, and the credits that they should bring. If two writers exist for a moment, unique indexes
 * accept only one of them. A writer whose role has moved to another host cannot write (ND-3).
 */
import { Effect, Option, Schema, Stream, Struct } from "effect"
import type { SqlError, Statement } from "effect/sql"
import { BlockNumber } from "../../domain/Amount.ts"
import { TransactionHash } from "../../domain/Hash.ts"
import { Spending } from "../../domain/outbox/Budget.ts"
import { Outgoing, OutgoingKind, Variant } from "../../domain/outbox/Outgoing.ts"
import { Fence, type FencedOff } from "./Fence.ts"
import { Database, type News } from "./Database.ts"
import { inJson, reading, SqlInteger, whyUnreadable, withoutNews } from "./Rows.ts"
import { profitNote } from "./ProfitNote.ts"
import { type Charge, Earning, ExpectedCredit, TransactionUnreadable } from "./Store.ts"

const VariantJson = inJson(Variant)
const DetailsJson = inJson(
  Schema.Struct(Struct.pick(Outgoing.fields, ["subject", "block", "worth", "mustPay", "firstPay", "expiresAt"]))
)
const CreditJson = inJson(ExpectedCredit)
const variantText = Schema.encodeSync(VariantJson)
const detailsText = Schema.encodeSync(DetailsJson)
const creditText = Schema.encodeSync(CreditJson)

/** A transaction with its variants as JSON texts. */
const decodeOutgoing = Schema.decodeUnknownEffect(Schema.Struct({
  kind: OutgoingKind,
  key: Schema.String,
  nonce: SqlInteger,
  state: Outgoing.fields.state,
  body: DetailsJson,
  variants: Schema.NonEmptyArray(VariantJson)
}))
const Block = Schema.NullOr(Schema.decodeTo(BlockNumber)(SqlInteger))
const Time = Schema.NullOr(SqlInteger)
const ConfirmedRow = Schema.Struct({
  id: TransactionHash,
  kind: OutgoingKind,
  nonce: SqlInteger,
  details: DetailsJson,
  firstBlock: Block,
  firstProofAt: Time,
  lastProofAt: Time,
  signedAt: Time,
  confirmedAt: Time
})
const EarningRow = Schema.Struct({
  ...Earning.fields,
  nonce: SqlInteger,
  firstBlock: Block,
  lastBlock: Block,
  firstProofAt: Time,
  lastProofAt: Time,
  signedAt: Time,
  includedAt: Time,
  confirmedAt: Time
})

interface Id {
  readonly id: string
}

/** Makes the store's queries for L1 transactions and their variants, costs, expected credits and earnings. */
export const outgoingTables = Effect.gen(function*() {
  const { commit, dialect, news, now, read, sql } = yield* Database
  const { countCommands, countCredits, countPayment, profitBook } = yield* profitNote
  const readSpan = yield* reading("proofs", "end_number", Schema.Struct({ firstProofAt: Time, lastProofAt: Time }))
  const readConfirmed = yield* reading("outgoing", "id", ConfirmedRow)
  const readEarnings = yield* reading("earnings", "nonce", EarningRow)
  const readSpendings = yield* reading(
    "spendings",
    "nonce",
    Schema.Struct({ ...Spending.fields, nonce: SqlInteger, at: SqlInteger })
  )
  const readCredits = yield* reading(
    "expected_credits",
    "transaction",
    Schema.Struct({ transaction: TransactionHash, body: CreditJson, credits: SqlInteger })
  )
  const spendingColumns = sql.literal("nonce, kind, outcome, cost, at")
  const forUpdate = sql.literal(dialect === "postgres" ? "FOR UPDATE" : "")

  /** Runs a transaction that fails if the caller's role has moved to another host. */
  const fenced = <A>(
    work: Effect.Effect<A, SqlError.SqlError>,
    told: ReadonlyArray<News> = []
  ): Effect.Effect<A, SqlError.SqlError | FencedOff, Fence> =>
    commit(
      Effect.map(Effect.andThen(Effect.flatMap(Fence, ({ check }) => check), work), (result) => ({
        result,
        news: told
      }))
    )

  /**
   * Reads when the first and the last of some blocks were proven, by any prover, and returns that with the first
   * block's number.
   */
  const provenFor = Effect.fnUntraced(function*(blocks: ReadonlyArray<number>) {
    if (blocks.length === 0) return { first: null, firstProofAt: null, lastProofAt: null }
    const first = Math.min(...blocks)
    const last = Math.max(...blocks)
    const [proven] = yield* readSpan(sql`SELECT min(at) AS "firstProofAt", max(at) AS "lastProofAt" FROM
      (SELECT min(kept_at) AS at FROM proofs WHERE end_number BETWEEN ${first} AND ${last} GROUP BY end_number) AS blocks`)
    return { first, ...proven! }
  })

  const insertVariant = (
    id: TransactionHash,
    variant: Variant
  ) => sql`INSERT INTO variants (outgoing, position, hash, body)
      VALUES (${id}, (SELECT coalesce(max(position) + 1, 0) FROM variants WHERE outgoing = ${id}), ${variant.hash}, ${
        variantText(variant)
      })
      ON CONFLICT (hash) DO UPDATE SET body = excluded.body`

  const putVariant = Effect.fn("Store.putVariant")(
    (id: TransactionHash, variant: Variant) =>
      fenced(Effect.gen(function*() {
        // Locks the transaction, so that concurrent variants get different positions.
        yield* sql`SELECT hash FROM outgoing WHERE hash = ${id} ${forUpdate}`
        const known = yield* sql`SELECT hash FROM variants WHERE outgoing = ${id} AND hash = ${variant.hash}`
        if (known.length === 0) yield* insertVariant(id, variant)
      })),
    Effect.orDie
  )

  const forget = Effect.fnUntraced(function*(ids: ReadonlyArray<string>) {
    if (ids.length === 0) return
    yield* sql`DELETE FROM expected_credits WHERE ${sql.in("hash", ids)}`
    yield* sql`DELETE FROM variants WHERE ${sql.in("outgoing", ids)}`
    yield* sql`DELETE FROM outgoing WHERE ${sql.in("hash", ids)}`
  })

  const putOutgoing = Effect.fn("Store.putOutgoing")(
    (outgoing: Outgoing, expected: ReadonlyArray<Omit<ExpectedCredit, "transaction">>) => {
      const { id, key, kind, nonce, state, variants } = outgoing
      return fenced(
        Effect.gen(function*() {
          // The same bytes, signed again after the transaction was abandoned, revive its row. The credits are still
          // there.
          const revived =
            yield* sql`UPDATE outgoing SET kind = ${kind}, key = ${key}, nonce = ${nonce}, state = 'pending', body = ${
              detailsText(outgoing)
            }
        WHERE hash = ${id} AND state = 'abandoned' RETURNING hash`
          if (revived.length > 0) {
            for (const variant of variants) yield* insertVariant(id, variant)
            return true
          }
          const [known] = yield* sql<{ state: string }>`SELECT state FROM outgoing WHERE hash = ${id}`
          if (known !== undefined) return known.state === "pending"
          // If the transaction's row was lost, its other rows may still be there.
          yield* forget([id])
          const { first, firstProofAt, lastProofAt } = yield* provenFor(expected.map((credit) => credit.block))
          const kept =
            yield* sql`INSERT INTO outgoing (hash, kind, key, nonce, state, body, first_block, first_proof_at, last_proof_at, signed_at)
        VALUES (${id}, ${kind}, ${key}, ${nonce}, ${state}, ${
          detailsText(outgoing)
        }, ${first}, ${firstProofAt}, ${lastProofAt}, ${yield* now})
        ON CONFLICT DO NOTHING RETURNING hash`
          if (kept.length === 0) return false
          for (const variant of variants) yield* insertVariant(id, variant)
          for (const [position, credit] of expected.entries()) {
            yield* sql`INSERT INTO expected_credits (hash, position, body)
          VALUES (${id}, ${position}, ${creditText(new ExpectedCredit({ ...credit, transaction: id }))})`
          }
          return true
        }),
        [["outgoing", ""]]
      ).pipe(
        // An abandoned transaction cannot be revived while another one is pending or has done the same.
        Effect.catchTag(
          "SqlError",
          (error) => error.reason._tag === "UniqueViolation" ? Effect.succeed(false) : Effect.fail(error)
        ),
        Effect.orDie
      )
    }
  )

  const settleOutgoing = Effect.fn("Store.settleOutgoing")(
    (id: string, state: Outgoing["state"], spending?: Charge) =>
      fenced(Effect.gen(function*() {
        const at = yield* now
        yield* sql`UPDATE outgoing SET state = ${state}, ended_at = ${at} WHERE hash = ${id}`
        if (spending === undefined) return
        // After a reorganisation, a nonce may be used again. L1 may have either transaction, so the higher cost counts.
        const earlier = yield* readSpendings(
          sql`SELECT ${spendingColumns} FROM spendings WHERE nonce = (SELECT nonce FROM outgoing WHERE hash = ${id})`
        )
        const cost = earlier.reduce((most, { cost }) => cost > most ? cost : most, spending.cost)
        const [spent] = yield* readSpendings(sql`INSERT INTO spendings (nonce, kind, outcome, cost, at)
          SELECT nonce, kind, ${spending.outcome}, ${String(cost)}, ${at} FROM outgoing WHERE hash = ${id}
          ON CONFLICT (nonce) DO UPDATE SET kind = excluded.kind, outcome = excluded.outcome, cost = excluded.cost, at = excluded.at
          RETURNING ${spendingColumns}`)
        if (spent !== undefined && spending.paid !== undefined) yield* countPayment({ ...spent, paid: spending.paid })
      })),
    Effect.orDie
  )

  const confirmed = (ids: ReadonlyArray<Id>) =>
    readConfirmed(
      sql`SELECT hash AS id, kind, nonce, body AS details, first_block AS "firstBlock", first_proof_at AS "firstProofAt",
      last_proof_at AS "lastProofAt", signed_at AS "signedAt", ended_at AS "confirmedAt" FROM outgoing WHERE ${
        sql.in("hash", ids.map(({ id }) => id))
      }`
    )

  const putEarning = (
    row: Effect.Success<ReturnType<typeof confirmed>>[number],
    { earned, includedAt, transaction }: Pick<Earning, "transaction" | "earned" | "includedAt">
  ) => {
    const { confirmedAt, details, firstBlock, firstProofAt, kind, lastProofAt, nonce, signedAt } = row
    return sql`INSERT INTO earnings
        (nonce, hash, kind, first_block, last_block, earned, first_proof_at, last_proof_at, signed_at, included_at, confirmed_at)
      VALUES (${nonce}, ${transaction}, ${kind}, ${firstBlock}, ${details.block}, ${
        earned === null ? null : String(earned)
      }, ${firstProofAt},
        ${lastProofAt}, ${signedAt}, ${includedAt}, ${confirmedAt}) ON CONFLICT DO NOTHING`
  }

  /**
   * Deletes up to `most` abandoned or creditless transactions that ended before a time, and whose nonce is below the
   * newest one. Also deletes up to `most` whose audit was never finished, if they ended before `unauditedBefore` and
   * are more than 64 nonces behind. Returns the larger number.
   */
  const pruneOutgoing = Effect.fnUntraced(
    function*(before: Statement.Fragment, unauditedBefore: Statement.Fragment, most: number) {
      const passed = sql`nonce < (SELECT max(nonce) FROM outgoing)`
      // A wrong clock makes a transaction look old whose audit only waits for L1's finality. A count of later ones does
      // not.
      const longPassed = sql`nonce < (SELECT max(nonce) FROM outgoing) - 64`
      const over = yield* sql<
        Id
      >`SELECT hash AS id FROM outgoing WHERE ended_at < ${before} AND ${passed} AND state <> 'pending'
      AND (state = 'abandoned' OR NOT EXISTS (SELECT 1 FROM expected_credits e WHERE e.hash = outgoing.hash)) ORDER BY ended_at LIMIT ${most}`
      const unaudited = yield* sql<
        Id
      >`SELECT hash AS id FROM outgoing WHERE ended_at < ${unauditedBefore} AND ${longPassed} AND state = 'confirmed'
      AND EXISTS (SELECT 1 FROM expected_credits e WHERE e.hash = outgoing.hash) ORDER BY ended_at LIMIT ${most}`
      for (const row of yield* confirmed(unaudited))
        yield* putEarning(row, { transaction: row.id, earned: null, includedAt: null })
      yield* forget([...over, ...unaudited].map(({ id }) => id))
      return Math.max(over.length, unaudited.length)
    }
  )

  const putAudited = Effect.fn("Store.putAudited")(
    (transaction: TransactionHash, { earned, includedAt }: Pick<Earning, "earned" | "includedAt">) =>
      commit(withoutNews(Effect.gen(function*() {
        const ids = yield* sql<Id>`SELECT hash AS id FROM outgoing
        WHERE state = 'confirmed' AND hash = (SELECT outgoing FROM variants WHERE hash = ${transaction})`
        if (ids.length === 0) return false
        for (const row of yield* confirmed(ids)) yield* putEarning(row, { transaction, earned, includedAt })
        yield* forget(ids.map(({ id }) => id))
        return true
      }))),
    Effect.orDie
  )

  const select = Effect.fnUntraced(function*(which: Statement.Fragment) {
    const rows = yield* Effect.orDie(
      read(
        sql<
          { hash: string; nonce: number | bigint }
        >`SELECT hash, kind, key, nonce, state, body FROM outgoing WHERE ${which}`
      )
    )
    return yield* Effect.forEach(
      rows,
      Effect.fnUntraced(function*(row) {
        const variants = yield* Effect.orDie(
          read(sql<{ body: string }>`SELECT body FROM variants WHERE outgoing = ${row.hash} ORDER BY position`)
        )
        const { body, ...rest } = yield* Effect.mapError(
          decodeOutgoing({ ...row, variants: variants.map((variant) => variant.body) }),
          (error) => new TransactionUnreadable({ id: row.hash, nonce: Number(row.nonce), reason: whyUnreadable(error) })
        )
        return new Outgoing({ ...rest, ...body })
      })
    )
  })

  return {
    putOutgoing,
    offers: Stream.unwrap(news("outgoing")),
    putVariant,
    settleOutgoing,
    countCredits,
    countCommands,
    profitBook,
    putAudited,
    pruneOutgoing,
    spendings: Effect.fn("Store.spendings")(function*(since: number) {
      const rows = yield* readSpendings(read(sql`SELECT ${spendingColumns} FROM spendings WHERE at >= ${since}`))
      return rows.map((row) => new Spending(row))
    }),
    revertsInARow: Effect.fn("Store.revertsInARow")(function*(kind: OutgoingKind) {
      const rows = yield* readSpendings(
        read(sql`SELECT ${spendingColumns} FROM spendings WHERE kind = ${kind} AND outcome = 'reverted'
        AND nonce > coalesce((SELECT max(nonce) FROM spendings WHERE kind = ${kind} AND outcome = 'done'), -1) ORDER BY nonce DESC LIMIT 32`)
      )
      return rows.map((row) => new Spending(row))
    }),
    inFlight: Effect.map(select(sql`state = 'pending'`), ([one]) => Option.fromUndefinedOr(one)),
    outgoing: Effect.fn("Store.outgoing")((kind: OutgoingKind, key: string) =>
      Effect.map(
        select(sql`kind = ${kind} AND key = ${key} AND state <> 'abandoned'`),
        ([one]) => Option.fromUndefinedOr(one)
      )
    ),
    confirmedFrom: Effect.fn("Store.confirmedFrom")((nonce: number) =>
      select(sql`nonce >= ${nonce} AND state = 'confirmed' ORDER BY nonce`)
    ),
    allOutgoing: select(sql`state <> 'abandoned' ORDER BY nonce`),
    unauditedCredits: readCredits(
      read(sql`SELECT v.hash AS "transaction", e.body AS body, count(*) OVER (PARTITION BY v.hash) AS credits
      FROM expected_credits e JOIN outgoing o ON o.hash = e.hash JOIN variants v ON v.outgoing = e.hash
      WHERE o.state <> 'abandoned' AND v.body NOT LIKE '%"cancels":true%' ORDER BY o.nonce, v.position, e.position`)
    ).pipe(
      Effect.map((rows) => {
        // If some of its credits are unreadable, a transaction would seem to have earned too much. So it is not
        // audited.
        const readable = Map.groupBy(rows, ({ transaction }) => transaction)
        return rows.filter(({ credits, transaction }) => readable.get(transaction)!.length === credits)
          .map(({ body, transaction }) => new ExpectedCredit({ ...body, transaction }))
      })
    ),
    earnings: Effect.fn("Store.earnings")(function*(most: number, belowNonce = Number.MAX_SAFE_INTEGER) {
      const rows = yield* readEarnings(
        read(sql`SELECT hash AS "transaction", kind, nonce, first_block AS "firstBlock", last_block AS "lastBlock",
          earned, first_proof_at AS "firstProofAt", last_proof_at AS "lastProofAt", signed_at AS "signedAt", included_at AS "includedAt",
          confirmed_at AS "confirmedAt"
        FROM earnings WHERE nonce < ${belowNonce} ORDER BY nonce DESC LIMIT ${most}`)
      )
      return rows.map((row) => new Earning(row))
    })
  }
})
