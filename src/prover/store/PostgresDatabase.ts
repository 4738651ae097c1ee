/**
 * The Postgres that an operator's hosts share. It may restart, and connections may break, at any time.
 */
import { PgClient } from "@effect/sql-pg"
import { Context, type Duration, Effect, Layer, Queue, Redacted, Runtime, Schema } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, SqlError } from "effect/sql"
import { maskDatabaseUrl } from "../../platform/errors/MaskedUrl.ts"
import { Database, type News, type Topic, topics } from "./Database.ts"
import { isDatabaseUrl } from "./DatabaseUrl.ts"
import { makeNewsDesk } from "./NewsDesk.ts"
import { backoffTo, makePersistence } from "./Persistence.ts"
import { makeUnreadableRows } from "./UnreadableRows.ts"

/** The hosts' Postgres cannot be used: it does not answer, refuses the user, or has no room. Nothing was changed. */
export class DatabaseUnusable extends Schema.TaggedError<DatabaseUnusable>()("DatabaseUnusable", {
  /** Without the password. */
  url: Schema.String,
  reason: Schema.String,
  /** Whether waiting may cure it. */
  isTransient: Schema.Boolean
}) {
  override readonly [Runtime.errorExitCode]: number = this.isTransient ? 1 : 2

  override get message() {
    return `cannot use the database ${this.url}: ${this.reason}`
  }
}

/** All news uses one channel, because each channel needs its own connection. */
const channel = "lignum"

/** Time limit for a request. After it, the connection counts as lost, because a broken network may not report an error. */
const patience = "10 seconds"

/** The longest delay between retries. The takeover of a dead host's roles and jobs depends on it. */
const longestPause = "250 millis"

const codeOf = (cause: unknown): string | undefined => {
  for (let each = cause; typeof each === "object" && each !== null; each = (each as { readonly cause?: unknown }).cause) {
    if ("code" in each && typeof each.code === "string") return each.code
  }
  return undefined
}

/**
 * Error codes that may pass by themselves: the server stops, starts, is read-only for now, or lacks disk space, memory or connections; it
 * ended a session that was idle in a transaction; or transactions conflicted.
 */
const passing = /^(08...|57P0[1-5]|53...|58030|25006|25P0[34]|40001|40P01|55P03|57014)$/

const wayOut = (error: SqlError.SqlError): string => {
  const code = codeOf(error.reason.cause)
  if (error.reason._tag === "AuthenticationError") return "the user or the password is not what it asks for"
  if (code === "3D000") return "the server has no database of that name; create it, or choose another"
  if (code === "ECONNREFUSED") return "nothing answers there; start the server, or correct the address"
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return "there is no host of that name"
  if (code === "53100") return "its disk is full; free some space"
  if (code === "53300") return "the server has too many clients; raise its max_connections"
  return `${error.message}${code === undefined ? "" : ` (${code})`}`
}

/** Why the server cannot do something now that it may do later. */
const whyNow = (error: SqlError.SqlError): string | undefined =>
  error.reason._tag === "ConnectionError" || passing.test(codeOf(error.reason.cause) ?? "") ? wayOut(error) : undefined

const shown = (url: Redacted.Redacted<string>): string => maskDatabaseUrl(Redacted.value(url))

/** Mistakes in the URL. The driver reports them as connection errors, and only its message tells them apart. */
const mistakeInUrl = /\bURL\b|No username/

const unusable = (url: Redacted.Redacted<string>, error: SqlError.SqlError) =>
  new DatabaseUnusable({ url: shown(url), reason: wayOut(error), isTransient: whyNow(error) !== undefined && !mistakeInUrl.test(error.message) })

const silent = new SqlError.SqlError({ reason: new SqlError.ConnectionError({ message: `it has said nothing for ${patience}`, cause: undefined }) })

/**
 * Session settings. A host that stops or disconnects within a transaction must not block others for long. Statements are short and few, so
 * each is planned once and not compiled. Plans must not use sequential scans, because a plan made for a small table would be slow once it
 * has grown.
 */
const session = { idle_in_transaction_session_timeout: "2s", enable_seqscan: "off", plan_cache_mode: "force_generic_plan", jit: "off" }

