/** Copies of a database file, as a killed process leaves it. A copy of an open file is such a state. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { SqlClient } from "effect/sql"
import { copyFileSync, rmSync } from "node:fs"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { layerLedgerFile } from "../../../src/rollup/ledger/StoredLedger.ts"
import { layerRecordFile } from "../../../src/rollup/validator/SigningRecord.ts"
import { useFolder } from "../../support/files.ts"

const { at } = useFolder()

const copy = (from, to) => Effect.sync(() => copyFileSync(at(from), at(to)))
const using = (open, name, work) =>
  Effect.provide(SqlClient.SqlClient.use((sql) => Effect.gen(() => work(sql))), open(at(name)))

const add = Effect.fnUntraced(function*(sql, rows = 1) {
  yield* sql`CREATE TABLE IF NOT EXISTS things (body BLOB)`
  yield* Effect.replicateEffect(sql`INSERT INTO things VALUES (zeroblob(3000))`, rows)
})

const count = (open, name) =>
  using(open, name, function*(sql) {
    return (yield* sql`SELECT body FROM things`).length
  })

for (const [name, open] of Object.entries({ "a signing record": layerRecordFile, "a ledger": layerLedgerFile })) {
  it.effect(`the file of ${name} alone has every commit`, () =>
    using(open, "live.db", function*(sql) {
      yield* add(sql, 3)
      yield* copy("live.db", "rescued.db")
      assert.strictEqual(yield* count(open, "rescued.db"), 3)
    }))
}

/** Leaves `killed.db` with this log, and an earlier copy in `backup.db`. */
const kill = Effect.fnUntraced(function*(open, log, work) {
  yield* using(open, "live.db", function*(sql) {
    yield* add(sql)
  })
  yield* copy("live.db", "backup.db")
  const leave = Effect.all([copy("live.db", "killed.db"), copy(`live.db${log}`, `killed.db${log}`)])
  yield* using(open, "live.db", (sql) => work(sql, leave))
  yield* copy(`killed.db${log}`, `backup.db${log}`)
})

const afterCommit = function*(sql, leave) {
  yield* add(sql)
  yield* leave
}

/** A small cache makes SQLite write to the file before the commit. */
const inTransaction = function*(sql, leave) {
  yield* add(sql)
  yield* sql`PRAGMA cache_size = 1`
  yield* sql.withTransaction(Effect.andThen(add(sql, 100), leave))
}

it.effect.each([["-wal", layerSqlite, afterCommit], ["-journal", layerRecordFile, inTransaction]])(
  "a leftover %s is used by its own file, and refused beside a restored one",
  ([log, open, work]) =>
    Effect.gen(function*() {
      yield* kill(open, log, work)
      assert.strictEqual(yield* count(open, "killed.db"), 2)
      assert.match((yield* Effect.flip(count(open, "backup.db"))).message, /left over from another copy.*rm -f/)
      rmSync(at(`backup.db${log}`))
      assert.strictEqual(yield* count(open, "backup.db"), 1)
    })
)
