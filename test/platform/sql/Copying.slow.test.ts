/** Backups of small databases on a real disk, in virtual time. Each backup starts a worker thread. */
import { expect, it } from "@effect/vitest"
import { Effect, Logger, Queue } from "effect"
import { SqlClient } from "effect/sql"
import { TestClock } from "effect/testing"
import { copyFileSync, readdirSync, readFileSync, rmSync, truncateSync } from "node:fs"
import { statfs } from "node:fs/promises"
import { DatabaseSync } from "node:sqlite"
import { onTestFinished } from "vitest"
import { backUpDatabase } from "../../../src/platform/sql/backup/Requests.ts"
import { copyDatabase } from "../../../src/platform/sql/backup/Copying.ts"
import { isRestoredCopy, removeCopyMark } from "../../../src/platform/sql/backup/CopyMark.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { keepBackups } from "../../../src/rollup/sequencer/LedgerBackups.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const nameAt = (time) => `ledger-2027-01-08T${time}-00.000Z.db`
const listBackups = () => readdirSync(at("backups")).toSorted()

/** Creates a ledger with block 7 beside the given files in `backups`, and sets the clock to 11:20. */
const openLedger = Effect.fnUntraced(function*(backups = []) {
  yield* TestClock.setTime(Date.parse("2027-01-08T11:20:00Z"))
  for (const name of backups) write(`backups/${name}`, "older")
  const database = new DatabaseSync(at("ledger.db"))
  onTestFinished(() => database.close())
  database.exec("PRAGMA synchronous = OFF; CREATE TABLE block (number); INSERT INTO block VALUES (7)")
  return database
})

const readBlocks = (name) => {
  using copy = new DatabaseSync(at(`backups/${name}`), { readOnly: true })
  return copy.prepare("SELECT number FROM block").all().map(({ number }) => number)
}

const foreign = ["notes.txt", "signed-2027-01-08T08-00-00.000Z.db"]

it.effect.each([
  ["keeps the only older copy", [nameAt("09-00")], [nameAt("09-00")]],
  ["keeps copies of unknown origin", ["08-00", "09-00", "10-00"].map(nameAt), ["08-00", "09-00", "10-00"].map(nameAt)],
  ["deletes no file of another database", foreign, foreign],
  ["replaces what a crashed backup has left", ["ledger.db.partial", "ledger.db.partial-journal"], []]
])("a new backup %s", ([, before, kept]) =>
  Effect.gen(function*() {
    const copy = yield* copyDatabase(yield* openLedger(before), at("ledger.db"))
    expect(copy).toBe(at(`backups/${nameAt("11-20")}`))
    expect(listBackups()).toEqual([...kept, nameAt("11-20")].toSorted())
    expect(readBlocks(nameAt("11-20"))).toEqual([7])
  }))

/** Runs statements on the ledger, which is created if it is missing. */
const change = (statements) => {
  using database = new DatabaseSync(at("ledger.db"))
  database.exec(`PRAGMA synchronous = OFF; CREATE TABLE IF NOT EXISTS block (number, data); ${statements}`)
}

/** Makes one backup after each of these blocks, which replaces the one before it. */
const backUpBlocks = (numbers, bytes = 0) =>
  Effect.forEach(numbers, (number) =>
    Effect.suspend(() => {
      change(`DELETE FROM block; INSERT INTO block VALUES (${number}, zeroblob(${bytes})); VACUUM`)
      return backUpDatabase(at("ledger.db"))
    }))

it.effect.each([
  ["shrinks", () => {}, 0, [5, 6]],
  ["is made anew", () => rmSync(at("ledger.db")), 0, [2, 3, 5, 6]],
  ["is made anew, and outgrows the lost one", () => rmSync(at("ledger.db")), 900_000, [2, 3, 5, 6]],
  ["is restored from its newest copy", (copies) => copyFileSync(copies[2], at("ledger.db")), 0, [5, 6]],
  ["is restored from an older copy", (copies) => copyFileSync(copies[1], at("ledger.db")), 0, [3, 5, 6]],
  ["is put back by a snapshot", () => copyFileSync(at("snapshot"), at("ledger.db")), 0, [2, 3, 5, 6]]
])(
  "only the copies that it continues are deleted, if a database %s",
  ([, happen, bytes, kept]) =>
    Effect.gen(function*() {
      const first = yield* backUpBlocks([1], 50_000)
      copyFileSync(at("ledger.db"), at("snapshot"))
      happen([...first, ...yield* backUpBlocks([2, 3], 50_000)])
      yield* backUpBlocks([4, 5, 6], bytes)
      expect(listBackups().flatMap(readBlocks)).toEqual(kept)
    })
)

it.effect("old copies are deleted although the operator moves the newest one away each time", () =>
  Effect.gen(function*() {
    for (const first of [1, 3, 5]) rmSync((yield* backUpBlocks([first, first + 1])).at(-1))
    expect(listBackups().flatMap(readBlocks)).toEqual([5])
  }))

