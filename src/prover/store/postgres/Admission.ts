/**
 * Decides which sessions a process may use.
 *
 * The problem: an address may lead to another server at any time, and a server may become a replica. A pool keeps its
 * connections, so each retry would meet the old server again.
 *
 * The invariant: every session in use has met the requirements, and all lead to the same server. If one session turns
 * out to be unfit, all are closed, also those that hold locks or listen. Their users then connect again.
 *
 * An example: in a switchover, the old primary comes back as a replica before the address moves. Each new session is
 * refused and closed, and requests wait. The first session after the move is admitted.
 *
 * A server is unfit if it is read-only, has a newer version's format, is behind a pooler that shares sessions, or has
 * the data of another cluster.
 */
import type { PgConnection } from "@effect/sql-pg"
import { Effect, type Scope, Semaphore } from "effect"
import type { SqlError } from "effect/sql"
import type { Duplex } from "node:stream"
import { uptime } from "../../../platform/time/Uptime.ts"
import { diagnose, type Diagnosis, isReadOnly, unfit } from "./Failures.ts"
import { type Client, inspect, keepsSessions, sharedSessions } from "./Requirements.ts"

type Session = PgConnection.PgConnection
type Take = Effect.Effect<Session, SqlError.SqlError, Scope.Scope>

/** Checks a session, and returns why it must not be used, or undefined. */
export type Requirement = (session: Session) => Effect.Effect<Diagnosis | undefined, SqlError.SqlError>

/** Returns a session's socket, which the driver's types hide. */
export const socketOf = (session: Session): Duplex =>
  (session as Session & { session: { socket: Duplex } }).session.socket

/**
 * The statement that gives a session lignum's settings.
 *
 * A host that stops or disconnects within a transaction must not block others for long. Statements are short and few,
 * so each is planned once and not compiled. Plans must not use sequential scans, because a plan made for a small table
 * would be slow once it has grown.
 */
const applySettings = `SELECT
  set_config('idle_in_transaction_session_timeout', '2s', false),
  set_config('enable_seqscan', 'off', false),
  set_config('plan_cache_mode', 'force_generic_plan', false),
  set_config('jit', 'off', false)`

/**
 * The statement that ends a session's server process. A pooler would otherwise keep that connection, and offer it
 * again.
 */
const endBackend = "SELECT pg_terminate_backend(pg_backend_pid())"

/** The minimum milliseconds between two attempts to reach a server, however many requests wait. */
const attemptEvery = 200

const moved: Diagnosis = { reason: "its address leads to another server now", isTransient: true }
const lost: Diagnosis = { reason: "all connections to it were lost", isTransient: true }

export class Admission {
  readonly #take: Take
  readonly #client: Client
  readonly #requirements: Array<Requirement> = []
  readonly #connected = new Set<Session>()
  readonly #admitted = new Set<Session>()
  readonly #oneAtATime = Semaphore.makeUnsafe(1)
  /** The server of the admitted sessions. */
  #server: string | undefined
  #lastFailure: { readonly error: SqlError.SqlError; readonly at: number } | undefined

  /** @param take takes a session of the pool as it is */
  constructor(take: Take, client: Client) {
    this.#take = Effect.tap(take, (session) => Effect.sync(() => this.#follow(session)))
    this.#client = client
  }

  /** Adds a requirement for the sessions that are opened from now on. */
  readonly require = (requirement: Requirement): void => void this.#requirements.push(requirement)

  /**
   * Opens a first session if there is none. Run it before taking one: the check of a pooler needs two connections,
   * which a pool full of waiting requests would not have.
   */
  readonly open: Effect.Effect<void, SqlError.SqlError> = Effect.suspend(() => {
    if (this.#admitted.size > 0) return Effect.void
    const before = this.#lastFailure
    return this.#oneAtATime.withPermit(Effect.suspend(() => {
      if (this.#admitted.size > 0) return Effect.void
      // Requests that waited for the same attempt share its failure.
      return this.#lastFailure === before ? this.#attempt : Effect.fail(this.#lastFailure!.error)
    }))
  })

  /** Checks a session before its first use, and gives it lignum's settings. */
  readonly admit = (session: Session): Effect.Effect<void, SqlError.SqlError> => {
    if (this.#admitted.has(session)) return Effect.void
    this.#follow(session)
    // The others were lost while this one was opened, so the next attempt must begin with `open`.
    return this.#admitted.size === 0 ? Effect.fail(unfit(lost)) : this.#check(session)
  }

  /** Handles a failed statement: closes all sessions if the server has become read-only. */
  readonly noteFailure = (error: SqlError.SqlError): Effect.Effect<void> =>
    Effect.sync(() => {
      if (isReadOnly(error)) this.#closeAll(diagnose(error))
    })

  /**
   * Opens and checks the first session, at least 200 ms after the last failure. Refuses a pooler that shares sessions.
   */
  readonly #attempt: Effect.Effect<void, SqlError.SqlError> = Effect.gen({ self: this }, function*() {
    const pause = (this.#lastFailure?.at ?? -Infinity) + attemptEvery - (yield* uptime)
    if (pause > 0) yield* Effect.sleep(pause)
    const session = yield* this.#take
    yield* (yield* keepsSessions(session, this.#take)) ? this.#check(session) : this.#refuse(sharedSessions)
  }).pipe(
    Effect.scoped,
    Effect.tapError((error) => Effect.map(uptime, (at) => this.#lastFailure = { error, at }))
  )

  /**
   * Admits a session and applies lignum's settings. If it is unfit or leads to another server, closes all sessions and
   * fails.
   */
  readonly #check = Effect.fnUntraced(
    function*(this: Admission, session: Session): Effect.fn.Return<void, SqlError.SqlError> {
      const inspection = yield* inspect(session, this.#client)
      let unmet = inspection.unmet
      for (const requirement of this.#requirements) unmet ??= yield* requirement(session)
      if (unmet !== undefined) {
        if (inspection.isPooled) yield* Effect.ignore(session.query(endBackend, [], false))
        return yield* this.#refuse(unmet)
      }
      if (this.#admitted.size > 0 && inspection.server !== this.#server) return yield* this.#refuse(moved)
      this.#server = inspection.server
      yield* session.query(applySettings, [], false)
      if (this.#connected.has(session)) this.#admitted.add(session)
    }
  )

  /** Tracks a session as connected until its socket closes. */
  #follow(session: Session): void {
    const socket = socketOf(session)
    if (this.#connected.has(session) || socket.destroyed) return
    this.#connected.add(session)
    socket.on("error", () => {}).once("close", () => this.#forget(session))
  }

  /** Removes a session from the connected and the admitted ones, without closing it. */
  #forget(session: Session): void {
    this.#connected.delete(session)
    this.#admitted.delete(session)
  }

  /** Closes all sessions, and fails with a connection error that carries the diagnosis. */
  #refuse(why: Diagnosis): Effect.Effect<never, SqlError.SqlError> {
    this.#closeAll(why)
    return Effect.fail(unfit(why))
  }

  /** Closes all sessions. The driver fails their statements with the reason, and takes them out of its pool. */
  #closeAll(why: Diagnosis): void {
    for (const session of this.#connected) {
      this.#forget(session)
      socketOf(session).destroy(unfit(why))
    }
  }
}
