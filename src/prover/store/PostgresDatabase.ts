/**
 * The Postgres that an operator's hosts share. It may restart or be replaced, and connections may break, at any time.
 */
import {
  type Cause,
  Context,
  type Duration,
  Effect,
  Layer,
  Option,
  Queue,
  Redacted,
  type Result,
  Runtime,
  Schema,
  Stream
} from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, SqlError } from "effect/sql"
import { maskDatabaseUrl } from "../../platform/errors/MaskedUrl.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { retryStream } from "../../platform/telemetry/Retry.ts"
import { unlessStalled } from "../../platform/time/ProgressLimit.ts"
import { Database, type News, type Topic, topics } from "./Database.ts"
import { makeNewsDesk } from "./NewsDesk.ts"
import { errorIn, makePersistence } from "./Persistence.ts"
import type { Admission } from "./postgres/Admission.ts"
import { diagnose, type Diagnosis, explanationOf, isForbidden, unfit } from "./postgres/Failures.ts"
import { readLibpqUrl, withScramPassword } from "./postgres/LibpqUrl.ts"
import type { Client } from "./postgres/Requirements.ts"
import { clientOf, OnAnswer, Sessions } from "./postgres/SessionPool.ts"
import { isPrivateHost, readTransports } from "./postgres/TlsSettings.ts"
import { makeUnreadableRows } from "./UnreadableRows.ts"

/** The hosts' Postgres cannot be used: it does not answer, refuses the user, or has no room. Nothing was changed. */
export class DatabaseUnusable extends Schema.TaggedError<DatabaseUnusable>()("DatabaseUnusable", {
  /** Without the password. */
  url: Schema.String,
  reason: Schema.String,
  /** The server's own words. */
  serverSays: Schema.optional(Schema.String),
  /** Whether the fault may pass by itself. */
  isTransient: Schema.Boolean
}) {
  override readonly [Runtime.errorExitCode]: number = this.isTransient ? 1 : 2

  override get message() {
    return `cannot use the database ${this.url}: ${explanationOf(this)}`
  }
}

/** Adds a requirement that each later connection must meet. */
export class Require extends Context.Service<Require, Admission["require"]>()("lignum/Require") {}

/** All news uses one channel, because each channel needs its own connection. */
const channel = "lignum"

/**
 * After how long without an answer a request counts as having lost its connection. A broken network may not report an
 * error.
 */
const requestTimeout = "10 seconds"

/** The longest delay between retries. The takeover of a dead host's roles and jobs depends on it. */
const longestPause = "250 millis"

/**
 * Returns why a failed request is retried, or undefined if it is not. Once the database has worked, the host retries
 * every connection that fails, also one that is refused: the operator can undo a changed password or certificate while
 * the host runs.
 */
const whyNow = (url: Redacted.Redacted<string>) => (error: SqlError.SqlError): string | undefined => {
  const diagnosis = diagnose(error)
  const { _tag, operation } = error.reason
  return diagnosis.isTransient || _tag === "ConnectionError" || operation === "connect"
    ? `${shown(url)}: ${explanationOf(diagnosis)}`
    : undefined
}

/** Returns the database's URL with its password masked. */
const shown = (url: Redacted.Redacted<string>): string => maskDatabaseUrl(Redacted.value(url))

/** Makes the error `DatabaseUnusable` from a diagnosis, with the URL's password masked. */
const unusable = (url: Redacted.Redacted<string>, diagnosis: Diagnosis) =>
  new DatabaseUnusable({ url: shown(url), ...diagnosis })

const silent = new SqlError.SqlError({
  reason: new SqlError.ConnectionError({ message: `it has said nothing for ${requestTimeout}`, cause: undefined })
})

/** Runs database work, and dies with a connection error if the server sends nothing for 10 seconds. */
const unlessSilent = <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  unlessStalled((progress) => Effect.provideService(work, OnAnswer, progress), {
    duration: requestTimeout,
    orElse: () => Effect.die(silent)
  })

const timedOut: Diagnosis = {
  reason: "connecting timed out; check the address and the network, and that a pooler has free connections",
  isTransient: true
}

/** Connects, and checks what the client needs. */
const connect = Effect.fnUntraced(function*(given: Redacted.Redacted<string>, client: Client, within: Duration.Input) {
  const orRefuse = <A>(result: Result.Result<A, string>) =>
    Effect.mapError(Effect.fromResult(result), (reason) => unusable(given, { reason, isTransient: false }))
  const { ignored, url } = yield* orRefuse(readLibpqUrl(Redacted.value(given)))
  const isPrivate = yield* Effect.promise(() => isPrivateHost(url))
  const transports = yield* orRefuse(readTransports(url, process.env, isPrivate))
  const attempt = Effect.fnUntraced(function*({ href }: URL) {
    const sessions = yield* Sessions.make(Redacted.make(href), transports, client)
    yield* Effect.timeoutOrElse(sessions.admission.open, {
      duration: within,
      orElse: () => Effect.fail(unfit(timedOut))
    })
    return sessions
  })
  const second = withScramPassword(url)
  const sessions = yield* attempt(url).pipe(
    Effect.catchReason("SqlError", "AuthenticationError", (_, error) => second ? attempt(second) : Effect.fail(error)),
    Effect.mapError((error) => unusable(given, diagnose(error)))
  )
  return { ignored, sessions }
})

