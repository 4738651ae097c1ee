/**
 * The operator's view of jobs: lists them, releases them from quarantine, deletes them, and loads them for a replay
 * (ND-4). It does not run jobs.
 */
import { Context, Effect, Layer, Option, Schema } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import { connectRole, type RoleShape } from "../rpc/RoleService.ts"
import type { RoleTransport } from "../rpc/RoleTransport.ts"
import { Job, JobId, Jobs, JobSpec, JobState, JobUnknown } from "./Jobs.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { ProofId } from "../../domain/Hash.ts"
import { ProofFiles } from "../../proofs/ProofFiles.ts"
import { Store } from "../store/Store.ts"
import { dismissJobs } from "./BlockJobs.ts"
import { aboutOf } from "./ProofJobs.ts"

/** A job with the sizes of its input and output. */
export class JobDetails extends Schema.Class<JobDetails>("lignum/JobDetails")({
  job: Job,
  inputBytes: Schema.Int,
  /** `null` until it is done. */
  outputBytes: Schema.NullOr(Schema.Int)
}) {}

/** What was deleted of a block. */
export const Forgotten = Schema.Struct({ jobs: Schema.Array(JobId), proofs: Schema.Int })
export type Forgotten = typeof Forgotten.Type

/**
 * Deletes a block's jobs and proofs. The jobs go first, because the store notifies the planner, whose next request must
 * not find a job with the old proof.
 */
const forgetBlock = Effect.fnUntraced(function*(jobs: Jobs["Service"], store: Store["Service"], block: BlockNumber) {
  const dismissed = yield* dismissJobs(jobs, { first: block, last: block }, () => true, "the operator has deleted it")
  const beyond = yield* store.proofsBeyond(BlockNumber.make(Math.max(block - 1, 0)))
  const proofs = beyond.filter(({ statement }) => statement.from.number < block)
  const ends = [
    ...proofs.map(({ statement }) => statement.to),
    ...dismissed.flatMap((id) => Option.toArray(aboutOf(id))).map((about) => about.block)
  ]
  let count = 0
  for (const { hash, number } of ends) if (number === block) count += yield* store.dropAncestry(hash)
  if (dismissed.length + proofs.length > 0) count += yield* store.dropProofs(proofs.map(({ id }) => id))
  return { jobs: dismissed, proofs: count }
})

export const JobsRpcs = RpcGroup.make(
  /** Jobs in some states, newest first, at most `most`. */
  Rpc.make("list", { payload: { states: Schema.Array(JobState), most: Schema.Int }, success: Schema.Array(Job) }),
  Rpc.make("show", { payload: { job: JobId }, success: JobDetails, error: JobUnknown }),
  /** Queues a quarantined or cancelled job again, with its attempts reset. Ends all protective pauses, too. */
  Rpc.make("retry", { payload: { job: JobId }, error: JobUnknown }),
  Rpc.make("endPauses"),
  /** Deletes the jobs and proofs that contain a block with this number, of any prover and proof system. */
  Rpc.make("forget", { payload: { block: BlockNumber }, success: Forgotten }),
  /** A job as its hosts get it, with its input. */
  Rpc.make("spec", { payload: { job: JobId }, success: JobSpec, error: JobUnknown }),
  /** The file of a large proof that a job's input refers to. */
  Rpc.make("proofFile", { payload: { id: ProofId }, success: Schema.Option(Schema.Uint8Array) })
)

export class JobsDesk extends Context.Service<JobsDesk, RoleShape<typeof JobsRpcs>>()("lignum/JobsDesk") {
  /** Client for a node in another process. */
  static readonly layerRemote: Layer.Layer<JobsDesk, never, RoleTransport> = connectRole("jobs", JobsRpcs, JobsDesk)

  /** Implements the operator's job commands on this process's job queue, store and proof files. */
  static readonly layer = Layer.effect(
    JobsDesk,
    Effect.gen(function*() {
      const jobs = yield* Jobs
      const store = yield* Store
      const files = yield* ProofFiles
      const known = (job: JobId) =>
        Effect.flatMap(
          jobs.get(job),
          (found) => Option.isSome(found) ? Effect.succeed(found.value) : Effect.fail(new JobUnknown({ job }))
        )
      return JobsDesk.of({
        list: jobs.list,
        show: Effect.fn("JobsDesk.show")(function*({ job }) {
          const [input, output] = yield* Effect.all([jobs.input(job), jobs.output(job)])
          return new JobDetails({
            job: yield* known(job),
            inputBytes: input.length,
            outputBytes: Option.getOrNull(Option.map(output, ({ length }) => length))
          })
        }),
        proofFile: ({ id }) => files.get(id),
        retry: ({ job }) => known(job).pipe(Effect.andThen(jobs.endPauses), Effect.andThen(jobs.retry(job))),
        endPauses: () => jobs.endPauses,
        forget: ({ block }) => Effect.uninterruptible(forgetBlock(jobs, store, block)),
        spec: Effect.fn("JobsDesk.spec")(function*({ job }) {
          return new JobSpec({ ...yield* known(job), input: yield* jobs.input(job) })
        })
      })
    })
  )
}
