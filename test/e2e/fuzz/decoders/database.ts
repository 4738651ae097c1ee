/**
 * What is in the database that an operator's hosts share. Each of them can write there, and a disk can damage it.
 */
import { Context, Effect, Layer, Schema } from "effect"
import type { SqlClient } from "effect/sql"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { AncestryProof } from "../../../../src/domain/Proof.ts"
import { JobId, Jobs, JobState, OutputCheck } from "../../../../src/prover/jobs/Jobs.ts"
import { aboutOf, blockJobId } from "../../../../src/prover/jobs/ProofJobs.ts"
import * as SqlJobs from "../../../../src/prover/jobs/SqlJobs.ts"
import { Database } from "../../../../src/prover/store/Database.ts"
import { RoleLeases } from "../../../../src/prover/store/RoleLeases.ts"
import { layerSqlite } from "../../../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../../../src/prover/store/SqliteDatabase.ts"
import { Store } from "../../../../src/prover/store/Store.ts"
import { prover, range, ref } from "../../../domain/builders.ts"
import { bytesOf, can, spec } from "../../../prover/jobs/conformance.ts"
import { credit, first, second, variant } from "../../../prover/store/outgoing.ts"
import { soleStore } from "../../../prover/store/soleStore.ts"
import type { Decoder } from "../Decoder.ts"

export const jobName: Decoder = {
  name: "job-name",
  source: "another host of the operator: the names of jobs, from which the pool tells what they are about",
  open: Effect.succeed({
    samples: [blockJobId(ref(3), prover(1), "groth16"), `ancestry:3:${ref(3).hash}:${ref(4).hash}`],
    words: ["block", "ancestry", "merge", ":"],
    longest: 8 * 1_024,
    use: (bytes: Uint8Array) =>
      Effect.flatMap(
        Schema.decodeUnknownEffect(Schema.fromJsonString(JobId))(Buffer.from(bytes).toString()),
        (id) => Effect.fromOption(aboutOf(id))
      )
  })
}

type Value = string | number | null | Uint8Array
type Row = Readonly<Record<string, Value>>

/** Rows of some tables, of which a case changes one. */
const makeRows = Effect.fnUntraced(function*(sql: SqlClient.SqlClient, tables: ReadonlyArray<string>) {
  yield* sql`PRAGMA foreign_keys = OFF`
  const good = (yield* Effect.forEach(
    tables,
    (table) => Effect.map(sql<Row>`SELECT * FROM ${sql(table)}`, (rows) => rows.map((row) => ({ table, row })))
  ))
    .flat()
  const put = ({ row, table }: { readonly table: string; readonly row: Row }) =>
    sql`INSERT INTO ${sql(table)} ${sql.insert(row)}`
  const samples = good.map(({ row }, at) =>
    [
      at,
      Object.fromEntries(
        Object.entries(row).map((
          [name, value]
        ) => [name, value instanceof Uint8Array ? Buffer.from(value).toString("latin1") : value])
      )
    ] as const
  )
  return {
    samples,
    /** The sample of one of a table's rows, with other values. */
    changed: (table: string, place: number, values: Row) => {
      const [at, row] = samples[good.findIndex((one) => one.table === table) + place]!
      return [at, { ...row, ...values }]
    },
    /** Puts all rows there, one of them as a case has it. Fails where the database does not take that one. */
    write: Effect.fnUntraced(function*(bytes: Uint8Array) {
      const { at, row, table } = yield* Effect.try(() => {
        const [at, changed] = JSON.parse(Buffer.from(bytes).toString()) as readonly [number, Record<string, unknown>]
        const one = good[at]!
        const row = Object.fromEntries(
          Object.entries(one.row).map(([name, value]) => [
            name,
            (value instanceof Uint8Array
              ? Buffer.from(String(changed[name]), "latin1")
              : changed[name] ?? null) as Value
          ])
        )
        return { at, row, table: one.table }
      })
      for (const each of tables) yield* Effect.orDie(sql`DELETE FROM ${sql(each)}`)
      yield* Effect.orDie(Effect.forEach(good.filter((_, i) => i !== at), put))
      yield* Effect.catchDefect(put({ table, row }), (defect) => Effect.fail(defect))
    })
  }
}, Effect.orDie)

const newDatabase = SqliteDatabase.layer.pipe(Layer.provide(layerSqlite(":memory:")), Layer.orDie)

/** What is read by a role of which the database may say anything: an expected failure is as good as an answer. */
const eachOf = (reads: ReadonlyArray<Effect.Effect<unknown, unknown>>) =>
  Effect.forEach(reads, (read) => Effect.ignore(read), { discard: true })