it.effect("a sequencer logs each copy that it keeps as unrelated once", () =>
  Effect.gen(function*() {
    yield* openLedger([nameAt("09-00")])
    const reports = yield* Queue.unbounded()
    const observe = (_, seen) => Queue.offer(reports, seen)
    const lines = []
    const logger = Logger.layer([Logger.make(({ message }) => lines.push(...message))])
    yield* Effect.forkChild(
      Effect.provide(Effect.provideService(keepBackups(at("ledger.db")), Alarms, { observe }), logger)
    )
    yield* Effect.all([Queue.take(reports), TestClock.adjust("10 minutes")])
    while (listBackups().length < 3) yield* Effect.andThen(Queue.take(reports), TestClock.adjust("1 minute"))
    expect(lines).toEqual([expect.stringContaining(`${nameAt("09-00")} is kept`)])
  }))

it.effect("the newest copy sorts last, and a sequencer keeps its interval, after the clock was set back", () =>
  Effect.gen(function*() {
    yield* TestClock.setTime(Date.parse("2027-01-09T11:20:00Z"))
    yield* backUpBlocks([1])
    yield* TestClock.setTime(Date.parse("2027-01-08T11:20:00Z"))
    yield* backUpBlocks([2, 3])
    expect(listBackups().flatMap(readBlocks)).toEqual([2, 3])
    const reports = yield* Queue.unbounded()
    const observe = (_, seen) => Queue.offer(reports, seen)
    yield* Effect.forkChild(Effect.provideService(keepBackups(at("ledger.db")), Alarms, { observe }))
    yield* Queue.take(reports)
    const names = listBackups()
    yield* Effect.andThen(TestClock.adjust("1 minute"), Queue.take(reports))
    expect(listBackups()).toEqual(names)
  }))

const older = ["09-00", "10-00"].map(nameAt)

it.effect("a damaged copy is deleted, and replaces no older one", () =>
  Effect.gen(function*() {
    const database = yield* openLedger(older)
    database.exec("PRAGMA ignore_check_constraints = ON; CREATE TABLE fee (wei CHECK (wei > 0))")
    database.exec("INSERT INTO fee VALUES (-1)")
    expect(yield* Effect.flip(copyDatabase(database, at("ledger.db")))).toMatchObject({
      _tag: "BackupFailed",
      file: at("ledger.db"),
      reason: "it or its copy is damaged (CHECK constraint failed in fee). " +
        "Check the disk, and try again. The earlier backups are kept"
    })
    expect(listBackups()).toEqual(older)
    expect(readFileSync(at(`backups/${older[1]}`), "utf8")).toBe("older")
  }))

it.effect("a backup is skipped unless the disk has room for the file and 200 MB more", () =>
  Effect.gen(function*() {
    const database = yield* openLedger(older)
    const { blocks, bsize } = yield* Effect.promise(() => statfs(at("backups")))
    const diskMegabytes = Math.ceil(blocks * bsize / 1e6)
    // The file is sparse, so it takes no room.
    truncateSync(write("large.db", ""), diskMegabytes * 1e6)
    const { reason } = yield* Effect.flip(copyDatabase(database, at("large.db")))
    expect(reason).toBe(`the disk is nearly full, with less than ${diskMegabytes + 200} MB free`)
    expect(listBackups()).toEqual(older)
  }))

it.effect("only the copy counts as restored, until its mark is removed", () =>
  Effect.gen(function*() {
    const copy = yield* copyDatabase(yield* openLedger(), at("ledger.db"))
    const runOn = (file, query) => Effect.provide(SqlClient.SqlClient.use(query), layerSqlite(file), { local: true })
    expect([yield* runOn(at("ledger.db"), isRestoredCopy), yield* runOn(copy, isRestoredCopy)]).toEqual([false, true])
    yield* runOn(copy, (sql) => Effect.andThen(removeCopyMark(sql), removeCopyMark(sql)))
    expect(yield* runOn(copy, isRestoredCopy)).toBe(false)
    expect(readBlocks(nameAt("11-20"))).toEqual([7])
  }))

it.effect("a sequencer backs up its newest blocks at once and then every ten minutes, without an alarm", () =>
  Effect.gen(function*() {
    const database = yield* openLedger()
    const reports = yield* Queue.unbounded()
    const observe = (_, seen) => Queue.offer(reports, seen)
    yield* Effect.forkChild(Effect.provideService(keepBackups(at("ledger.db")), Alarms, { observe }))
    expect(yield* Queue.take(reports)).toBeUndefined()
    database.exec("INSERT INTO block VALUES (8)")
    for (let minutes = 1; minutes <= 10; minutes++) {
      expect(listBackups()).toEqual([nameAt("11-20")])
      yield* TestClock.adjust("1 minute")
      expect(yield* Queue.take(reports)).toBeUndefined()
    }
    expect(listBackups()).toEqual([nameAt("11-20"), nameAt("11-30")])
    expect(listBackups().map(readBlocks)).toEqual([[7], [7, 8]])
  }))
