import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { vouchedBatches } from "../../../src/domain/source/Import.ts"
import { Batch } from "../../../src/domain/source/Batch.ts"
import { openOldBatches } from "../../../src/rollup/validator/OldBatches.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { batchesUpTo } from "./model.ts"

const real = batchesUpTo(6)
const encode = Schema.encodeSync(Schema.fromJsonString(Batch))

it.effect("of an old folder, only the paid batches count that lead to L1's, and their totals are L1's", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const database = new DatabaseSync(join(folder, "batches.db"))
    database.exec("PRAGMA journal_mode = WAL; CREATE TABLE batch (number, json)")
    const rows = real.map((batch) => encode({ ...batch, totals: { fees: 1n, gas: 1n } })).with(1, "{")
    for (const row of rows.entries()) database.prepare("INSERT INTO batch VALUES (?, ?)").run(...row)
    const file = yield* (yield* openOldBatches(folder, "new")).between(-9, 6)
    database.close()
    const anchors = [real[3], real[6]].map(({ header: { hash, number }, totals }) => ({ hash, number, totals }))
    assert.deepStrictEqual(vouchedBatches(file, { anchors, paid: real[5].totals.fees }), real.slice(2, 6))
  }))

it.effect("--import-from refuses a folder without a database of batches, and the validator's own", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const refusal = (data = "new") => Effect.map(Effect.flip(openOldBatches(folder, data)), ({ message }) => message)
    assert.include(yield* refusal(), "batches.db does not exist")
    const database = new DatabaseSync(join(folder, "batches.db"))
    database.exec("CREATE VIEW batch AS SELECT 0 AS number, '' AS json")
    database.close()
    assert.include(yield* refusal(), "no table of batches")
    assert.include(yield* refusal(`${folder}/.`), "own data folder")
    writeFileSync(join(folder, "batches.db"), "text")
    assert.include(yield* refusal(), "not a database")
  }))