export const storedRow: Decoder = {
  name: "stored-row",
  source: "another host of the operator, or a damaged disk: rows of the store, as roles read them",
  open: Effect.gen(function*() {
    const built = yield* Layer.build(Layer.merge(soleStore, RoleLeases.layer).pipe(Layer.provideMerge(newDatabase)))
    const store = Context.get(built, Store)
    const leases = Context.get(built, RoleLeases)
    const ancestry = new AncestryProof({
      system: "groth16",
      end: ref(3).hash,
      via: [],
      checkpointBlock: ref(4).hash,
      bytes: "0x01"
    })
    const take = leases.take("settler", "a", { host: "127.0.0.1", port: 1 })
    const audited = { earned: credit.amount, includedAt: 1 }
    yield* store.putProof(range(3, 4))
    yield* store.putAncestry(ancestry)
    yield* store.putNote("rollup", "{}")
    yield* store.putOutgoing(first, [credit])
    yield* store.settleOutgoing(first.id, "confirmed", { outcome: "done", cost: 1n })
    yield* store.putAudited(first.id, audited)
    yield* store.putOutgoing(first, [credit, credit])
    yield* store.settleOutgoing(first.id, "confirmed", { outcome: "done", cost: 1n })
    yield* store.putOutgoing(second, [credit])
    yield* take
    yield* leases.handOver("settler", 0, 1)
    const rows = yield* makeRows(Context.get(built, Database).sql, [
      "proofs",
      "ancestry_proofs",
      "outgoing",
      "variants",
      "expected_credits",
      "spendings",
      "earnings",
      "notes",
      "role_leases",
      "role_places"
    ])
    return {
      samples: rows.samples,
      mended: [
        rows.changed("outgoing", 1, { hash: "", key: "", nonce: 2, state: "confirmed" }),
        rows.changed("role_leases", 0, { epoch: 0.5 })
      ],
      longest: 16 * 1_024,
      use: Effect.fnUntraced(function*(bytes) {
        yield* rows.write(bytes)
        yield* eachOf([
          store.proofsBeyond(BlockNumber.make(0)),
          store.blocksProven(prover(1)),
          store.ancestry(ancestry.end, ancestry.checkpointBlock),
          store.note("rollup"),
          store.inFlight,
          store.outgoing("update", first.key),
          store.confirmedFrom(0),
          store.spendings(0),
          store.unauditedCredits,
          store.earnings(9),
          leases.holder("settler"),
          Effect.flatMap(take, ({ fence }) => fence.check),
          store.putProof(range(3, 4)),
          store.putAncestry(ancestry),
          store.putVariant(second.id, variant(1)),
          store.putAudited(first.id, audited),
          store.settleOutgoing(second.id, "abandoned", { outcome: "done", cost: 1n }),
          store.putOutgoing(second, [credit]),
          store.prune(BlockNumber.make(9))
        ])
      })
    }
  })
}

/** Takes everything for an output but what is empty. */
const anyOutput = Layer.succeed(OutputCheck, OutputCheck.of(() => Effect.void))

export const jobRow: Decoder = {
  name: "job-row",
  source:
    "another host of the operator, or a damaged disk: rows of jobs and hosts, up to the lease and the end of the job",
  open: Effect.gen(function*() {
    const built = yield* Layer.build(SqlJobs.layer.pipe(Layer.provide(anyOutput), Layer.provideMerge(newDatabase)))
    const jobs = Context.get(built, Jobs)
    const { sql } = Context.get(built, Database)
    const done = spec("done")
    const ready = spec("ready")
    const host = yield* jobs.host({ name: "a", can })
    yield* jobs.submit([done, ready])
    for (const lease of yield* host.take(1)) yield* Effect.orDie(host.done(lease, bytesOf("output")))
    for (const lease of yield* host.take(1)) yield* host.failed(lease, "no luck", true)
    const rows = yield* makeRows(sql, ["jobs", "blobs", "job_outputs", "job_attempts", "job_hosts"])
    return {
      samples: rows.samples,
      mended: [
        rows.changed("jobs", 0, { id: "" }),
        rows.changed("jobs", 0, { state: "ready" }),
        rows.changed("jobs", 1, { attempts: 0.5 }),
        rows.changed("jobs", 1, { attempts: Number.MAX_SAFE_INTEGER }),
        rows.changed("jobs", 1, { troubles: Number.MAX_SAFE_INTEGER + 1 })
      ],
      words: JobState.literals,
      longest: 16 * 1_024,
      use: Effect.fnUntraced(function*(bytes) {
        yield* rows.write(bytes)
        yield* eachOf([
          jobs.list({ states: JobState.literals, most: 9 }),
          jobs.input(ready.id),
          jobs.output(done.id),
          jobs.submit([done, ready]),
          Effect.timeout(jobs.outcome(done.id), "1 second"),
          Effect.timeout(
            Effect.flatMap(host.take(9), Effect.forEach((lease) => host.done(lease, bytesOf("output")))),
            "1 second"
          ),
          Effect.timeout(jobs.outcome(ready.id), "1 second"),
          jobs.cancel([ready.id], "enough"),
          jobs.retry(ready.id),
          jobs.cancel([ready.id], "enough"),
          jobs.forget([ready.id, done.id])
        ])
      })
    }
  })
}

export const databaseDecoders = [jobName, storedRow, jobRow]
