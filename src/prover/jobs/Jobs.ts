/**
 * The job queue: the proofs to make, by any host that can.
 *
 * The problem. A proof takes minutes or hours. In that time its host may die, the process that asked for it may move
 * to another host, and a peer may make it useless. A queue in memory would lose the work. A central dispatcher would be
 * one more process that can die. So the queue is a table, and hosts take their jobs from it directly.
 *
 * A job is `ready`, then `running` under a lease, then `done`. `cancelled` means that no caller needs the job, and is
 * not a failure. A job is `quarantined` when its prover refuses its input, or after many failures (`Quarantine.ts`). No
 * host takes it then, so that other jobs get their turn, until `pool/JobRequests.ts` or the operator queues it again.
 *
 * The invariants (ND-3, ND-4):
 * - A submitted job is not lost, and at most one living host has its lease.
 * - An id identifies what is proven. So a caller that restarts submits the same job, and finds the work where it was.
 * - The newest request decides on the input and the requirements (`Submissions.ts`).
 * - An output counts only after `OutputCheck` has verified it. Then it counts even if its lease has ended (OC-5).
 *
 * Example. The pool submits block 6, and host A takes it. A is silent for too long, so its attempt is `lost`, and host
 * B takes the job. Meanwhile the pool moves to host C, submits block 6 again, and waits for the same row. A was only
 * frozen, and now reports a valid proof. The job is done, B's lease is revoked, and C gets A's proof.
 *
 * This file has the interface. `SqlJobs.ts` implements it, and `GroupCommit.ts` puts many requests into one
 * transaction.
 */
import { Context, Effect, type Option, Schema, type Scope, type Stream, Struct } from "effect"

/**
 * Identifies a job by what it proves, not by who does it or when (OC-5). So submitting the same job again refers to the
 * existing one.
 */
export const JobId = Schema.NonEmptyString.pipe(Schema.brand("lignum/JobId"))
export type JobId = typeof JobId.Type

/** A job's size. A host gets only jobs of the sizes that it accepts. */
export const JobSize = Schema.Literals(["small", "big"])
export type JobSize = typeof JobSize.Type

export class JobSpec extends Schema.Class<JobSpec>("lignum/JobSpec")({
  id: JobId,
  /** The kind of work, such as `block`. */
  kind: Schema.NonEmptyString,
  /** Description for people, such as "the proof of block 6". */
  subject: Schema.String,
  size: JobSize,
  /** Requirements for the host. */
  requires: Schema.Struct({ proofSystem: Schema.String, cores: Schema.Int, memory: Schema.Int /* MiB */ }),
  /** Higher numbers run first. Among equals, the job that was submitted first does. */
  priority: Schema.Int,
  /** The input. It is kept until the job is deleted, so that the job can be replayed. */
  input: Schema.Uint8Array
}) {}

export const JobState = Schema.Literals(["ready", "running", "done", "cancelled", "quarantined"])
export type JobState = typeof JobState.Type

/** How a lease ended. `lost`: the host went away. `returned`: the host gave the job back for another host. */
export const AttemptOutcome = Schema.Literals(["running", "done", "failed", "cancelled", "lost", "returned"])
export type AttemptOutcome = typeof AttemptOutcome.Type

export const Attempt = Schema.Struct({
  number: Schema.Int,
  host: Schema.String,
  /** Milliseconds since 1970, by the database's clock. */
  startedAt: Schema.Finite,
  endedAt: Schema.NullOr(Schema.Finite),
  outcome: AttemptOutcome,
  reason: Schema.String
})
export type Attempt = typeof Attempt.Type

/** A job without its input and output. */
export class Job extends Schema.Class<Job>("lignum/Job")({
  ...Struct.omit(JobSpec.fields, ["input"]),
  state: JobState,
  /** Why it is cancelled or quarantined, or why no host can do it (ND-5). */
  reason: Schema.String,
  submittedAt: Schema.Finite,
  attempts: Schema.Array(Attempt)
}) {}

/** The result of a job, for its callers. */
export type Outcome =
  | { readonly _tag: "Done"; readonly output: Uint8Array }
  | { readonly _tag: "Cancelled"; readonly reason: string }
  | { readonly _tag: "Quarantined"; readonly attempts: number; readonly reason: string }

