/**
 * The hosts' sessions in the database. A host's leases end with its session.
 */
import { Data, Effect, Option, Schema, type Scope } from "effect"
import type { Database, News } from "../store/Database.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import { fromRow } from "./JobRows.ts"
import { Capabilities, HostView, type Lease, LeaseTerms, Progress } from "./Jobs.ts"
import { Transaction } from "./Transaction.ts"

const CapabilitiesJson = Schema.fromJsonString(Capabilities)
const ProgressJson = Schema.fromJsonString(Schema.Array(Progress))
const encodeCapabilities = Schema.encodeSync(CapabilitiesJson)
const encodeProgress = Schema.encodeSync(ProgressJson)
const decodeCapabilities = Schema.decodeSync(CapabilitiesJson)
const decodeProgress = Schema.decodeSync(ProgressJson)

export interface Session {
  readonly name: string
  readonly session: string
  readonly can: Capabilities
  readonly draining: boolean
  /** Silence after which the host counts as dead, in milliseconds. */
  readonly expiry: number
}

type SessionName = Pick<Session, "name" | "session">

/** Ends all leases of some sessions as lost, so that other hosts can take the jobs. */
export const loseLeases = Effect.fnUntraced(
  function*(database: Database["Service"], sessions: ReadonlyArray<string>, reason: string) {
    const { sql } = database
    const transaction = new Transaction(database)
    const held = yield* sql<{ id: string }>`SELECT id FROM jobs WHERE state = 'running' AND ${
      sql.in("session", sessions)
    }`
    yield* transaction.hold(held.map(({ id }) => id))
    for (const row of transaction.rows.values()) {
      if (row.state !== "running" || row.session === null || !sessions.includes(row.session)) continue
      transaction.revoke(row)
      transaction.endAttempt(row, "lost", reason, { state: "ready" })
    }
    yield* transaction.flush()
    return transaction.news
  }
)

/**
 * Registers a host. It replaces an earlier one with the same name, whose leases are lost unless the session is the
 * same.
 */
export const register = (database: Database["Service"], { can, draining, expiry, name, session }: Session) =>
  database.commit(Effect.gen(function*() {
    const { now, sql } = database
    const earlier = yield* sql<
      { session: string }
    >`SELECT session FROM job_hosts WHERE name = ${name} AND session <> ${session}`
    const news = earlier.length === 0
      ? []
      : yield* loseLeases(database, earlier.map((each) => each.session), "another process took its host's place")
    yield* sql`INSERT INTO job_hosts (name, session, can, draining, seen_at, expiry, running)
      VALUES (${name}, ${session}, ${encodeCapabilities(can)}, ${draining ? 1 : 0}, ${yield* now}, ${expiry}, '[]')
      ON CONFLICT (name) DO UPDATE SET session = excluded.session, can = excluded.can, draining = excluded.draining,
        seen_at = excluded.seen_at, expiry = excluded.expiry, running = excluded.running`
    return { result: undefined, news: [...news, ["hosts", name] as const] }
  })).pipe(Effect.orDie)

/** The state of a session at its heartbeat: it is registered, it has expired, or another host has taken its name. */
export type SessionState = "alive" | "expired" | "superseded"

/** Sends a heartbeat. Other hosts are notified only if there is something new. */
export const beat = (
  database: Database["Service"],
  { can, name, session }: Session,
  { draining, running, tell }: {
    readonly draining: boolean
    readonly running: ReadonlyArray<Progress>
    readonly tell: boolean
  }
): Effect.Effect<SessionState> =>
  database.commit(Effect.gen(function*() {
    const { now, sql } = database
    const alive = yield* sql`UPDATE job_hosts SET seen_at = ${yield* now}, draining = ${draining ? 1 : 0}, running = ${
      encodeProgress(running)
    },
      can = ${encodeCapabilities(can)} WHERE session = ${session} RETURNING name`
    const news: ReadonlyArray<News> = tell ? [["hosts", name]] : []
    if (alive.length > 0) return { result: "alive" as const, news }
    const other = yield* sql`SELECT name FROM job_hosts WHERE name = ${name}`
    return { result: other.length > 0 ? "superseded" as const : "expired" as const, news: [] }
  })).pipe(Effect.orDie)

/** Removes a host. Jobs that it did not return are lost. */
export const unregister = (database: Database["Service"], { name, session }: SessionName) =>
  database.commit(Effect.gen(function*() {
    const news = yield* loseLeases(database, [session], "its host went away")
    yield* database.sql`DELETE FROM job_hosts WHERE session = ${session}`
    return { result: undefined, news: [...news, ["hosts", name] as const] }
  })).pipe(Effect.orDie)

/**
 * Removes the hosts that a killed process has left in a SQLite file, which only one process can open. A new container
 * has a new host name, so `register` does not replace them. Writes in the background, as the disk may be full.
 */
