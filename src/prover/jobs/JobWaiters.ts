/**
 * Lets callers wait for the end of jobs. One query serves all callers that a piece of news concerns.
 */
import { Deferred, Effect, type Scope, Stream } from "effect"
import { superviseLoops } from "../../platform/process/Loops.ts"
import type { Database } from "../store/Database.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import { makeBatches } from "./Batches.ts"
import { JobUnknown, type JobState, type Outcome } from "./Jobs.ts"
import type { Output } from "./Transaction.ts"

interface EndRow {
  readonly id: string
  readonly state: JobState
  readonly reason: string
  readonly attempts: number
  readonly bytes: Uint8Array | null
}

/** Stands for a missing output. Every check refuses it. */
const nothing = new Uint8Array()

/** Converts a job's row to its outcome. Undefined while the job is ready or running. */
const outcomeOf = ({ attempts, bytes, reason, state }: EndRow): Outcome | undefined => {
  switch (state) {
    case "done":
      return { _tag: "Done", output: bytes ?? nothing }
    case "cancelled":
      return { _tag: "Cancelled", reason }
    case "quarantined":
      return { _tag: "Quarantined", attempts, reason }
    default:
      return undefined
  }
}

export interface Waiting {
  /** Waits for the end of a job. */
  readonly outcome: (job: string) => Effect.Effect<Outcome, JobUnknown>
  /** Notes jobs that the current transaction adds. Callers need not query them until they end. */
  readonly noteFresh: (jobs: ReadonlyArray<string>) => void
  /**
   * Runs `work`, which stores the outputs of jobs. Callers that wait for these jobs get the outputs from memory,
   * without a query.
   */
  readonly whileEnding: <A extends { readonly outputs: ReadonlyArray<Output> }>(
    jobs: ReadonlyArray<string>,
    work: Effect.Effect<A>
  ) => Effect.Effect<A>
}

/**
 * Creates the service that waits for jobs to end. It listens for the database's notifications until the scope closes.
 */
export const makeWaiting = (database: Database["Service"]): Effect.Effect<Waiting, never, Scope.Scope> =>
  Effect.gen(function*() {
    const { sql } = database
    const waiting = new Map<string, Set<Deferred.Deferred<Outcome, JobUnknown>>>()
    /** Jobs that were added here and have not ended as far as this process knows. */
    const unended = new Set<string>()
    let ending = new Set<string>()

    const queryEnds = (ids: ReadonlyArray<string>) =>
      database.read(
        sql<EndRow>`SELECT j.id, j.state, j.reason, j.attempts, b.bytes FROM ${
          jsonRows(sql, { id: "text" }, ids.map((id) => ({ id })))
        }
        JOIN jobs j ON j.id = given.id LEFT JOIN job_outputs b ON b.seq = j.seq`
      ).pipe(Effect.orDie)

    const tellOf = (id: string, outcome: Effect.Effect<Outcome, JobUnknown>) => {
      for (const one of waiting.get(id) ?? []) Deferred.doneUnsafe(one, outcome)
      waiting.delete(id)
    }

    const tell = (rows: ReadonlyArray<EndRow>) => {
      for (const row of rows) {
        const outcome = outcomeOf(row)
        if (outcome !== undefined) tellOf(row.id, Effect.succeed(outcome))
      }
    }

    const notifyEnded = (ids: ReadonlyArray<string>) => {
      const wanted = ids.filter((id) => waiting.has(id) && !ending.has(id))
      return wanted.length === 0 ? Effect.void : Effect.map(queryEnds(wanted), (rows) => {
        tell(rows)
        const known = new Set(rows.map(({ id }) => id))
        // The job was deleted while a caller waited for it, because it could not be read.
        for (const job of wanted) if (!known.has(job)) tellOf(job, Effect.fail(new JobUnknown({ job })))
      })
    }

    /** Queries a job for the first time, and returns whether it exists. */
    const { ask: firstLook } = yield* makeBatches((ids: ReadonlyArray<string>) =>
      Effect.map(queryEnds([...new Set(ids)]), (rows) => {
        tell(rows)
        const known = new Set(rows.map(({ id }) => id))
        return ids.map((id) => known.has(id))
      })
    )

    const ended = yield* database.news("jobs-ended")
    yield* superviseLoops({
      "listener for ended jobs": Stream.runForEachArray(ended, (payloads) => {
        const all = payloads.some((payload) => payload === undefined || payload === "")
        const ids = all ? [...waiting.keys()] : payloads.flatMap((payload) => payload!.split("\n"))
        if (all) unended.clear()
        else for (const id of ids) unended.delete(id)
        return notifyEnded(ids)
      })
    })

    return {
      outcome: (job) =>
        Effect.acquireUseRelease(
          Effect.sync(() => {
            const mine = Deferred.makeUnsafe<Outcome, JobUnknown>()
            waiting.getOrInsertComputed(job, () => new Set()).add(mine)
            return mine
          }),
          (mine) =>
            unended.has(job)
              ? Deferred.await(mine)
              : Effect.flatMap(
                firstLook(job),
                (known): Effect.Effect<Outcome, JobUnknown> =>
                  known ? Deferred.await(mine) : Effect.fail(new JobUnknown({ job }))
              ),
          (mine) =>
            Effect.sync(() => {
              const others = waiting.get(job)
              others?.delete(mine)
              if (others?.size === 0) waiting.delete(job)
            })
        ),
      noteFresh: (jobs) => {
        for (const job of jobs) unended.add(job)
      },
      whileEnding: (jobs, work) =>
        Effect.suspend(() => {
          ending = new Set(jobs)
          return work
        }).pipe(
          Effect.tap(({ outputs }) =>
            Effect.sync(() => {
              for (const { bytes, id } of outputs) {
                unended.delete(id)
                tellOf(id, Effect.succeed({ _tag: "Done", output: bytes }))
              }
            })
          ),
          Effect.ensuring(Effect.suspend(() => {
            ending = new Set()
            return notifyEnded(jobs)
          }))
        )
    }
  })
