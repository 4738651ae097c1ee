/**
 * The database of a node or of an operator's hosts: SQL, one clock, and notifications about commits.
 */
import { Context, type Effect, type Scope, type Stream } from "effect"
import type { SqlClient, SqlError, Statement } from "effect/sql"
import type { UnreadableRows } from "./UnreadableRows.ts"

/**
 * Topics of news. A listener reads the tables after each piece of news. So it does no harm if news is lost, late or
 * repeated. `revisions` says that stored `proofs` were deleted before their time, or that the operator has retried
 * `jobs`.
 */
export const topics = [
  "jobs-ready",
  "jobs-ended",
  "jobs-revoked",
  "hosts",
  "roles",
  "role-status",
  "alarms",
  "operator",
  "restarts",
  "revisions",
  "outgoing",
  "state-wanted"
] as const
export type Topic = (typeof topics)[number]

/** A notification for the listeners of a topic. */
export type News = readonly [topic: Topic, payload: string]

export class Database extends Context.Service<Database, {
  readonly sql: SqlClient.SqlClient
  readonly dialect: "sqlite" | "postgres"
  /**
   * Milliseconds since 1970 as an SQL expression. Postgres uses the server's clock, because the hosts' clocks differ.
   * SQLite uses Effect's clock.
   */
  readonly now: Effect.Effect<Statement.Fragment>
  /**
   * Runs a transaction. After the commit, all listeners of its topics are notified within milliseconds, in this process
   * and in others. Payloads are short texts.
   *
   * While the server is down or its disk is full, the transaction is retried. It may be unknown whether an earlier try
   * was committed, so the work must be idempotent.
   */
  readonly commit: <A, E, R>(
    work: Effect.Effect<{ readonly result: A; readonly news: ReadonlyArray<News> }, E, R>
  ) => Effect.Effect<A, E | SqlError.SqlError, R>
  /** Reads outside of a transaction. Retries while the server is down. */
  readonly read: <A, E, R>(work: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  /**
   * Subscribes to a topic until the scope closes. The stream has `undefined` first and after every gap, such as a lost
   * connection. The listener must then read the tables.
   */
  readonly news: (topic: Topic) => Effect.Effect<Stream.Stream<string | undefined>, never, Scope.Scope>
  /** The database's name and why requests wait for it now. Undefined if none waits. */
  readonly trouble: Effect.Effect<string | undefined>
  readonly unreadable: UnreadableRows
}>()("lignum/Database") {}
