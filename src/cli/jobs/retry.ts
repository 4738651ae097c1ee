/**
 * `lignum jobs retry`: releases a job from quarantine.
 */
import { Console, Effect, Schema } from "effect"
import { Command } from "effect/cli"
import { JobId, JobState } from "../../prover/jobs/Jobs.ts"
import { configurationOrOperator } from "../configuration.ts"
import { json } from "../output.ts"
import { job, openDesk } from "./desk.ts"

/** The job is neither quarantined nor cancelled, so there is nothing to retry. */
export class NothingToRetry extends Schema.TaggedError<NothingToRetry>()("NothingToRetry", { job: JobId, state: JobState }) {
  override get message() {
    return `${this.job} is ${this.state}: only quarantined or cancelled jobs can be retried`
  }
}

export const jobsRetry = Command.make(
  "retry",
  { job, ...configurationOrOperator, json },
  Effect.fn(function*({ job, json, ...given }) {
    const { desk } = yield* openDesk(given)
    const { job: { state, subject } } = yield* desk.show(job)
    if (state !== "quarantined" && state !== "cancelled") return yield* new NothingToRetry({ job, state })
    yield* desk.retry(job)
    yield* Console.log(json ? JSON.stringify({ job, was: state }) : `${subject} was ${state} and is queued again, with its attempts reset`)
  }, Effect.scoped)
).pipe(Command.withDescription("Queue a quarantined or cancelled job again, with its attempts reset"))
