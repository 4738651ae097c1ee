// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Context, Effect, Exit, Fiber, Layer, Logger, Schedule, Scope } from "effect"
import { SqlClient } from "effect/sql"
import { chmodSync, copyFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { onTestFinished } from "vitest"
import { copyMark, listCopies } from "../../../src/platform/sql/backup/Copies.ts"
import { backUpDatabase } from "../../../src/platform/sql/backup/Requests.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { layerLedgerFile } from "../../../src/rollup/ledger/StoredLedger.ts"
import { keepBackups } from "../../../src/rollup/sequencer/LedgerBackups.ts"
import { layerRecordFile, openSigningRecord } from "../../../src/rollup/validator/SigningRecord.ts"

const newFolder = () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-backups-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

/** Opens a database of 6 MB, in which each transaction moves one unit between two rows. */
const openAccounts = Effect.fnUntraced(function*(layer) {
  const sql = Context.get(yield* Layer.build(layer), SqlClient.SqlClient)
  yield* sql`CREATE TABLE account AS SELECT 1 AS id, 0 AS amount, zeroblob(6000000) AS filler`
  yield* sql`INSERT INTO account VALUES (2, 0, NULL), (3, 0, NULL)`
  const add = (id, change) => sql`UPDATE account SET amount = amount + ${change} WHERE id = ${id}`
  return sql.withTransaction(Effect.andThen(add(2, -1), Effect.delay(add(3, 1), 1)))
})

const readCopy = (path) => {
  using copy = new DatabaseSync(path, { readOnly: true })
  copy.prepare(`SELECT * FROM ${copyMark}`).all()
  return copy.prepare("SELECT sum(amount) AS sum, max(amount) AS moved FROM account").get()
}

const layers = {
  "a ledger": layerLedgerFile,
  "a node's database": (file) => layerSqlite(file, { exclusive: true })
}

for (const [name, layerOf] of Object.entries(layers)) {
  it.live(`copies ${name} amid its transactions, for several askers, and keeps the newest two`, () =>
    Effect.gen(function*() {
      const folder = newFolder()
      const file = join(folder, "some.db")
      const move = yield* openAccounts(layerOf(file))
      chmodSync(file, 0o600)
      yield* move
      yield* Effect.forkScoped(Effect.repeat(move, Schedule.spaced(2)))

      const backUp = Effect.map(backUpDatabase(file), (path) => ({ path, ...readCopy(path) }))
      const copies = yield* Effect.all([backUp, backUp, backUp], { concurrency: 3 })

      assert.deepEqual(copies.map(({ moved, sum }) => [moved > 0, sum]), [[true, 0], [true, 0], [true, 0]])
      const newest = copies.map(({ path }) => path).toSorted().slice(1)
      assert.deepEqual(readdirSync(join(folder, "backups")), newest.map((path) => basename(path)))
      assert.equal(statSync(newest[0]).mode & 0o777, 0o600)
    }))
}

it.live("copies a signing record, which has no lock, and a database whose program has ended", () =>
  Effect.gen(function*() {
    const [record, ledger] = ["signed.db", "ledger.db"].map((name) => join(newFolder(), name))
    yield* yield* openAccounts(layerRecordFile(record))
    yield* Effect.scoped(Effect.flatten(openAccounts(layerLedgerFile(ledger))))
    for (const file of [record, ledger])
      assert.deepEqual({ ...readCopy(yield* backUpDatabase(file)) }, { sum: 0, moved: 1 })
  }))

it.live("a restored record of `validator certify` accepts a signature only after its own confirmation", () =>
  Effect.gen(function*() {
    const file = join(newFolder(), "validator.key.signed.db")
    const signatory = { chainId: 1, registry: "0x01", publicKey: "0x02", generation: 0 }
    const sign = (number, blockHash, confirmation) =>
      Effect.scoped(Effect.flatMap(openSigningRecord(file, confirmation), ({ note }) => {
        return note(signatory, { number, blockHash })
      }))
    yield* sign(2, "0x0a")
    const copy = yield* backUpDatabase(file)
    yield* sign(4, "0x0b")

    let confirmation
    for (let restores = 0; restores < 2; restores++) {
      copyFileSync(copy, file)
      const { code, message } = yield* Effect.flip(sign(4, "0x0c", confirmation))
      assert.include(message, `--confirm-record ${code}`)
      assert.equal((yield* Effect.flip(sign(4, "0x0c"))).code, code)
      yield* sign(4, "0x0b", confirmation = code)
      yield* sign(6, "0x0d")
      assert.equal((yield* Effect.flip(sign(2, "0x0c")))._tag, "SignedAnother")
    }
  }))

it.live("a program may end in the middle of a copy, and the asker still gets one", () =>
  Effect.gen(function*() {
    const file = join(newFolder(), "ledger.db")
    const scope = yield* Scope.make()
    yield* Scope.provide(Effect.flatten(openAccounts(layerLedgerFile(file))), scope)
    const asking = yield* Effect.forkChild(backUpDatabase(file))
    const begun = Effect.try(() => statSync(join(file, "../backups/ledger.db.partial")))
    yield* Effect.retry(begun, Schedule.spaced(1))
    yield* Scope.close(scope, Exit.void)
    assert.equal(readCopy(yield* Fiber.join(asking)).moved, 1)
  }))

it.live("a regular copy that fails raises an alarm", () =>
  Effect.gen(function*() {
    const file = join(newFolder(), "ledger.db")
    yield* openAccounts(layerLedgerFile(file))
    writeFileSync(join(file, "../backups"), "")
    yield* Effect.forkScoped(keepBackups(file))
    const raised = { until: ({ length }) => length > 0, schedule: Schedule.spaced(20) }
    const [{ cause }] = yield* Effect.repeat((yield* Alarms).active, raised)
    assert.deepInclude(cause, { _tag: "BackupSkipped", file })
    assert.isEmpty(yield* Effect.promise(() => listCopies(file)))
  }).pipe(Effect.provide([Alarms.layer, Logger.layer([])])))