/** Connects once, checks what a host needs, and disconnects again. */
export const tryConnecting = (
  url: Redacted.Redacted<string>,
  within: Duration.Duration
): Effect.Effect<void, DatabaseUnusable> => Effect.asVoid(Effect.scoped(connect(url, "host", within)))

/** Connects once, and returns the rows of some queries. The database may have any format. */
export const queryUntouched = (
  url: Redacted.Redacted<string>,
  queries: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<unknown>, DatabaseUnusable> =>
  Effect.gen(function*() {
    const session = yield* (yield* connect(url, "reader", requestTimeout)).sessions.take
    return yield* Effect.forEach(queries, (query) => Effect.map(session.query(query, [], false), ({ rows }) => rows))
  }).pipe(Effect.catchTag("SqlError", (error) => Effect.fail(unusable(url, diagnose(error)))), Effect.scoped)

/** Parses a Postgres notification into its topic and payload. Returns an empty list for an unknown topic. */
const newsIn = ({ payload }: { readonly payload: string }): ReadonlyArray<News> => {
  const at = payload.indexOf(" ")
  const topic = payload.slice(0, at) as Topic
  return topics.includes(topic) ? [[topic, payload.slice(at + 1)]] : []
}

/** Listens to the news of all hosts until the scope closes, and reconnects when the connection is lost. */
const listen = Effect.fnUntraced(function*(sessions: Sessions, desk: Effect.Success<typeof makeNewsDesk>) {
  const batches = Stream.unwrap(Effect.gen(function*() {
    const heard = yield* (yield* sessions.take).listen(channel)
    desk.tellOfGap()
    // The empty batch ends the failure before it.
    return Stream.concat(Stream.succeed([]), Stream.fromEffectRepeat(Queue.takeAll(heard)))
  }))
  // Requests fail with the same cause, and raise the alarm.
  const options = {
    what: "listen to the database",
    pause: { first: "20 millis", longest: longestPause },
    alarm: () => undefined
  } as const
  const hear = Stream.runForEach(
    retryStream(batches, options),
    (batch) => Effect.sync(() => desk.tell(batch.flatMap(newsIn)))
  )
  yield* superviseLoops({ "listener of the database": hear })
})

/**
 * Turns an error about a missing right into `DatabaseUnusable`. The operator must grant it, so it must not look like a
 * defect of lignum.
 */
const explainForbidden = (url: Redacted.Redacted<string>) => <E>(cause: Cause.Cause<E>): Effect.Effect<never, E> => {
  const error = errorIn(cause)
  return error !== undefined && isForbidden(error)
    ? Effect.die(unusable(url, diagnose(error)))
    : Effect.failCause(cause)
}

/**
 * Connects to the database behind a URL, and also provides its client.
 *
 * Requests that fail because the connection broke or the server is down are retried. If the URL does not work at the
 * start, the layer fails at once.
 */
export const layer = (
  url: Redacted.Redacted<string>
): Layer.Layer<Database | SqlClient.SqlClient | Require, DatabaseUnusable> =>
  Layer.effectContext(Effect.gen(function*() {
    const { ignored, sessions } = yield* connect(url, "command", requestTimeout)
    for (const name of ignored) yield* Effect.logWarning(`the parameter ${name} of the database's URL has no effect`)
    const client = yield* clientOf(sessions)
    const desk = yield* makeNewsDesk
    const persistence = makePersistence(whyNow(url), longestPause)
    const persist = <A, E, R>(work: Effect.Effect<A, E, R>) =>
      Effect.flatMap(Effect.serviceOption(client.transactionService), (transaction) => {
        // A part of a transaction would be retried on the same connection, so only the whole is.
        if (Option.isSome(transaction)) return work
        return persistence.persist(unlessSilent(work)).pipe(Effect.catchCause(explainForbidden(url)))
      })
    yield* listen(sessions, desk)
    const tell = (news: ReadonlyArray<News>) => {
      const payloads = JSON.stringify(news.map(([topic, payload]) => `${topic} ${payload}`))
      if (news.length === 0) return Effect.void
      return Effect.asVoid(
        client`SELECT count(pg_notify(${channel}, value)) FROM jsonb_array_elements_text(CAST(${payloads} AS jsonb)) AS each (value)`
      )
    }
    const now = client`floor(extract(epoch FROM clock_timestamp()) * 1000)::float8`
    const database = Database.of({
      sql: client,
      dialect: "postgres",
      now: Effect.succeed(now),
      commit: (work) =>
        persist(client.withTransaction(Effect.flatMap(work, ({ news, result }) => Effect.as(tell(news), result)))),
      read: persist,
      news: desk.news,
      trouble: persistence.trouble,
      unreadable: makeUnreadableRows()
    })
    return Context.make(Database, database).pipe(
      Context.add(SqlClient.SqlClient, client),
      Context.add(Require, sessions.admission.require)
    )
  })).pipe(Layer.provide(Reactivity.layer))
