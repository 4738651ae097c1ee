// @module-tag realtime
// @module-tag postgres
/**
 * `lignum jobs` as a person uses it: on a node's database, on a node that runs, on the database that hosts share, and
 * wrongly.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Redacted } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Header } from "../../src/domain/Block.ts"
import { BlockWitness } from "../../src/domain/BlockWitness.ts"
import { concatStatements, Proof } from "../../src/domain/Proof.ts"
import { connectApi } from "../../src/prover/api/ApiClient.ts"
import { Jobs, OutputCheck, OutputInvalid } from "../../src/prover/jobs/Jobs.ts"
import { blockJob } from "../../src/prover/jobs/ProofJobs.ts"
import * as SqlJobs from "../../src/prover/jobs/SqlJobs.ts"
import { loadVerifyingKeys } from "../../src/proofs/keys/CircuitKeys.ts"
import { ProofFiles } from "../../src/proofs/ProofFiles.ts"
import type { ProofSystem } from "../../src/proofs/ProofSystem.ts"
import { verifyingKeysHash } from "../../src/proofs/keys/VerifierKeys.ts"
import type { Database } from "../../src/prover/store/Database.ts"
import * as PostgresDatabase from "../../src/prover/store/PostgresDatabase.ts"
import * as ProofFileTable from "../../src/prover/store/ProofFileTable.ts"
import { layerSqlite } from "../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../src/prover/store/SqliteDatabase.ts"
import * as SqlStore from "../../src/prover/store/SqlStore.ts"
import { Store } from "../../src/prover/store/Store.ts"
import { databaseFlags, freshDatabase, Postgres } from "../support/postgres.ts"
import { alice, headers, witnesses } from "../proofs/fixture.ts"
import { strangersProof } from "../prover/roles/model.ts"
import { lastLine, lignumHere } from "./lignum.ts"
import { inFolder, running } from "./nodeProcess.ts"

/**
 * The job of block 1, which can be done, and that of block 2 with a parent that is not its own, which is in quarantine.
 */
const fill = Effect.gen(function*() {
  const keys = yield* loadVerifyingKeys()
  const system = { id: "groth16", verifyingKeys: verifyingKeysHash(keys) } as ProofSystem["Service"]
  const good = yield* blockJob(system, witnesses[0]!, alice)
  const bad = yield* blockJob(
    system,
    new BlockWitness({ ...witnesses[1]!, parent: new Header({ ...headers[1]!, timestamp: 0n }) }),
    alice
  )
  const jobs = yield* Jobs
  yield* jobs.submit([bad])
  const host = yield* jobs.host({
    name: "tester",
    can: { proofSystems: [bad.requires.proofSystem], sizes: ["small"], slots: 1, cores: 8, memory: 65_536 }
  })
  const [lease] = yield* host.take(1)
  yield* host.failed(lease!, "the witness does\nnot \u001b[31msatisfy the circuit", false)
  yield* jobs.submit([good])
  return { good: good.id, bad: bad.id }
})

const noOutput = Layer.succeed(
  OutputCheck,
  ({ id }) => Effect.fail(new OutputInvalid({ job: id, reason: "nobody proves here" }))
)

const filledAt = <E, R>(database: Layer.Layer<Database, E, R>) =>
  Effect.provide(Effect.scoped(fill), SqlJobs.layer.pipe(Layer.provide([noOutput, database])))

const filledNode = (folder: string) => {
  mkdirSync(join(folder, "data"))
  return Effect.runPromise(filledAt(Layer.provide(SqliteDatabase.layer, layerSqlite(join(folder, "data", "node.db")))))
}

/** Stores the file of a large proof in a node's database. */
const storeProofFile = (folder, id, bytes) =>
  Effect.flatMap(ProofFiles, (files) => files.put({ id, statement: { to: { number: 1 } } }, bytes)).pipe(
    Effect.provide(
      Layer.merge(ProofFileTable.layer, SqlStore.layer).pipe(
        Layer.provide(SqliteDatabase.layer),
        Layer.provide(layerSqlite(join(folder, "data", "node.db")))
      )
    ),
    Effect.runPromise
  )

const sqliteIn = (folder) => Layer.provide(SqliteDatabase.layer, layerSqlite(join(folder, "data", "node.db")))

/** Stores stand-ins for a peer's proofs of blocks 1, 2 and 3, and for their merge. */
const storeProofs = (database) => {
  const blocks = [1, 2, 3].map((number) => strangersProof(number))
  const statement = Option.getOrThrow(concatStatements(...blocks.map((proof) => proof.statement)))
  return Effect.flatMap(
    Store,
    ({ putProof }) => Effect.forEach([...blocks, new Proof({ ...blocks[0], statement })], putProof)
  ).pipe(
    Effect.provide(Layer.provide(SqlStore.layer, database)),
    Effect.runPromise
  )
}

