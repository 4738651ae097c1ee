import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, readdirSync, truncateSync, writeFileSync } from "node:fs"
import { DatabaseSync } from "node:sqlite"
import { backUpDatabase } from "../../../src/platform/sql/backup/Requests.ts"
import { useFolder } from "../../support/files.ts"

const { at } = useFolder()

const mistakes = {
  "a missing file": [() => undefined, /ledger.db: it does not exist. Check its path/],
  "a text file": [(file) => writeFileSync(file, "some notes\n".repeat(100)), /not a database/],
  "a short text file": [(file) => writeFileSync(file, "{}"), /not a database/],
  "an empty file": [(file) => writeFileSync(file, ""), /not a database/],
  "a folder": [mkdirSync, /not a database/]
}

for (const [name, [create, reason]] of Object.entries(mistakes)) {
  it.effect(`a backup of ${name} is refused, and leaves nothing behind`, () =>
    Effect.gen(function*() {
      create(at("ledger.db"))
      const before = readdirSync(at("."))
      assert.match((yield* Effect.flip(backUpDatabase(at("ledger.db")))).message, reason)
      assert.deepEqual(readdirSync(at(".")), before)
    }))
}

it.effect("a backup of a truncated database names the damage and the remedy, and leaves no copy", () =>
  Effect.gen(function*() {
    const database = new DatabaseSync(at("ledger.db"))
    database.exec("CREATE TABLE block (body); INSERT INTO block VALUES (zeroblob(100000))")
    database.close()
    truncateSync(at("ledger.db"), 9_000)
    assert.match((yield* Effect.flip(backUpDatabase(at("ledger.db")))).message, /damaged.*Check the disk/)
    assert.deepEqual(readdirSync(at("backups")), [])
  }))
