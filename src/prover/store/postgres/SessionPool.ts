/**
 * A pool of Postgres sessions, and the SQL client on it.
 *
 * The driver's own client cannot try a second transport, and can send settings only in a connection's
 * first message, where a pooler refuses or drops them.
 */
import { PgClient, type PgConnection, PgPool } from "@effect/sql-pg"
import { Context, Effect, type Redacted, type Scope } from "effect"
import type { Reactivity } from "effect/reactivity"
import { SqlClient, type SqlConnection, SqlError } from "effect/sql"
import type { Duplex } from "node:stream"
import { Admission, socketOf } from "./Admission.ts"
import { offersNoTls, refusesTransport } from "./Failures.ts"
import { uploadingInPieces } from "./Pieces.ts"
import type { Client } from "./Requirements.ts"
import type { Transport, Transports } from "./TlsSettings.ts"

type Session = PgConnection.PgConnection

/** The maximum number of connections of one process, including one for news and one for the cluster's locks. */
export const maxConnections = 6

/** Whether an error is a refused connection that may succeed with TLS switched on or off. */
const isRefusal = <E>(error: E): error is E & SqlError.SqlError => SqlError.isSqlError(error) && refusesTransport(error)

export class Sessions {
  /** One pool for each transport. The one that worked last comes first. */
  #pools: readonly [PgPool.PgPool, PgPool.PgPool | undefined]
  readonly admission: Admission

  private constructor(first: PgPool.PgPool, second: PgPool.PgPool | undefined, client: Client) {
    this.#pools = [first, second]
    this.admission = new Admission(this.#unchecked, client)
  }

  /** Creates the pools. They connect only when a session is needed. */
  static readonly make = Effect.fnUntraced(function*(
    url: Redacted.Redacted<string>,
    [first, second]: Transports,
    client: Client
  ): Effect.fn.Return<Sessions, SqlError.SqlError, Scope.Scope> {
    const options = { url, applicationName: "lignum", maxConnections, maxMessageSize: 1 << 29 }
    const poolOf = (ssl: Transport) => PgPool.make({ ...options, keepAlive: "5 seconds", ssl })
    return new Sessions(yield* poolOf(first), second === undefined ? undefined : yield* poolOf(second), client)
  })

  /** Takes a session from the pool, without the admission check. */
  readonly #unchecked: Effect.Effect<Session, SqlError.SqlError, Scope.Scope> = this.#negotiate((pool) => pool.get)

  /** Takes a session until the scope closes. */
  readonly take: Effect.Effect<Session, SqlError.SqlError, Scope.Scope> = Effect.suspend(() =>
    Effect.andThen(this.admission.open, Effect.tap(this.#unchecked, this.admission.admit))
  )

  /** Takes a session for one statement. */
  use<A, E, R>(work: (session: Session) => Effect.Effect<A, E, R>): Effect.Effect<A, E | SqlError.SqlError, R> {
    const admitted = (session: Session) => Effect.andThen(this.admission.admit(session), () => work(session))
    return Effect.andThen(this.admission.open, this.#negotiate((pool) => pool.use(admitted)))
  }

  /** Uses the other transport from now on if the server refuses the current one. */
  #negotiate<A, E, R>(attempt: (pool: PgPool.PgPool) => Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.suspend(() => {
      const [current, other] = this.#pools
      if (other === undefined) return attempt(current)
      return Effect.catch(attempt(current), (first) => {
        if (!isRefusal(first)) return Effect.fail(first)
        return attempt(other).pipe(
          Effect.tap(() => Effect.sync(() => void (this.#pools = [other, current]))),
          Effect.mapError((second) => isRefusal(second) && !offersNoTls(first) ? first : second)
        )
      })
    })
  }
}

/** Is called whenever a part of the answer to one of the fiber's statements arrives. */
export const OnAnswer = Context.Reference<() => void>("lignum/OnAnswer", { defaultValue: () => () => {} })

/**
 * Adapts a session to an SQL connection that reports incoming data to `OnAnswer` and failed statements to `Admission`.
 */
const connectionOf = (
  { admission }: Sessions,
  session: Session,
  socket: Duplex = socketOf(session)
): SqlConnection.Connection => {
  // The cluster queues dozens of statements on one connection, and Node would warn of a leak.
  socket.setMaxListeners(0)
  // The driver reports only whole answers.
  const heard = <A>(statement: Effect.Effect<A, SqlError.SqlError>) =>
    Effect.acquireUseRelease(
      Effect.tap(OnAnswer, (listener) => Effect.sync(() => socket.on("data", listener))),
      () => Effect.tapError(statement, admission.noteFailure),
      (listener) => Effect.sync(() => socket.off("data", listener))
    )
  return {
    execute: (sql, params) => Effect.map(heard(session.query(sql, params)), ({ rows }) => rows),
    executeUnprepared: (sql, params) => Effect.map(heard(session.query(sql, params, false)), ({ rows }) => rows),
    executeRaw: (sql, params) => heard(session.query(sql, params)),
    executeValues: (sql, params) => heard(session.queryValues(sql, params)),
    executeValuesUnprepared: (sql, params) => heard(session.queryValues(sql, params, false)),
    executeStream: (sql, params) => session.stream(sql, params)
  }
}

/** Pins a session until the scope closes, and returns a connection on it that uploads large values in pieces. */
const forTransaction = (
  sessions: Sessions,
  session: Session
): Effect.Effect<SqlConnection.Connection, never, Scope.Scope> =>
  Effect.map(session.pin, (pinned) => uploadingInPieces(connectionOf(sessions, pinned, socketOf(session))))

/**
 * Commits a transaction, and fails if it was aborted. Postgres answers such a COMMIT with ROLLBACK, and with no error.
 */
const commit = (connection: SqlConnection.Connection): Effect.Effect<void, SqlError.SqlError> =>
  Effect.flatMap(connection.executeRaw("COMMIT", []), (result) => {
    if ((result as PgConnection.Result).command !== "ROLLBACK") return Effect.void
    const message = "the transaction was aborted before its commit"
    return Effect.fail(new SqlError.SqlError({ reason: new SqlError.UnknownError({ message, cause: undefined }) }))
  })

/** Makes the SQL client that runs its statements and transactions on the pool's admitted sessions. */
export const clientOf = (sessions: Sessions): Effect.Effect<SqlClient.SqlClient, never, Reactivity.Reactivity> =>
  SqlClient.make({
    driver: "pg",
    compiler: PgClient.makeCompiler(),
    acquirer: Effect.map(sessions.take, (session) => connectionOf(sessions, session)),
    borrower: (work) => sessions.use((session) => work(connectionOf(sessions, session))),
    transactionAcquirer: Effect.flatMap(sessions.take, (session) => forTransaction(sessions, session)),
    prepareTransactionControls: true,
    commit,
    releaseSavepoint: (name) => `RELEASE SAVEPOINT ${name}`,
    spanAttributes: [["db.system.name", "postgresql"]]
  })
