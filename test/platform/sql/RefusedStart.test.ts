import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { readdirSync, symlinkSync } from "node:fs"
import { DatabaseSync } from "node:sqlite"
import { removeNewDatabasesIfRefused } from "../../../src/platform/sql/RefusedStart.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { openSigningRecord } from "../../../src/rollup/validator/SigningRecord.ts"
import { useFolder } from "../../support/files.ts"

const { at } = useFolder()

const open = (name, synchronous = "OFF") => Layer.build(layerSqlite(at(name), { exclusive: true, synchronous }))
const run = (program) => Effect.map(Effect.exit(Effect.scoped(program)), () => readdirSync(at(".")))

it.effect.each([["is refused", Effect.fail("no")], ["is stopped", Effect.interrupt]])(
  "a start that %s removes only the databases that it has created",
  ([, end]) =>
    Effect.gen(function*() {
      yield* run(open("old.db"))
      const start = Effect.all([open("old.db"), open("node.db"), open("ledger.db", "EXTRA"), end])
      expect(yield* run(removeNewDatabasesIfRefused(start))).toEqual(["old.db"])
    })
)

it.effect("a program that fails after its start keeps its new database", () =>
  Effect.gen(function*() {
    expect(yield* run(Effect.andThen(removeNewDatabasesIfRefused(open("new.db")), Effect.fail("no")))).toEqual([
      "new.db"
    ])
  }))

const refuse = (...steps) => run(removeNewDatabasesIfRefused(Effect.all([...steps, Effect.fail("no")])))

it.effect("a refused start keeps a link to a lost database, and removes the new file behind it", () =>
  Effect.gen(function*() {
    symlinkSync(at("lost.db"), at("ledger.db"))
    expect(yield* refuse(open("ledger.db"))).toEqual(["ledger.db"])
  }))

it.effect("a refused start removes a shared record only if no other process has written to it", () =>
  Effect.gen(function*() {
    const openRecord = openSigningRecord(at("signed.db"))
    expect(yield* refuse(openRecord)).toEqual([])
    const writeRow = Effect.sync(() => {
      using other = new DatabaseSync(at("signed.db"))
      other.exec("INSERT INTO signed (signatory, number, block) VALUES ('a', 1, 'b')")
    })
    expect(yield* refuse(openRecord, writeRow)).toEqual(["signed.db"])
  }))