export const unregisterFormerHosts = Effect.fnUntraced(function*(
  database: Database["Service"]
): Effect.fn.Return<void, never, Scope.Scope> {
  if ((yield* LeaseTerms).sqlite.isShared === true) return
  const former = yield* Effect.orDie(database.sql<SessionName>`SELECT name, session FROM job_hosts`)
  for (const host of former) yield* Effect.forkScoped(Effect.ignoreCause(unregister(database, host), { log: "Warn" }))
})

/** Aborts a sweep in which this process may have lost contact with the database, so that no host expires. */
class OutOfTouch extends Data.TaggedError("OutOfTouch") {}

const warnOfDeath = ({ name }: SessionName): Effect.Effect<void> =>
  Effect.logWarning(`the host ${name} has sent no heartbeat, so it counts as dead, and its jobs go to other hosts`)

/**
 * Expires hosts that were silent for too long. Returns the milliseconds until the next one may expire, or `undefined`
 * if there are no hosts or the sweep was aborted.
 * @param mayExpire is asked again after the query, and aborts the sweep if it then returns false. If the query had to
 * wait for the server, or the process was frozen, all hosts seem to be silent.
 * @param isShared whether other processes use the database. If not, a silent host is this node's own, from before a
 * crash.
 */
export const sweep = (
  database: Database["Service"],
  mayExpire: (databaseTime: number) => Effect.Effect<boolean>,
  isShared: boolean = true
): Effect.Effect<number | undefined> =>
  database.commit(Effect.gen(function*() {
    const { now, sql } = database
    const { time } = (yield* sql<{ time: number }>`SELECT CAST(${yield* now} AS float8) AS "time"`)[0]!
    const dead = (yield* mayExpire(time))
      ? yield* sql<
        { name: string; session: string }
      >`DELETE FROM job_hosts WHERE seen_at + expiry <= ${time} RETURNING name, session`
      : []
    if (dead.length > 0 && !(yield* mayExpire(time))) return yield* new OutOfTouch()
    const news = dead.length === 0
      ? []
      : yield* loseLeases(database, dead.map(({ session }) => session), "its host was silent for too long")
    // A host that died within a transaction may have locked jobs, so other hosts must query again.
    const told: ReadonlyArray<News> = dead.length === 0
      ? []
      : [...news, ["jobs-ready", ""], ...dead.map(({ name }) => ["hosts", name] as const)]
    // The clock has been set back. A dead host would keep its jobs until the time of its last heartbeat comes again.
    yield* sql`UPDATE job_hosts SET seen_at = ${yield* now} WHERE seen_at - expiry > ${yield* now}`
    const [next] = yield* sql<
      { left: number | null }
    >`SELECT CAST(min(seen_at + expiry) - ${yield* now} AS float8) AS "left" FROM job_hosts`
    return { result: { dead, left: next?.left ?? undefined }, news: told }
  })).pipe(
    Effect.flatMap(({ dead, left }) => Effect.as(Effect.forEach(isShared ? dead : [], warnOfDeath), left)),
    Effect.catchTag("OutOfTouch", () => Effect.succeed(undefined)),
    Effect.orDie
  )

export interface SeenHost {
  readonly session: string
  readonly view: HostView
}

/** Reads all hosts. One that is overdue stays in the list until a sweep deletes it. */
export const hostViews = (database: Database["Service"]) =>
  database.sql<{ name: string; session: string; can: string; draining: number; seen_at: number; running: string }>`
    SELECT name, session, can, draining, seen_at, running FROM job_hosts ORDER BY name`.pipe(
    Effect.flatMap(Effect.forEach((row) =>
      fromRow(database, "job_hosts", row.name, () => ({
        session: row.session,
        view: new HostView({
          name: row.name,
          can: decodeCapabilities(row.can),
          draining: row.draining === 1,
          seenAt: row.seen_at,
          running: decodeProgress(row.running)
        })
      }))
    )),
    Effect.map((found) => found.flatMap(Option.toArray))
  )

/** Sets a running attempt's start time to now. */
export const redate = (
  database: Database["Service"],
  { attempt, job }: Pick<Lease, "attempt" | "job">
): Effect.Effect<void> =>
  database.commit(Effect.gen(function*() {
    const { now, sql } = database
    yield* sql`UPDATE job_attempts SET started_at = ${yield* now} WHERE job = ${job} AND number = ${attempt} AND outcome = 'running'`
    return { result: undefined, news: [] }
  })).pipe(Effect.orDie)

/** Selects the leases among `leases` that have ended. */
export const endedLeases = (
  { sql }: Database["Service"],
  leases: ReadonlyArray<{ readonly job: string; readonly attempt: number }>
) => sql<
  { job: string; attempt: number; outcome: string; reason: string }
>`SELECT a.job, a.number AS attempt, a.outcome, a.reason
    FROM ${jsonRows(sql, { job: "text", attempt: "int4" }, leases.map(({ attempt, job }) => ({ job, attempt })))}
    JOIN job_attempts a ON a.job = given.job AND a.number = given.attempt WHERE a.outcome <> 'running'`
