/**
 * Stores what a revision's devnet writes, as text in `formats/NUMBER`. It takes a few minutes, and needs git, sqlite3
 * and PostgreSQL:
 *
 *     npx node test/e2e/promises/makeFormat.ts 1 f19dd54
 *     npx node test/e2e/promises/makeFormat.ts 2 a59f82e
 *     npx node test/e2e/promises/makeFormat.ts 3 1622caf2
 *     npx node test/e2e/promises/makeFormat.ts 3/0.8.0 d24dee84
 *     npx node test/e2e/promises/makeFormat.ts 3/0.9.0 1464653f
 *     npx node test/e2e/promises/makeFormat.ts 3/0.10.0 fc5d78a4
 *
 * Run it for each release that has a new format, and before an update of Effect, which owns the cluster's tables.
 * All keys and secrets in the result are a devnet's.
 */
import { Effect, Redacted } from "effect"
import { execFile, execFileSync } from "node:child_process"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { postgresPrograms } from "../../../src/devnet/PostgresServer.ts"
import { runMain } from "../../../src/platform/process/RunMain.ts"
import { Postgres } from "../../support/postgres.ts"
import { checkoutOf } from "./checkout.ts"

const [format, revision] = process.argv.slice(2)
if (revision === undefined) throw new Error("usage: makeFormat.ts NUMBER REVISION")

const target = join(import.meta.dirname, "formats", format)
const save = (name, text) => writeFileSync(join(target, name), text)
const outputOf = (program, ...args) => execFileSync(program, args, { encoding: "utf8", maxBuffer: 2 ** 26 })

/** Runs a devnet until its first update. */
const runDevnet = (checkout, ...flags) => {
  const small = ["--operators", "1", "--workers", "1", "--blocks-per-update", "2", "--until-updates", "1", "--json"]
  const args = ["src/main.ts", "devnet", ...small, ...flags]
  return Effect.promise((signal) => promisify(execFile)(process.execPath, args, { cwd: checkout, signal }))
}

const saveLoneNode = Effect.fnUntraced(function*(checkout) {
  const data = join(checkout, "lone")
  yield* runDevnet(checkout, "--data", data)
  save("ledger.sql", outputOf("sqlite3", join(data, "ledger.db"), ".dump"))
  save("node.sql", outputOf("sqlite3", join(data, "prover-1", "node.db"), ".dump"))
  save("addresses.json", readFileSync(join(data, "addresses.json")))
  const config = readFileSync(join(data, "prover-1", "node.json"), "utf8")
  save("node.json", config.replaceAll(join(data, "prover-1"), ".").replaceAll(data, "..").replaceAll(checkout, "../.."))
})

const saveHosts = Effect.fnUntraced(function*(checkout) {
  const url = Redacted.value((yield* Postgres).url)
  yield* runDevnet(checkout, "--hosts", "2", "--postgres", url)
  const dump = outputOf(join(postgresPrograms(), "pg_dump"), "--inserts", "--no-owner", "--no-privileges", url)
  // Settings and psql's commands differ between versions of Postgres.
  const statements = dump.split("\n").filter((line) => !/^(--|SET |\\|SELECT pg_catalog\.set_config|$)/.test(line))
  save("postgres.sql", `${statements.join("\n")}\n`)
})

runMain(Effect.gen(function*() {
  mkdirSync(target, { recursive: true })
  const checkout = yield* checkoutOf(revision, "locked")
  yield* saveLoneNode(checkout)
  yield* Effect.provide(saveHosts(checkout), Postgres.layer)
}))
