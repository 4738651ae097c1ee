import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { readdirSync } from "node:fs"
import { removeNewDatabasesIfRefused } from "../../../src/platform/sql/RefusedStart.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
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
