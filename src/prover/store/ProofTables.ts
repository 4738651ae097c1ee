/**
 * The tables of proofs. Proofs that are no longer needed are counted and deleted in small steps.
 */
import { Effect, Option, Schema } from "effect"
import type { Statement } from "effect/sql"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { BlockHash, ProofId } from "../../domain/Hash.ts"
import { AncestryProof, Proof, type ProofSystemId } from "../../domain/Proof.ts"
import { Database } from "./Database.ts"
import { inJson, reading, SqlInteger, withoutNews } from "./Rows.ts"

const ProofJson = inJson(Proof)
const AncestryJson = inJson(AncestryProof)
const proofText = Schema.encodeSync(ProofJson)
const ancestryText = Schema.encodeSync(AncestryJson)

/** A stored proof, checked against its row's id and block. Peers and L1 would refuse a damaged one. */
const ProofRow = Schema.Struct({ id: Schema.String, end_number: SqlInteger, body: ProofJson }).check(
  Schema.makeFilter(({ body, end_number, id }) =>
    (body.id === id && body.statement.to.number === end_number) || "a proof whose id and last block are its row's"
  )
)

/** Makes the store's queries that write, read, count and delete proofs and ancestry proofs. */
export const proofTables = Effect.gen(function*() {
  const { commit, now, read, sql } = yield* Database
  const readProofs = yield* reading("proofs", "id", ProofRow)
  const readAncestry = yield* reading(
    "ancestry_proofs",
    "end_hash",
    Schema.Struct({ end_hash: Schema.String, body: AncestryJson })
  )
  const readPruned = yield* reading("proofs", "prover", Schema.Struct({ prover: Schema.NullOr(Schema.String) }))
  const readCount = yield* reading(
    "pruned_proofs",
    "prover",
    Schema.Struct({ prover: Schema.String, count: SqlInteger })
  )

  return {
    putProof: Effect.fn("Store.putProof")(function*(proof: Proof) {
      const { from, to, leaves } = proof.statement
      const prover = leaves.length === 1 ? leaves[0].prover : null
      const time = yield* now
      const insert = sql`INSERT INTO proofs (id, end_number, start_number, end_hash, prover, system, body, kept_at)
        VALUES (${proof.id}, ${to.number}, ${from.number}, ${to.hash}, ${prover}, ${proof.system}, ${
          proofText(proof)
        }, ${time})
        ON CONFLICT DO NOTHING RETURNING id`
      yield* commit(withoutNews(Effect.gen(function*() {
        if ((yield* insert).length > 0) return
        const same = prover === null
          ? sql`id = ${proof.id}`
          : sql`(id = ${proof.id} OR (end_hash = ${to.hash} AND prover = ${prover} AND system = ${proof.system}))`
        if ((yield* readProofs(sql`SELECT id, end_number, body FROM proofs WHERE ${same}`)).length > 0) return
        // The existing row is unreadable, so replace it.
        yield* sql`DELETE FROM proofs WHERE ${same}`
        yield* insert
      })))
    }, Effect.orDie),

    proofsBeyond: Effect.fn("Store.proofsBeyond")(function*(number: BlockNumber, system?: ProofSystemId) {
      const rows = yield* readProofs(read(sql`SELECT id, end_number, body FROM proofs
        WHERE end_number > ${number} AND ${
          system === undefined ? sql`1 = 1` : sql`system = ${system}`
        } ORDER BY end_number, start_number, id`))
      return rows.map(({ body }) => body)
    }),

    proofPage: Effect.fn("Store.proofPage")(
      function*(after: BlockNumber, afterId: ProofId | undefined, most: number, system: ProofSystemId) {
        // Every id starts with 0x, so no id is greater than "~".
        const rows = yield* readProofs(read(sql`SELECT id, end_number, body FROM proofs
        WHERE end_number >= ${after} AND (end_number > ${after} OR id > ${
          afterId ?? "~"
        }) AND system = ${system} ORDER BY end_number, id LIMIT ${most}`))
        return rows.map(({ body }) => body)
      }
    ),

    blockProof: Effect.fn("Store.blockProof")(function*(block: BlockHash, prover: string, system: ProofSystemId) {
      const rows = yield* readProofs(read(sql`SELECT id, end_number, body FROM proofs
        WHERE end_hash = ${block} AND prover = ${prover} AND system = ${system}`))
      return Option.map(Option.fromUndefinedOr(rows[0]), ({ body }) => body)
    }),

    blocksProven: Effect.fn("Store.blocksProven")(function*(prover: string) {
      const rows = yield* readCount(
        read(sql`SELECT prover, count(*) AS count FROM proofs WHERE prover = ${prover} GROUP BY prover
        UNION ALL SELECT prover, blocks AS count FROM pruned_proofs WHERE prover = ${prover}`)
      )
      return rows.reduce((sum, { count }) => sum + count, 0)
    }),

    putAncestry: Effect.fn("Store.putAncestry")(function*(proof: AncestryProof) {
      yield* commit(withoutNews(sql`INSERT INTO ancestry_proofs (end_hash, checkpoint_hash, body, kept_at)
        VALUES (${proof.end}, ${proof.checkpointBlock}, ${ancestryText(proof)}, ${yield* now})
        ON CONFLICT (end_hash, checkpoint_hash) DO UPDATE SET body = excluded.body, kept_at = excluded.kept_at`))
    }, Effect.orDie),

    ancestry: Effect.fn("Store.ancestry")(function*(end: BlockHash, checkpointBlock: BlockHash) {
      const rows = yield* readAncestry(
        read(
          sql`SELECT end_hash, body FROM ancestry_proofs WHERE end_hash = ${end} AND checkpoint_hash = ${checkpointBlock}`
        )
      )
      return Option.map(Option.fromUndefinedOr(rows[0]), ({ body }) => body)
    }),

    dropProofs: Effect.fn("Store.dropProofs")(function*(ids: ReadonlyArray<ProofId>) {
      return yield* commit(Effect.gen(function*() {
        yield* sql`DELETE FROM proof_files WHERE ${sql.in("id", ids)}`
        const gone = yield* sql`DELETE FROM proofs WHERE ${sql.in("id", ids)} RETURNING id`
        return { result: gone.length, news: [["revisions", "proofs"] as const] }
      }))
    }, Effect.orDie),

    dropAncestry: Effect.fn("Store.dropAncestry")(function*(end: BlockHash, checkpointBlock?: BlockHash) {
      const toCheckpoint = checkpointBlock === undefined ? sql`1 = 1` : sql`checkpoint_hash = ${checkpointBlock}`
      const drop = sql`DELETE FROM ancestry_proofs WHERE end_hash = ${end} AND ${toCheckpoint} RETURNING end_hash`
      return (yield* commit(withoutNews(drop))).length
    }, Effect.orDie),

    /**
     * Deletes up to `most` proofs that meet a condition, oldest first, and up to `most` ancestry proofs older than a
     * time. Returns the larger number.
     */
    pruneProofs: Effect.fnUntraced(function*(which: Statement.Fragment, before: Statement.Fragment, most: number) {
      const pruned = yield* readPruned(sql`DELETE FROM proofs
        WHERE id IN (SELECT id FROM proofs WHERE ${which} ORDER BY end_number LIMIT ${most}) RETURNING prover`)
      const byProver = Map.groupBy(pruned, ({ prover }) => prover)
      for (const [prover, { length }] of byProver) {
        if (prover !== null)
          yield* sql`INSERT INTO pruned_proofs (prover, blocks) VALUES (${prover}, ${length})
          ON CONFLICT (prover) DO UPDATE SET blocks = pruned_proofs.blocks + excluded.blocks`
      }
      const ancestry = yield* sql`DELETE FROM ancestry_proofs
        WHERE end_hash IN (SELECT end_hash FROM ancestry_proofs WHERE kept_at < ${before} ORDER BY kept_at LIMIT ${most}) AND kept_at < ${before} RETURNING end_hash`
      return Math.max(pruned.length, ancestry.length)
    })
  }
})
