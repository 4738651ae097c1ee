/**
 * Durable jobs: how many a second go from their submission to their output in the submitter's hands. On SQLite in one
 * process; on Postgres with the worker in a second process.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Deferred, Effect, FileSystem, Layer, Redacted } from "effect"
import { once } from "node:events"
import { chmodSync } from "node:fs"
import { join } from "node:path"
import { startPostgres } from "../src/devnet/PostgresServer.ts"
import type { Jobs } from "../src/prover/jobs/Jobs.ts"
import { runWatched } from "../src/platform/process/Watched.ts"
import { Database } from "../src/prover/store/Database.ts"
import * as PostgresDatabase from "../src/prover/store/PostgresDatabase.ts"
import { layerSqlite } from "../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../src/prover/store/SqliteDatabase.ts"
import { doAtOnce, job, jobBytes, openJobs, type Place } from "./jobs/setting.ts"
import { type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"

const inFlight = [1, 64, 512] as const
type InFlight = (typeof inFlight)[number]

/** Jobs that are measured at each depth, after a warm-up of as many. */
const counts: Readonly<Record<InFlight, number>> = { 1: 300, 64: 6_000, 512: 12_000 }

const rounded = (value: number) => Number(value.toPrecision(4))

interface World {
  readonly jobs: Jobs["Service"]
  /** Where the host is that does what this process submits. */
  readonly place: Place
}

/** Jobs a second, with so many under way at every moment. */
const throughput = Effect.fnUntraced(function*({ jobs, place }: World, label: string, depth: InFlight) {
  const run = Effect.fnUntraced(function*(name: string, count: number) {
    let next = 0
    const one = Effect.gen(function*() {
      while (next < count) {
        const spec = job(`${label}/${name}/${next++}`, place)
        yield* jobs.submit([spec])
        yield* jobs.outcome(spec.id)
      }
    })
    const start = performance.now()
    yield* Effect.all(Array.from({ length: depth }, () => one), { concurrency: "unbounded", discard: true })
    return count / (performance.now() - start) * 1_000
  })
  yield* run("warm", Math.ceil(counts[depth] / 3))
  return rounded(yield* run("measured", counts[depth]))
})

const measureWorld = Effect.fnUntraced(function*(world: World, label: string, progress: BenchOptions["progress"]) {
  const perSecond: Record<number, number> = {}
  for (const depth of inFlight) perSecond[depth] = yield* throughput(world, `${label}/${depth}`, depth)
  progress(`${label}: ${JSON.stringify(perSecond)}`)
  return perSecond
})

/** A world whose own host runs in this process. */
const openWorld = Effect.fnUntraced(function*(database: Layer.Layer<Database, unknown>, place: Place) {
  const jobs = yield* openJobs(database)
  const ready = yield* Deferred.make<void>()
  yield* Effect.forkScoped(doAtOnce(jobs, "here", () => Deferred.doneUnsafe(ready, Effect.void)))
  yield* Deferred.await(ready)
  return { jobs, place }
})

const temporaryFolder = Effect.gen(function*() {
  const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "lignum-bench-" })
  // Postgres runs as another user than root.
  chmodSync(folder, 0o755)
  return folder
})

const onSqlite = Effect.fnUntraced(function*(synchronous: "NORMAL" | "FULL", progress: BenchOptions["progress"]) {
  const file = layerSqlite(join(yield* temporaryFolder, "node.db"), { synchronous })
  return yield* measureWorld(
    yield* openWorld(SqliteDatabase.layer.pipe(Layer.provide(file)), "here"),
    `SQLite, synchronous = ${synchronous}`,
    progress
  )
}, Effect.scoped)

/**
 * Rows of a job's size that Postgres commits in a second, each by itself, with 64 under way. It measures the machine.
 */
const bareInserts = Effect.gen(function*() {
  const { sql } = yield* Database
  yield* sql`CREATE TABLE bare (id BIGSERIAL PRIMARY KEY, bytes BYTEA NOT NULL)`
  const insert = sql`INSERT INTO bare (bytes) VALUES (${new Uint8Array(jobBytes)})`
  const run = (count: number) => Effect.replicateEffect(insert, count, { concurrency: 64, discard: true })
  yield* run(counts[64])
  const start = performance.now()
  yield* run(3 * counts[64])
  return rounded(3 * counts[64] / (performance.now() - start) * 1_000)
})

const onPostgres = Effect.fnUntraced(function*(progress: BenchOptions["progress"]) {
  const { url } = yield* startPostgres({
    folder: yield* temporaryFolder,
    settings: { synchronous_commit: "on", fsync: "on" }
  })
  const inserts = yield* Effect.provide(bareInserts, PostgresDatabase.layer(url))
  progress(`Postgres, bare inserts: ${inserts}`)
  const world = yield* openWorld(PostgresDatabase.layer(url), "there")
  const worker = yield* runWatched([
    process.execPath,
    "--no-warnings",
    new URL("jobs/worker.ts", import.meta.url).pathname,
    Redacted.value(url)
  ])
  worker.stderr.pipe(process.stderr)
  yield* Effect.promise(() => once(worker.stdout, "data"))
  return { postgres: yield* measureWorld(world, "Postgres, worker in another process", progress), inserts }
}, Effect.scoped)

const measureJobs = async ({ progress, runs }: BenchOptions): Promise<Measurements> => {
  const measured: Array<
    Readonly<Record<"sqlite" | "sqliteFull" | "postgres", Record<number, number>> & { inserts: number }>
  > = []
  for (let run = 0; run < runs; run++) {
    measured.push(
      await Effect.runPromise(
        Effect.gen(function*() {
          return {
            sqlite: yield* onSqlite("NORMAL", progress),
            sqliteFull: yield* onSqlite("FULL", progress),
            ...yield* onPostgres(progress)
          }
        }).pipe(Effect.provide(NodeServices.layer))
      )
    )
  }
  const of = (value: (one: (typeof measured)[number]) => number) => median(measured.map(value))
  return {
    bars: [
      { id: "jobs-sqlite-1", value: of(({ sqlite }) => sqlite[1]!), unit: "jobs/s", atLeast: 100 },
      { id: "jobs-postgres-1", value: of(({ postgres }) => postgres[1]!), unit: "jobs/s", atLeast: 33 },
      { id: "jobs-sqlite-64", value: of(({ sqlite }) => sqlite[64]!), unit: "jobs/s", atLeast: 3_200 },
      {
        id: "jobs-postgres-64",
        value: rounded(of(({ inserts, postgres }) => postgres[64]! / inserts)),
        unit: "jobs per bare insert",
        atLeast: 0.2
      }
    ],
    details: { inputBytes: jobBytes, counts, measured }
  }
}

export const bench: Bench = {
  runs: 3,
  measure: measureJobs
}
