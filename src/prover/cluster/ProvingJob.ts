/**
 * Commands on a job. Each job is a sharded entity with stored messages, placed on a host that accepts jobs of its size. So the commands on
 * one job run one after the other, wherever they come from. If no such host is alive, the command waits in the database.
 *
 * The state of a job is only in `Jobs`. A command that runs twice, for instance because its host died, does no harm.
 */
import { Effect, Layer, Option, Schema, Struct } from "effect"
import { type ClusterError, ClusterSchema, Entity, EntityAddress, EntityId, MessageStorage, Sharding } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { dropBlobs, hashOf, putBlobs } from "../jobs/JobRows.ts"
import { type JobId, Jobs, type JobSize, JobSpec, JobUnknown } from "../jobs/Jobs.ts"
import { Database } from "../store/Database.ts"
import { retry } from "../../platform/telemetry/Retry.ts"

/** A job whose input is given by its hash. The input is written to the database once and not sent with commands. */
const Submission = Schema.Struct({ ...Struct.omit(JobSpec.fields, ["input"]), input: Schema.String })

/** The most characters that effect/cluster's tables take as an entity's id. */
const longestEntityId = 255

/** The entity's id starts with the job's size, which selects the shard group. A job's id that does not fit is hashed. */
const entityIdOf = (size: JobSize, job: JobId): string => {
  const id = `${size}/${job}`
  return id.length <= longestEntityId ? id : `${size}/${hashOf(new TextEncoder().encode(job))}`
}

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

type Unsent = ClusterError.MailboxFull | ClusterError.AlreadyProcessingMessage | ClusterError.PersistenceError | ClusterError.EntityNotAssignedToRunner

const unsent = ["MailboxFull", "AlreadyProcessingMessage", "PersistenceError", "EntityNotAssignedToRunner"]

const isUnsent = (error: { readonly _tag: string }): error is Unsent => unsent.includes(error._tag)

/** Retries a command that was not delivered. That is safe, because all commands are idempotent. */
const insist = <A, E extends { readonly _tag: string }>(command: Effect.Effect<A, E>): Effect.Effect<A, Exclude<E, Unsent>> =>
  retry(command, {
    what: "hand a job to a host",
    pause: { first: "50 millis", longest: "1 second" },
    while: isUnsent
  }) as Effect.Effect<A, Exclude<E, Unsent>>

/** The most concurrent commands. */
const atOnce = { concurrency: 64, discard: true } as const

/** `Jobs` for hosts and tools of the cluster. Commands go to the jobs' entities, everything else to the database. */
export const layer: Layer.Layer<Jobs, never, Jobs | Database | Sharding.Sharding | MessageStorage.MessageStorage> = Layer.effect(
  Jobs,
  Effect.gen(function*() {
    const jobs = yield* Jobs
    const { commit, sql } = yield* Database
    const messages = yield* MessageStorage.MessageStorage
    const sharding = yield* Sharding.Sharding
    const entity = yield* ProvingJob.client

    const sizesOf = (ids: ReadonlyArray<JobId>) =>
      Effect.map(Effect.forEach(ids, (id) => jobs.get(id), { concurrency: 8 }), (found) => found.flatMap(Option.toArray))

    const putInputs = (specs: ReadonlyArray<JobSpec>) =>
      Effect.orDie(commit(Effect.as(putBlobs(sql, specs.map(({ input }) => ({ hash: hashOf(input), bytes: input }))), { result: undefined, news: [] })))

    /**
     * Releases the inputs. Not retried if the result is unknown: a reference too many only wastes space, but one too few would lose the
     * input.
     */
    const letGo = (specs: ReadonlyArray<JobSpec>) => Effect.ignore(sql.withTransaction(dropBlobs(sql, specs.map(({ input }) => hashOf(input)))))

    const submitOne = (spec: JobSpec) => {
      const { input, ...job } = spec
      return insist(entity(entityIdOf(spec.size, spec.id)).submit({ job: { ...job, input: hashOf(input) } }))
    }

    return Jobs.of({
      ...jobs,
      submit: (specs) =>
        specs.length === 0
          ? Effect.void
          : putInputs(specs).pipe(Effect.andThen(Effect.forEach(specs, submitOne, atOnce)), Effect.andThen(letGo(specs))),
      cancel: (ids, reason) =>
        Effect.flatMap(
          sizesOf(ids),
          (known) => Effect.forEach(known, ({ id, size }) => insist(entity(entityIdOf(size, id)).cancel({ job: id, reason })), atOnce)
        ),
      retry: (id) =>
        Effect.flatMap(
          jobs.get(id),
          (known) => Option.isNone(known) ? Effect.fail(new JobUnknown({ job: id })) : insist(entity(entityIdOf(known.value.size, id)).retry({ job: id }))
        ),
      forget: (ids) =>
        Effect.gen(function*() {
          const known = yield* sizesOf(ids)
          yield* jobs.forget(ids)
          // Deletes the stored commands of these jobs too.
          yield* Effect.forEach(
            known,
            Effect.fnUntraced(function*({ id, size }) {
              if (Option.isSome(yield* jobs.get(id))) return
              const entityId = EntityId.make(entityIdOf(size, id))
              yield* Effect.ignore(
                messages.clearAddress(EntityAddress.make({ entityId, entityType: ProvingJob.type, shardId: sharding.getShardId(entityId, size) }))
              )
            }),
            { concurrency: 8, discard: true }
          )
        })
    })
  })
)
