/**
 * Jobs in an SQL database, either embedded or shared by several hosts. Hosts take leases directly from the tables,
 * without a central process.
 */
import { Effect, Layer, Option, PubSub, Queue, Stream, SubscriptionRef } from "effect"
import { randomUUID } from "node:crypto"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { Database } from "../store/Database.ts"
import { noteRetry } from "../store/LastRetry.ts"
import { makeBatches } from "./Batches.ts"
import { cancel, forget, retry, retryOnce } from "./Dismissals.ts"
import { type Answer, commitGroup, type Request, weigh } from "./GroupCommit.ts"
import { HostSession, type Revocation } from "./HostSession.ts"
import { HostView, type JobId, Jobs, JobUnknown, type JobsView, LeaseTerms, OutputCheck } from "./Jobs.ts"
import { makeJobsTables } from "./JobsTables.ts"
import { makePulse } from "./Pulse.ts"
import { hostViews, type SeenHost } from "./HostSessions.ts"
import { getJob, listJobs, viewJobs } from "./Views.ts"
import { makeWaiting } from "./JobWaiters.ts"

/** The maximum bytes in one transaction, unless a single request has more. */
const batchWeight = 8 << 20

/** The minimum time between two views, in milliseconds. */
const viewPause = 250

/** Implements `Jobs` on SQLite or Postgres, and creates missing tables. */
export const layer: Layer.Layer<Jobs, never, Database | OutputCheck> = Layer.effect(
  Jobs,
  Effect.gen(function*() {
    const database = yield* Database
    const check = yield* OutputCheck
    const scope = yield* Effect.scope
    const { sql } = database
    yield* makeJobsTables
    const terms = (yield* LeaseTerms)[database.dialect]

    const by = randomUUID()
    const waiting = yield* makeWaiting(database)
    /** Jobs whose submission waits for its batch. It stays there if its caller is interrupted. */
    const submitting = new Set<JobId>()
    const { again, ask } = yield* makeBatches<Request, Answer, never>((requests, putOff) => {
      const done = requests.flatMap((
        request
      ) => (request._tag === "Report" && request.end._tag === "Done" ? [request.job] : []))
      const submitted = requests.flatMap((request) => request._tag === "Submit" ? request.jobs : [])
      return waiting.whileEnding(done, commitGroup({ database, by, noteFresh: waiting.noteFresh }, requests, putOff))
        .pipe(
          Effect.tap(() => noteChange),
          Effect.ensuring(Effect.sync(() => submitted.forEach(({ id }) => submitting.delete(id)))),
          Effect.map(({ answers }) => answers)
        )
    }, { most: 1_024, weight: batchWeight, weigh })
    const changed = yield* PubSub.sliding<undefined>(1)
    const noteChange = Effect.asVoid(PubSub.publish(changed, undefined))

    const hosts = new Set<HostSession>()
    const pulse = yield* makePulse(database, hosts, terms)

    let seenHosts: ReadonlyArray<SeenHost> = []
    let haveHostsChanged = true
    const allHosts = Effect.gen(function*() {
      if (!haveHostsChanged) return seenHosts
      haveHostsChanged = false
      return seenHosts = yield* Effect.orDie(database.read(hostViews(database)))
    })

    const hostNews = yield* database.news("hosts")
    const becameReady = yield* database.news("jobs-ready")
    const revoked = yield* database.news("jobs-revoked")
    const review = (session: string | undefined) =>
      Effect.forEach(hosts, (host) => (session ?? host.session) === host.session ? host.review : Effect.void)
    yield* superviseLoops({
      "listener for ready jobs": Stream.runForEachArray(
        becameReady,
        (told) => told.every((each) => each === by) ? Effect.void : again
      ),
      "listener for revoked jobs": Stream.runForEach(revoked, review),
      "listener for hosts": Stream.runForEachArray(hostNews, () => Effect.sync(() => void (haveHostsChanged = true)))
    })

    const host = Effect.fn("Jobs.host")(function*({ can, name, session }: Parameters<Jobs["Service"]["host"]>[0]) {
      const needs = {
        database,
        ask,
        check,
        allHosts,
        lookAgain: again,
        noteChange,
        scope,
        noteRunning: pulse.noteRunning,
        expiry: terms.expiry
      }
      const signals = {
        revocations: yield* PubSub.unbounded<Revocation>(),
        superseded: yield* SubscriptionRef.make(false)
      }
      const one = new HostSession(needs, name, can, session, signals)
      const held = yield* Effect.acquireRelease(
        Effect.tap(one.open, () => Effect.sync(() => hosts.add(one))),
        () => Effect.andThen(Effect.sync(() => hosts.delete(one)), one.close)
      )
      return { ...one.host, session: one.session, held }
    })

    /** Shows the current progress of this process's hosts instead of that of the last heartbeat. */
    const view: Effect.Effect<JobsView> = database.read(viewJobs(database)).pipe(
      Effect.orDie,
      Effect.map((seen) => ({
        ...seen,
        hosts: seen.hosts.map(({ session, view }) => {
          const here = [...hosts].find((host) => host.session === session)
          return here === undefined ? view : new HostView({ ...view, running: here.running })
        })
      }))
    )

    const changes: Stream.Stream<JobsView> = Stream.unwrap(Effect.gen(function*() {
      const signals = yield* Queue.sliding<undefined>(1)
      const here = yield* PubSub.subscribe(changed)
      const sources = yield* Effect.forEach(["jobs-ready", "jobs-ended", "hosts"] as const, database.news)
      yield* Stream.mergeAll([Stream.fromSubscription(here), ...sources], { concurrency: "unbounded" }).pipe(
        Stream.runForEach(() => Queue.offer(signals, undefined)),
        Effect.forkScoped({ startImmediately: true })
      )
      const next = Effect.andThen(Queue.take(signals), view)
      return Stream.concat(
        Stream.fromEffect(next),
        Stream.fromEffectRepeat(Effect.andThen(Effect.sleep(viewPause), next))
      )
    }))

    const joined = {
      input: sql.literal("blobs b ON b.hash = j.input"),
      output: sql.literal("job_outputs b ON b.seq = j.seq")
    }
    const bytes = (part: "input" | "output", job: string) =>
      database.read(sql<{ bytes: Uint8Array }>`SELECT b.bytes FROM jobs j JOIN ${joined[part]} WHERE j.id = ${job}`)
        .pipe(
          Effect.orDie,
          Effect.map(([row]) => Option.map(Option.fromNullishOr(row), (found) => found.bytes))
        )

    return Jobs.of({
      submit: Effect.fn("Jobs.submit")(function*(jobs) {
        for (const { id } of jobs) submitting.add(id)
        if (jobs.length > 0) yield* ask({ _tag: "Submit", jobs })
      }),
      outcome: Effect.fn("Jobs.outcome")((job) => waiting.outcome(job)),
      cancel: Effect.fn("Jobs.cancel")(function*(jobs, reason) {
        // An earlier submission must not come later, or it would start the job again with no one waiting for it.
        if (jobs.some((id) => submitting.has(id))) yield* ask({ _tag: "Submit", jobs: [] })
        yield* cancel(database, jobs, reason)
      }),
      retry: Effect.fn("Jobs.retry")((job) => retry(database, job)),
      endPauses: Effect.provideService(noteRetry, Database, database),
      retries: Stream.filter(Stream.unwrap(database.news("revisions")), (what) => what === "jobs"),
      retryOnce: Effect.fn("Jobs.retryOnce")((job) => retryOnce(database, job)),
      forget: Effect.fn("Jobs.forget")((jobs) => forget(database, jobs)),
      list: Effect.fn("Jobs.list")((which) => Effect.orDie(database.read(listJobs(database, which)))),
      get: Effect.fn("Jobs.get")((job) => Effect.orDie(database.read(getJob(database, job)))),
      input: Effect.fn("Jobs.input")((job) =>
        Effect.flatMap(
          bytes("input", job),
          (found) => Option.isSome(found) ? Effect.succeed(found.value) : Effect.fail(new JobUnknown({ job }))
        )
      ),
      output: Effect.fn("Jobs.output")((job) => bytes("output", job)),
      changes,
      host
    })
  })
)
