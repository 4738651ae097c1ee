/**
 * One round of the group commit: reports, then submissions, then leases, in one transaction. If a job becomes ready and
 * a host of this process waits for one, the job is leased in the same transaction.
 */
import { Effect } from "effect"
import type { Database } from "../store/Database.ts"
import { heldBy, leaseKey, type Take, take } from "./Leasing.ts"
import { canDo } from "./HostChoice.ts"
import type { JobSpec, Lease } from "./Jobs.ts"
import { applyReport, type Report } from "./Reports.ts"
import { lockSubmissions, submit } from "./Submissions.ts"
import { type Output, Transaction } from "./Transaction.ts"

export interface Submit {
  readonly _tag: "Submit"
  readonly jobs: ReadonlyArray<JobSpec>
}

export type Request = Submit | Report | Take

/** For a report: whether it counted. For a take: the leases, or none if the caller no longer waits. */
export type Answer = boolean | ReadonlyArray<Lease>

export interface Committed {
  /**
   * Answers in the order of the requests, then of the deferred ones. `undefined` defers a take until a job becomes
   * ready.
   */
  readonly answers: ReadonlyArray<Answer | undefined>
  /** The outputs of the jobs that were finished. */
  readonly outputs: ReadonlyArray<Output>
}

/** The size of a request's data, in bytes. */
export const weigh = (request: Request): number => {
  if (request._tag === "Submit") return request.jobs.reduce((sum, { input }) => sum + input.length, 0)
  return request._tag === "Report" && request.end._tag === "Done" ? request.end.output.length : 0
}

const ofKind = <Tag extends Request["_tag"]>(requests: ReadonlyArray<Request>, tag: Tag) =>
  requests.filter((request): request is Extract<Request, { _tag: Tag }> => request._tag === tag)

/**
 * Runs one round and answers each request.
 *
 * @param by marks the news of this round. It already serves this process's deferred requests, so they can ignore that
 *   news.
 * @param noteFresh receives the ids of new jobs before any host can take them
 */
export const commitGroup = (
  { by, database, noteFresh }: {
    readonly database: Database["Service"]
    readonly by: string
    readonly noteFresh: (jobs: ReadonlyArray<string>) => void
  },
  requests: ReadonlyArray<Request>,
  putOff: ReadonlyArray<Request>
): Effect.Effect<Committed> => {
  let tries = 0
  const reports = ofKind(requests, "Report")
  const submitted = ofKind(requests, "Submit").flatMap(({ jobs }) => jobs)
  return database.commit(Effect.gen(function*() {
    tries++
    const transaction = new Transaction(database, by)
    if (submitted.length > 0) yield* lockSubmissions(database)
    yield* transaction.hold([...reports.map(({ job }) => job), ...submitted.map(({ id }) => id)])
    const answers = new Map<Request, Answer>()
    for (const report of reports) answers.set(report, applyReport(transaction, report))
    yield* transaction.flush()
    if (submitted.length > 0) noteFresh(yield* submit(transaction, database, submitted))

    const takes = new Set(ofKind([...putOff, ...requests], "Take"))
    const adopted = new Set<string>()
    for (const request of takes) {
      if (!request.wanted()) {
        answers.set(request, [])
        continue
      }
      // An earlier try may have been committed after all. Then its leases are stored, but no host knows about them.
      const missed = tries === 1
        ? []
        : (yield* heldBy(database, request.session)).filter((lease) =>
          !request.holds(lease) && !adopted.has(leaseKey(lease))
        )
      for (const lease of missed) adopted.add(leaseKey(lease))
      const looks = tries > 1 || !putOff.includes(request) || transaction.mayHave((job) => canDo(request.can, job))
      const leases = missed.length > 0 ? missed : looks ? yield* take(transaction, database, request) : []
      if (leases.length > 0) answers.set(request, leases)
    }
    const all = [...requests, ...putOff].map((request) =>
      answers.get(request) ?? (request._tag === "Take" ? undefined : true)
    )
    return { result: { answers: all, outputs: transaction.outputs }, news: transaction.news }
  })).pipe(Effect.orDie)
}