/** The resources and abilities of a host. */
export const Capabilities = Schema.Struct({
  proofSystems: Schema.Array(Schema.String),
  sizes: Schema.Array(JobSize),
  /** Number of concurrent jobs. */
  slots: Schema.Int,
  /** Slots that are kept free for final proofs. Default: none. */
  forUpdates: Schema.optionalKey(Schema.Int),
  cores: Schema.Int,
  /** MiB. */
  memory: Schema.Int,
  /** By proof system and kind of job, the MiB that its running prover needs. They replace what a job requires. */
  memoryFor: Schema.optionalKey(Schema.Record(Schema.String, Schema.Record(Schema.String, Schema.Int))),
  /** Its median milliseconds for each class of jobs that it has timed (`JobTimes.ts`). */
  times: Schema.optionalKey(Schema.Record(Schema.String, Schema.Finite.check(Schema.isGreaterThan(0)))),
  /** The dependencies for which its jobs have waited long enough to raise an alarm (`HostOutages.ts`). */
  lacks: Schema.optionalKey(Schema.Array(Schema.String)),
  /** Set while it keeps such a job, because no other host can do it. */
  isStuck: Schema.optionalKey(Schema.Boolean)
})
export type Capabilities = typeof Capabilities.Type

/** The right to do a job until the lease ends. */
export interface Lease {
  readonly job: JobId
  readonly attempt: number
  readonly spec: JobSpec
}

/** Progress of a running job, as reported by its host. */
export const Progress = Schema.Struct({
  job: JobId,
  attempt: Schema.Int,
  stage: Schema.String,
  fraction: Schema.Finite,
  since: Schema.Finite
})
export type Progress = typeof Progress.Type

/** A host, as other hosts see it. */
export class HostView extends Schema.Class<HostView>("lignum/HostView")({
  name: Schema.String,
  can: Capabilities,
  /** Whether it accepts no more jobs, because it is about to stop. */
  draining: Schema.Boolean,
  /** Time of its newest heartbeat, by the database's clock. */
  seenAt: Schema.Finite,
  running: Schema.Array(Progress)
}) {}

/** The output does not match the job. The attempt counts as a failure, and another host tries. */
export class OutputInvalid extends Schema.TaggedError<OutputInvalid>()("OutputInvalid", {
  job: JobId,
  reason: Schema.String,
  /** Whether the verifier has crashed or hung. That says nothing about the output. */
  noVerdict: Schema.optionalKey(Schema.Boolean)
}) {
  override get message() {
    return `what was made for ${this.job} ${this.noVerdict ? "could not be verified" : "is not valid"}: ${this.reason}`
  }
}

/** Validates every output before it is accepted, from any host (OC-1). */
export class OutputCheck
  extends Context.Service<OutputCheck, (spec: JobSpec, output: Uint8Array) => Effect.Effect<void, OutputInvalid>>()(
    "lignum/OutputCheck"
  )
{}

/** Times of leases, in milliseconds. */
export interface Terms {
  /** Interval between two heartbeats of a host. */
  readonly heartbeat: number
  /** Silence after which a host counts as dead. It must be longer than any pause of a living host. */
  readonly expiry: number
  /** Whether other processes judge a host by its heartbeats, so that an idle one sends them. Default: on Postgres. */
  readonly isShared?: boolean
}

/**
 * Lease times by database. With SQLite, all hosts live in the same process as the database, so silence hardly matters.
 */
export const LeaseTerms = Context.Reference<Readonly<Record<"sqlite" | "postgres", Terms>>>("lignum/LeaseTerms", {
  defaultValue: () => ({ sqlite: { heartbeat: 30_000, expiry: 180_000 }, postgres: { heartbeat: 750, expiry: 3_500 } })
})

/**
 * A host's interface for leases and reports. A late report changes nothing, except that a valid output always counts
 * (OC-5).
 */
