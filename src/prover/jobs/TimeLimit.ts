/**
 * Ends a job that hangs, with any kind of prover (ND-4). The limit is on the time without a report
 * of progress, so a proof that keeps reporting may take any time.
 */
import { Duration, Effect, Option, Queue } from "effect"
import { maxDoublings } from "../../domain/ProofTimes.ts"
import { AttemptLimit, type RequestLimit } from "../../proofs/command/RequestLimit.ts"
import { type OnProgress, type ProofSystem, ProvingFailed, usualTimeLimit } from "../../proofs/ProofSystem.ts"
import { WitnessFiles } from "../../proofs/WitnessFile.ts"
import type { Attempt } from "./Jobs.ts"

interface JobLimit {
  readonly limit: Duration.Duration
  /** Computes the limit of a request to a proving command, from the limit in its manifest. */
  readonly ofRequest?: (usual: Duration.Duration) => RequestLimit
}

/** Marks the stored reason of an attempt that the limit has ended, for all hosts. */
const ranOut = "without progress; `proving.timeLimit` can allow more"

/**
 * Computes the time limit of an attempt, and of its requests to a command. A default doubles with each attempt that it
 * has ended, up to `maxDoublings` times, in case the proof was only slow. Other failures do not count: after a few
 * crashes, a hang would otherwise hold up the job eight times as long.
 * @param setting the operator's `proving.timeLimit`
 * @param factor by which the job is larger than the limits assume
 */
export const timeLimitOf = (
  setting: Duration.Duration | undefined,
  system: ProofSystem["Service"] | undefined,
  earlier: ReadonlyArray<Attempt>,
  factor: number = 1
): JobLimit => {
  const scaled = (limit: Duration.Duration): Duration.Duration =>
    Duration.millis(Math.ceil(factor * Duration.toMillis(limit)))
  const configured = setting && scaled(setting)
  const doublings = Math.min(earlier.filter(({ reason }) => reason.includes(ranOut)).length, maxDoublings)
  const grown = (usual: Duration.Duration): Duration.Duration => Duration.times(scaled(usual), 2 ** doublings)
  return {
    limit: configured ?? grown(system?.timeLimit ?? usualTimeLimit),
    ofRequest: (usual) => ({ within: Duration.max(grown(usual), configured ?? Duration.zero), remark: ` ${ranOut}` })
  }
}

/**
 * Runs a job's work, and interrupts it when it has reported no progress for `limit`. A stage that begins with "waiting"
 * gets at least `usualTimeLimit`, and the download of a witness file is not limited here.
 */
export const withTimeLimit = Effect.fnUntraced(function*<A>(
  { limit, ofRequest, subject }: JobLimit & { readonly subject: string },
  onProgress: OnProgress,
  work: (onProgress: OnProgress) => Effect.Effect<A, ProvingFailed>
): Effect.fn.Return<A, ProvingFailed> {
  /** Receives, at each report of progress, the maximum time until the next one. */
  const signs = yield* Queue.sliding<Duration.Duration>(1)
  // A proof that waits for its turn is not at fault.
  const forTurn = Duration.max(limit, usualTimeLimit)
  const reportProgress: OnProgress = (progress) =>
    Effect.andThen(Queue.offer(signs, progress.stage.startsWith("waiting") ? forTurn : limit), onProgress(progress))

  const expiry = Effect.gen(function*() {
    let allowed = limit
    while (true) {
      const next = yield* Effect.timeoutOption(Queue.take(signs), allowed)
      if (Option.isNone(next)) break
      allowed = next.value
    }
    const reason = `it was ended after ${Duration.format(allowed)} ${ranOut}`
    return yield* new ProvingFailed({ subject, reason, retry: true })
  })

  // The download of a witness file has limits and alarms of its own.
  const working = Effect.updateService(
    work(reportProgress),
    WitnessFiles,
    (fetch) => (header, file) =>
      Queue.offer(signs, Duration.infinity).pipe(
        Effect.andThen(fetch(header, file)),
        Effect.ensuring(Queue.offer(signs, limit))
      )
  )
  return yield* Effect.raceFirst(Effect.provideService(working, AttemptLimit, ofRequest), expiry)
})