/** The most connections of one process, including one for news and one for the cluster's locks. */
export const maxConnections = 6

const connect = (url: Redacted.Redacted<string>) =>
  Effect.gen(function*() {
    if (!isDatabaseUrl(Redacted.value(url))) {
      return yield* new DatabaseUnusable({ url: shown(url), reason: "it must be a URL like postgres://user:password@host:5432/name", isTransient: false })
    }
    const client = yield* PgClient.make({
      url,
      applicationName: "lignum",
      startupParameters: session,
      maxConnections,
      keepAlive: "5 seconds",
      maxMessageSize: 1 << 29
    })
    yield* client`SELECT 1`
    return client
  }).pipe(
    Effect.catchTag(
      "SqlError",
      (error) => Effect.fail(unusable(url, error))
    )
  )

/** Connects once, and disconnects again. */
export const tryConnecting = (url: Redacted.Redacted<string>, within: Duration.Duration): Effect.Effect<void, DatabaseUnusable> =>
  connect(url).pipe(
    Effect.timeoutOrElse({
      duration: within,
      orElse: () => Effect.fail(new DatabaseUnusable({ url: shown(url), reason: "connecting timed out; check the address and the network", isTransient: true }))
    }),
    Effect.scoped,
    Effect.provide(Reactivity.layer)
  )

/** Listens to the news of all hosts until the scope closes, and reconnects when the connection is lost. */
const listen = Effect.fnUntraced(function*(client: PgClient.PgClient, desk: Effect.Success<typeof makeNewsDesk>) {
  const hear = Effect.gen(function*() {
    const heard = yield* client.listen(channel)
    desk.tellOfGap()
    return heard
  })
  const on = (heard: Queue.Dequeue<{ readonly payload: string }, SqlError.SqlError>) =>
    Effect.forever(Effect.map(Queue.takeAll(heard), (all) =>
      desk.tell(all.flatMap(({ payload }): ReadonlyArray<News> => {
        const at = payload.indexOf(" ")
        const topic = payload.slice(0, at) as Topic
        return topics.includes(topic) ? [[topic, payload.slice(at + 1)]] : []
      }))))
  yield* Effect.forkScoped(Effect.scoped(Effect.flatMap(hear, on)).pipe(Effect.retry(backoffTo(longestPause)), Effect.ignoreCause), { startImmediately: true })
})

/**
 * Connects to the database behind a URL, and also provides its clients.
 *
 * Requests that fail because the connection broke or the server is down are retried. If the URL does not work at the start, the layer fails
 * at once.
 */
export const layer = (url: Redacted.Redacted<string>): Layer.Layer<Database | SqlClient.SqlClient | PgClient.PgClient, DatabaseUnusable> =>
  Layer.effectContext(Effect.gen(function*() {
    const client = yield* connect(url)
    const desk = yield* makeNewsDesk
    const persistence = makePersistence(whyNow, longestPause)
    const persist = <A, E, R>(work: Effect.Effect<A, E, R>) =>
      persistence.persist(Effect.timeoutOrElse(work, { duration: patience, orElse: () => Effect.die(silent) }))
    yield* listen(client, desk)
    const tell = (news: ReadonlyArray<News>) => {
      const payloads = JSON.stringify(news.map(([topic, payload]) => `${topic} ${payload}`))
      if (news.length === 0) return Effect.void
      return Effect.asVoid(client`SELECT count(pg_notify(${channel}, value)) FROM jsonb_array_elements_text(CAST(${payloads} AS jsonb)) AS each (value)`)
    }
    const now = client`floor(extract(epoch FROM clock_timestamp()) * 1000)::float8`
    const database = Database.of({
      sql: client,
      dialect: "postgres",
      now: Effect.succeed(now),
      commit: (work) => persist(client.withTransaction(Effect.flatMap(work, ({ news, result }) => Effect.as(tell(news), result)))),
      read: persist,
      news: desk.news,
      trouble: Effect.map(persistence.trouble, (reason) => reason && `${shown(url)}: ${reason}`),
      unreadable: makeUnreadableRows()
    })
    return Context.make(Database, database).pipe(Context.add(SqlClient.SqlClient, client), Context.add(PgClient.PgClient, client))
  })).pipe(Layer.provide(Reactivity.layer))