export interface Host {
  readonly name: string
  /**
   * Takes up to `most` jobs that this host should do (`HostChoice.ts`), the most urgent first. Waits until there is at
   * least one.
   */
  readonly take: (most: number) => Effect.Effect<ReadonlyArray<Lease>>
  /** Leases that ended without this host. Stop the work on them. */
  readonly revoked: Stream.Stream<
    { readonly job: JobId; readonly attempt: number; readonly why: "cancelled" | "expired" | "done by another" }
  >
  /**
   * Whether another process has this host's name: now, then at each change. The host gets no jobs until that process
   * leaves.
   */
  readonly superseded: Stream.Stream<boolean>
  /** Sends the progress with the next heartbeat. */
  readonly progress: (progress: Progress) => Effect.Effect<void>
  /**
   * Dates an attempt to now, after an outage. Its wait would otherwise make the host seem slow, and lose it the job.
   */
  readonly resumed: (lease: Lease) => Effect.Effect<void>
  /** Reports an output. Returns whether it finished the job. */
  readonly done: (lease: Pick<Lease, "job" | "attempt">, output: Uint8Array) => Effect.Effect<boolean, OutputInvalid>
  /** Reports a failure. Returns whether it counted. With `retry: false`, the job is quarantined at once. */
  readonly failed: (lease: Pick<Lease, "job" | "attempt">, reason: string, retry: boolean) => Effect.Effect<boolean>
  /** Returns jobs, so that other hosts can do them at once. */
  readonly giveBack: (leases: ReadonlyArray<Pick<Lease, "job" | "attempt">>, reason?: string) => Effect.Effect<void>
  /** Announces other resources. They count from the next call of `take` on. */
  readonly resize: (can: Capabilities) => Effect.Effect<void>
  /** Stops taking jobs, and announces that. */
  readonly drain: Effect.Effect<void>
}

/** The job does not exist. `lignum jobs list` shows the existing ones. */
export class JobUnknown extends Schema.TaggedError<JobUnknown>()("JobUnknown", { job: Schema.String }) {
  override get message() {
    return `there is no job ${this.job}: \`lignum jobs list\` shows those that there are`
  }
}

/** The number of jobs in each state, and the hosts. */
export interface JobsView {
  readonly counts: Readonly<Record<JobState, number>>
  readonly hosts: ReadonlyArray<HostView>
  /** Ready jobs that no living host can do, with what is missing (ND-5). */
  readonly unroutable: ReadonlyArray<{ readonly job: JobId; readonly missing: string }>
}

export class Jobs extends Context.Service<Jobs, {
  /**
   * Stores jobs durably before it returns. A job with another input or other requirements replaces the known one. A job
   * that is done, or in its first running attempt, is replaced only if the proof system or its keys differ. A job that
   * is not replaced can only gain priority: a cancelled one becomes ready again, and a quarantined one stays in
   * quarantine.
   */
  readonly submit: (jobs: ReadonlyArray<JobSpec>) => Effect.Effect<void>
  /** Waits for the end of a job, even if processes die meanwhile. Interrupting it stops waiting, but not the job. */
  readonly outcome: (job: JobId) => Effect.Effect<Outcome, JobUnknown>
  /** Cancels jobs that are no longer needed. Hosts stop working on them at once (OC-4). */
  readonly cancel: (jobs: ReadonlyArray<JobId>, reason: string) => Effect.Effect<void>
  /** Queues a quarantined or cancelled job again, with its attempts reset. */
  readonly retry: (job: JobId) => Effect.Effect<void, JobUnknown>
  /** Ends the pauses that protect the operator from repeated failures (`store/LastRetry.ts`). */
  readonly endPauses: Effect.Effect<void>
  /** Emits after each `retry` and `endPauses`, of any process. */
  readonly retries: Stream.Stream<unknown>
  /** Gives a quarantined job one more attempt. */
  readonly retryOnce: (job: JobId) => Effect.Effect<void>
  /** Deletes those of the jobs that are done, cancelled or quarantined, with their bytes. */
  readonly forget: (jobs: ReadonlyArray<JobId>) => Effect.Effect<void>
  readonly list: (
    which: { readonly states: ReadonlyArray<JobState>; readonly most: number }
  ) => Effect.Effect<ReadonlyArray<Job>>
  readonly get: (job: JobId) => Effect.Effect<Option.Option<Job>>
  readonly input: (job: JobId) => Effect.Effect<Uint8Array, JobUnknown>
  readonly output: (job: JobId) => Effect.Effect<Option.Option<Uint8Array>>
  /** The current state, then every change, at most a few times per second. */
  readonly changes: Stream.Stream<JobsView>
  /**
   * Registers this process as a host until the scope closes. Then its jobs are returned. It replaces an earlier host
   * with the same name, whose leases are lost at once. If it has that host's session, it keeps the leases and
   * continues.
   */
  readonly host: (
    who: { readonly name: string; readonly can: Capabilities; readonly session?: string }
  ) => Effect.Effect<
    Host & { readonly session: string; readonly held: ReadonlyArray<Lease> },
    never,
    Scope.Scope
  >
}>()("lignum/Jobs") {}