const run = (...args: ReadonlyArray<string>) => lignumHere(["jobs", ...args])

/** Fails with one sentence that says so, and changes nothing. */
const refused = async (args: ReadonlyArray<string>, code: number, ...words: ReadonlyArray<RegExp>) => {
  const ended = await run(...args)
  assert.strictEqual(ended.code, code, ended.stderr)
  for (const word of words) assert.match(ended.stderr, word)
  assert.notMatch(ended.stderr, /\n\s+at /, "no stack")
}

describe("lignum jobs", () => {
  it("ND-4: lists, shows, replays and retries the jobs of a node that does not run", () =>
    inFolder(async (folder, config) => {
      const { bad, good } = await filledNode(folder)
      const list = await run("list", "--config", config)
      assert.strictEqual(list.code, 0, list.stderr)
      for (const word of [
        /^state +size/,
        /ready .*the proof of block 1/,
        /quarantined .*tester .*the proof of block 2/,
        /does not satisfy/
      ])
        assert.match(list.stdout, word)
      const { jobs } = lastLine(await run("list", "--config", config, "--state", "quarantined", "--json")) as {
        jobs: ReadonlyArray<{ id: string }>
      }
      assert.deepStrictEqual(jobs.map(({ id }) => id), [bad])

      const show = await run("show", bad, "--config", config)
      for (const word of [/groth16:0x/, /attempt +host/, /1 +tester .*failed +the witness does not satisfy/, /MiB/])
        assert.match(show.stdout, word)

      await refused(["replay", bad, "--config", config], 1, /block 2 fails here, too/)
      const replayed = await run("replay", good, "--config", config, "--json")
      assert.strictEqual(replayed.code, 0, replayed.stderr)
      assert.deepInclude(lastLine(replayed) as object, { job: good, succeeds: true })
      const details = lastLine(await run("show", good, "--config", config, "--json")) as {
        job: { state: string; attempts: ReadonlyArray<unknown> }
        outputBytes: unknown
      }
      assert.deepInclude(details, { outputBytes: null }, "a replay changes nothing")
      assert.deepInclude(details.job, { state: "ready", attempts: [] })

      assert.strictEqual((await run("retry", bad, "--config", config)).code, 0)
      await refused(["retry", bad, "--config", config], 2, /is ready: only quarantined or cancelled jobs/)
    }))

  it("retries all quarantined jobs, and forgets a block, of a node that does not run", () =>
    inFolder(async (folder, config) => {
      const { bad, good } = await filledNode(folder)
      const node = ["--config", config]
      await storeProofs(sqliteIn(folder))
      assert.deepStrictEqual(lastLine(await run("retry", "--all", ...node, "--json")), { jobs: [bad] })
      assert.deepInclude(await run("retry", "--all", ...node), { code: 0, stdout: "no job is quarantined\n" })

      assert.match((await run("forget", "2", ...node)).stdout, /^deleted 1 job and 2 proofs of block 2\./)
      await refused(["forget", "2", ...node], 2, /no job or proof of block 2 is stored/, /jobs list/)
      assert.deepStrictEqual(lastLine(await run("forget", "1", ...node, "--json")), {
        block: 1,
        jobs: [good],
        proofs: 1
      })
      assert.deepStrictEqual(lastLine(await run("forget", "3", ...node, "--json")), { block: 3, jobs: [], proofs: 1 })
    }))

  it("asks the node while it runs", () =>
    inFolder(async (folder, config) => {
      const { bad } = await filledNode(folder)
      const stored = `0x${"1".repeat(64)}`
      const missing = `0x${"0".repeat(64)}`
      await storeProofFile(folder, stored, Uint8Array.of(1, 2, 3))
      const { child, ended } = await running(config)
      try {
        const show = await run("show", bad, "--config", config, "--json")
        assert.strictEqual((lastLine(show) as { job: { id: string } }).job.id, bad, show.stderr)
        await refused(["show", "block:none", "--config", config], 2, /no job block:none/, /jobs list/)

        // As `lignum init` writes it, without a section `rpc`.
        const usual = join(folder, "usual.json")
        writeFileSync(usual, JSON.stringify({ ...JSON.parse(readFileSync(config, "utf8")), rpc: undefined }))
        for (const words of [["list"], ["list", "--state", "quarantined", "--most", "5000"], ["show", bad]])
          assert.deepStrictEqual(await run(...words, "--config", usual), await run(...words, "--config", config))
        await refused(["show", "block:none", "--config", usual], 2, /no job block:none/, /jobs list/)
        await refused(["replay", bad, "--config", usual], 1, /block 2 fails here, too/)
        await refused(
          ["retry", bad, "--config", usual, "--api-token-file", join(folder, "rpc.secret")],
          2,
          /refuses the token/
        )
        await refused(["retry", "..", "--config", usual], 2, /a job id/)
        assert.deepStrictEqual(lastLine(await run("retry", bad, "--config", usual, "--json")), {
          job: bad,
          was: "quarantined"
        })

        const url = readFileSync(join(folder, "data", "api.url"), "utf8")
        for (const path of [`jobs/${bad}/spec`, `proof-files/${stored}`])
          assert.strictEqual((await fetch(`${url}/api/v1/${path}`)).status, 401, path)
        const token = Redacted.make(readFileSync(join(folder, "data", "api.token"), "utf8").trim())
        const fileOf = (id) =>
          Effect.runPromise(Effect.flatMap(connectApi(url, token), ({ proofFile }) => proofFile(id)))
        assert.deepStrictEqual(await fileOf(missing), Option.none())
        assert.deepStrictEqual([...Option.getOrThrow(await fileOf(stored))], [1, 2, 3])

        await refused(
          ["forget", "2", "--config", usual, "--api-token-file", join(folder, "rpc.secret")],
          2,
          /refuses the token/
        )
        assert.deepStrictEqual(lastLine(await run("forget", "2", "--config", usual, "--json")).jobs, [bad])
        await refused(["forget", "2", "--config", config], 2, /no job or proof of block 2/)
        assert.strictEqual((await run("retry", "--all", "--config", usual)).code, 0)
      } finally {
        child.kill("SIGTERM")
        await ended
      }
    }))

  it("reads the database that an operator's hosts share", () =>
    inFolder((folder, config) =>
      Effect.gen(function*() {
        const url = yield* freshDatabase
        const { bad } = yield* filledAt(PostgresDatabase.layer(url))
        const listed = yield* Effect.promise(() =>
          run("list", ...databaseFlags(url, folder), "--state", "quarantined", "--json")
        )
        assert.deepStrictEqual((lastLine(listed) as { jobs: ReadonlyArray<{ id: string }> }).jobs.map(({ id }) => id), [
          bad
        ])
        const file = join(folder, "database.url")
        writeFileSync(file, Redacted.value(url), { mode: 0o600 })
        const cluster = { database: "database.url", listen: { host: "127.0.0.1", port: 0 } }
        writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, "utf8")), cluster }))
        const ofFirstHost = yield* Effect.promise(() =>
          run("list", "--config", config, "--state", "quarantined", "--json")
        )
        assert.deepStrictEqual(lastLine(ofFirstHost), lastLine(listed))
        const replay = yield* Effect.promise(() => run("replay", bad, "--database-file", file))
        assert.strictEqual(replay.code, 2)
        assert.match(replay.stderr, /--keys DIR/)

        yield* Effect.promise(() => storeProofs(PostgresDatabase.layer(url)))
        const onHosts = (...words) =>
          Effect.promise(async () => lastLine(await run(...words, "--database-file", file, "--json")))
        assert.deepStrictEqual(yield* onHosts("retry", "--all"), { jobs: [bad] })
        assert.deepStrictEqual(yield* onHosts("forget", "2"), { block: 2, jobs: [bad], proofs: 2 })
        assert.include(yield* onHosts("forget", "1"), { proofs: 1 })
      }).pipe(Effect.scoped, Effect.provide(Postgres.layer), Effect.runPromise)
    ))

  it("wrong use ends with exit code 2 and a sentence with the way out", () =>
    inFolder(async (folder, config) => {
      await refused(["list"], 2, /fields are missing/, /name its file with --config/)
      await refused(["list", "--config", config, "--database-file", "database.url"], 2, /say whose jobs/)
      await refused(["list", "--config", config], 2, /node\.db/, /does not exist/)
      await filledNode(folder)
      await refused(["show", "block:7", "--config", config], 2, /no job block:7/, /jobs list/)
      await refused(["replay", "block:7", "--config", config], 2, /no job block:7/)
      await refused(["retry", "block:7", "--config", config], 2, /no job block:7/)
      await refused(["retry", "--config", config], 2, /either the id of one job, or --all/)
      await refused(["retry", "block:7", "--all", "--config", config], 2, /either the id of one job, or --all/)
      for (const block of [[], ["0"], ["1.5"], ["block:7"], ["1e30"]])
        await refused(["forget", ...block, "--config", config], 2, /block/)
      await refused(["list", "--config", config, "--state", "asleep"], 2, /state/)
      await refused(["list", "--config", config, "--most", "0"], 2, /most/)
      await refused(["show", "--config", config], 2, /job/)
      await refused(
        ["list", ...databaseFlags("postgres://me@127.0.0.1:9/none", folder)],
        1,
        /127\.0\.0\.1|refused|database/
      )
      const file = join(folder, "url")
      writeFileSync(file, "postgres://127.0.0.1:9/none", { mode: 0o644 })
      await refused(["list", "--database-file", file], 2, /other users may read/, /chmod 600/)
    }))
})
