import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, FileSystem, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { join } from "node:path"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { Proof } from "../../../src/domain/Proof.ts"
import { layerSqlite, SqliteOpenError } from "../../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import { Outgoing, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { ExpectedCredit, Store } from "../../../src/prover/store/Store.ts"
import { range, ref } from "../../domain/builders.ts"
import { credit, hashOf, second } from "./outgoing.ts"
import { soleStore } from "./soleStore.ts"

const open = (file: string) => soleStore.pipe(Layer.provide(SqliteDatabase.layer), Layer.provide(layerSqlite(file)))

describe("the tables of the store", () => {
  it.effect("a file of a newer version is refused, and the message names the way out", () =>
    Effect.gen(function*() {
      const file = join(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(), "node.db")
      yield* Effect.provide(Store, open(file))
      const upgrade = Effect.flatMap(
        SqlClient.SqlClient,
        (sql) => sql`INSERT INTO migrations (migration_id, name) VALUES (1000, 'later')`
      )
      yield* Effect.provide(upgrade, layerSqlite(file))
      const refused = Cause.squash(yield* Effect.flip(Effect.sandbox(Effect.provide(Store, open(file)))))
      assert.instanceOf(refused, SqliteOpenError)
      assert.match(refused.message, /node\.db: a newer version of lignum wrote it\. Install that version, or restore/)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.effect("what a store of the first version holds is found again", () =>
    Effect.gen(function*() {
      const fs = yield* FileSystem.FileSystem
      const file = join(yield* fs.makeTempDirectoryScoped(), "node.db")
      yield* Effect.provide(Store, open(file))
      const from = ref(0)
      const to = ref(3)
      // As that version wrote them: the same blocks were settled by the second of two transactions, which was replaced
      // once.
      yield* Effect.provide(
        Effect.gen(function*() {
          const sql = yield* SqlClient.SqlClient
          const later = yield* sql<{ name: string }>`SELECT name FROM sqlite_master
            WHERE type = 'table' AND name NOT IN ('migrations', 'proofs', 'ancestry_proofs') ORDER BY rowid DESC`
          for (const { name } of later) yield* sql`DROP TABLE ${sql(name)}`
          yield* sql`DROP INDEX ancestry_proofs_by_age`
          yield* sql`DROP INDEX proofs_by_block`
          yield* sql`ALTER TABLE proofs DROP COLUMN system`
          yield* sql`CREATE UNIQUE INDEX proofs_by_block ON proofs (end_hash, prover) WHERE prover IS NOT NULL`
          for (const table of ["proofs", "ancestry_proofs"]) yield* sql`ALTER TABLE ${sql(table)} DROP COLUMN kept_at`
          yield* sql`CREATE TABLE attempts (job TEXT NOT NULL)`
          yield* sql`CREATE TABLE quarantine (job TEXT NOT NULL)`
          yield* sql`DELETE FROM migrations WHERE migration_id > 2`
          yield* sql`CREATE TABLE submissions (
            hash TEXT PRIMARY KEY, to_number INTEGER NOT NULL, nonce INTEGER NOT NULL, state TEXT NOT NULL, body TEXT NOT NULL
          ) STRICT`
          yield* sql`CREATE UNIQUE INDEX one_submission_in_flight ON submissions (state) WHERE state = 'pending'`
          yield* sql`CREATE TABLE expected_credits (
            hash TEXT NOT NULL REFERENCES submissions (hash), position INTEGER NOT NULL, body TEXT NOT NULL, PRIMARY KEY (hash, position)
          ) STRICT`
          yield* sql`CREATE TABLE replacements (
            submission TEXT NOT NULL REFERENCES submissions (hash), position INTEGER NOT NULL, hash TEXT NOT NULL UNIQUE, body TEXT NOT NULL,
            PRIMARY KEY (submission, position)
          ) STRICT`
          for (const [nonce, state] of [[0, "confirmed"], [1, "pending"]] as const) {
            const body = JSON.stringify({ from, to, nonce, raw: "0x02", hash: hashOf(nonce), state })
            yield* sql`INSERT INTO submissions VALUES (${hashOf(nonce)}, 3, ${nonce}, ${state}, ${body})`
            const { block, account, kind } = credit
            yield* sql`INSERT INTO expected_credits VALUES (${hashOf(nonce)}, 0, ${
              JSON.stringify({ transaction: hashOf(nonce), block, account, kind, amount: "75" })
            })`
          }
          yield* sql`INSERT INTO replacements VALUES (${hashOf(1)}, 1, ${hashOf(2)}, ${
            JSON.stringify({ raw: "0x03", hash: hashOf(2) })
          })`
        }),
        layerSqlite(file)
      )
      yield* Effect.provide(
        Effect.gen(function*() {
          const store = yield* Store
          const update = new Outgoing({
            kind: "update",
            key: `${from.hash}..${to.hash}`,
            subject: "the update to block 3",
            block: to.number,
            nonce: 1,
            state: "pending",
            worth: null,
            expiresAt: null,
            variants: [
              new Variant({ raw: "0x02", hash: hashOf(1), cancels: false }),
              new Variant({ raw: "0x03", hash: hashOf(2), cancels: false })
            ]
          })
          assert.deepStrictEqual(
            yield* store.allOutgoing,
            [update],
            "the older one of two that do the same is given up"
          )
          const { proverFees: _, ...former } = credit
          assert.deepStrictEqual(
            yield* store.unauditedCredits,
            [1, 2].map((n) => new ExpectedCredit({ ...former, transaction: hashOf(n) }))
          )
          yield* store.settleOutgoing(update.id, "confirmed")
          assert.isTrue(yield* store.putOutgoing(second, [credit]), "and it goes on from there")
        }),
        open(file)
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.effect("UltraHonk proofs of version 8 are found again", () =>
    Effect.gen(function*() {
      const file = join(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(), "node.db")
      const proof = new Proof({ ...range(0, 1), system: "ultrahonk" })
      yield* Effect.provide(
        Effect.flatMap(
          Store,
          (store) => Effect.andThen(store.putProof(proof), store.putNote("verifying keys", toHex32(7n)))
        ),
        open(file)
      )
      yield* Effect.provide(
        Effect.gen(function*() {
          const sql = yield* SqlClient.SqlClient
          yield* sql`DROP INDEX proofs_by_block`
          yield* sql`ALTER TABLE proofs DROP COLUMN system`
          yield* sql`CREATE UNIQUE INDEX proofs_by_block ON proofs (end_hash, prover) WHERE prover IS NOT NULL`
          yield* sql`DROP TABLE proof_files`
          yield* sql`DELETE FROM migrations WHERE migration_id > 8`
        }),
        layerSqlite(file)
      )
      yield* Effect.provide(
        Effect.gen(function*() {
          const store = yield* Store
          yield* store.keepProofsOf("ultrahonk", toHex32(7n))
          assert.deepStrictEqual(yield* store.proofsBeyond(BlockNumber.make(0), "ultrahonk"), [proof])
        }),
        open(file)
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
