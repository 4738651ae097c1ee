/**
 * Executes the commands on jobs that hosts of 0.2.0 send as stored messages. Such a command may still wait in the
 * database after an upgrade, or come from a host that is upgraded later. Newer hosts call `SqlJobs` themselves.
 *
 * The state of a job is only in `Jobs`. So a command that runs twice, for instance because its host died, does no harm.
 */
import { Effect, type Layer, Schema, Struct } from "effect"
import { ClusterSchema, Entity, type Sharding } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { Jobs, JobSpec, JobUnknown } from "../jobs/Jobs.ts"
import { Database } from "../store/Database.ts"

/** A job whose input is given by its hash. The input is written to the database once and not sent with commands. */
const Submission = Schema.Struct({ ...Struct.omit(JobSpec.fields, ["input"]), input: Schema.String })

/** An entity's id starts with the job's size, which selects the shard group. */
export const ProvingJob = Entity.make("ProvingJob", [
  Rpc.make("submit", { payload: { job: Submission } }),
  Rpc.make("cancel", { payload: { job: JobSpec.fields.id, reason: Schema.String } }),
  Rpc.make("retry", { payload: { job: JobSpec.fields.id }, error: JobUnknown })
]).annotateRpcs(ClusterSchema.Persisted, true).annotate(ClusterSchema.ShardGroup, (id) => id.slice(0, id.indexOf("/")))

/** Handles the commands, on a host that accepts jobs. */
export const handlers: Layer.Layer<never, never, Jobs | Database | Sharding.Sharding> = ProvingJob.toLayer(Effect.gen(function*() {
  const jobs = yield* Jobs
  const { read, sql } = yield* Database
  const bytesOf = (hash: string) => Effect.orDie(read(sql<{ bytes: Uint8Array }>`SELECT bytes FROM blobs WHERE hash = ${hash}`))
  return ProvingJob.of({
    submit: ({ payload: { job } }) =>
      Effect.gen(function*() {
        const [blob] = yield* bytesOf(job.input)
        // If the input is gone, this command was executed before and the job has been deleted since. The caller keeps the input until the
        // job is stored.
        if (blob !== undefined) yield* jobs.submit([new JobSpec({ ...job, input: blob.bytes })])
      }),
    cancel: ({ payload: { job, reason } }) => jobs.cancel([job], reason),
    retry: ({ payload: { job } }) => jobs.retry(job)
  })
}))
