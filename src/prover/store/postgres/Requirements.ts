/**
 * Checks that a server, its pooler and the user's rights are enough for lignum, and that this version may change the
 * database. `Admission.ts` decides when.
 */
import type { PgConnection } from "@effect/sql-pg"
import { Effect, Option, Queue, Schema, type Scope } from "effect"
import type { SqlError } from "effect/sql"
import { explainRefusal, refusalOf } from "../../../platform/formats/Format.ts"
import { type Diagnosis, isReadOnly } from "./Failures.ts"
import { formatOf } from "./PostgresFormat.ts"

type Session = PgConnection.PgConnection

// These statements are not prepared, and change no setting: behind a pooler, other clients may get the session next.
const backendOf = (session: Session): Effect.Effect<unknown, SqlError.SqlError> =>
  Effect.map(session.queryValues("SELECT pg_backend_pid()", [], false), (rows) => rows[0]?.[0])

/** Which of two connections asks next. A pooler that hands out backends in turn fails this order, too. */
const turns = [0, 0, 1, 1, 0, 1, 1, 0] as const

/**
 * Whether a connection gets a notification that arrives while it is idle. A pooler that shares sessions drops it.
 *
 * Process ids cannot show that if a load balancer leads the two connections to two idle poolers.
 */
const hearsWhileIdle = Effect.fnUntraced(
  function*(
    session: Session,
    sender: Session,
    channel: string
  ): Effect.fn.Return<boolean, SqlError.SqlError, Scope.Scope> {
    const listener = yield* session.pin
    const heard = yield* listener.listen(channel)
    yield* sender.query("SELECT pg_notify($1, '')", [channel], false)
    yield* Effect.sleep("100 millis")
    // Postgres delivers a notification before its next answer, so a slow line cannot fail this check.
    yield* backendOf(listener)
    return Option.isSome(yield* Queue.poll(heard))
  },
  Effect.scoped,
  // A replica refuses to listen, and `inspect` then explains that.
  Effect.catchIf(isReadOnly, () => Effect.succeed(true))
)

/** Whether each connection has a backend of its own for as long as it lasts. */
export const keepsSessions = Effect.fnUntraced(function*(
  session: Session,
  another: Effect.Effect<Session, SqlError.SqlError, Scope.Scope>
): Effect.fn.Return<boolean, SqlError.SqlError, Scope.Scope> {
  const backend = yield* backendOf(session)
  // A pooler gives its clients ids of its own.
  if (backend === session.processId) return true
  const connections = [session, yield* another] as const
  const backends = [backend, yield* backendOf(connections[1])] as const
  if (backends[0] === backends[1]) return false
  for (const turn of turns) if ((yield* backendOf(connections[turn])) !== backends[turn]) return false
  return yield* hearsWhileIdle(...connections, `lignum_probe_${String(backend)}`)
})

const Rights = Schema.Struct({
  user: Schema.String,
  /** Null if the user may use no schema of its search path. */
  schema: Schema.NullOr(Schema.String),
  mayCreate: Schema.Boolean,
  hasTables: Schema.Boolean,
  /** One of lignum's tables that the user may not read and write. */
  forbiddenTable: Schema.NullOr(Schema.String),
  isReadOnly: Schema.Boolean,
  isReplica: Schema.Boolean,
  backend: Schema.Int,
  server: Schema.String
})

const askForRights = `SELECT
  quote_ident(current_user) AS "user",
  quote_ident(current_schema()) AS "schema",
  coalesce(has_schema_privilege(current_schema(), 'CREATE'), false) AS "mayCreate",
  to_regclass('jobs') IS NOT NULL AS "hasTables",
  (SELECT min(name) FROM unnest(ARRAY['jobs', 'operator_config']) AS name,
    unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege
    WHERE NOT has_table_privilege(to_regclass(name), privilege)) AS "forbiddenTable",
  current_setting('transaction_read_only') = 'on' AS "isReadOnly",
  pg_is_in_recovery() AS "isReplica",
  pg_backend_pid() AS "backend",
  concat(extract(epoch FROM pg_postmaster_start_time()), ' ', current_database()) AS "server"`

/**
 * The kind of process that connects. A host creates tables at every start. A command does so only in an empty database.
 * A reader changes nothing.
 */
export type Client = "host" | "command" | "reader"

/** Explains which table or schema privilege the user lacks, with the remedy. Returns undefined if none is missing. */
const missingRight = (rights: typeof Rights.Type, client: Client): string | undefined => {
  const { forbiddenTable, hasTables, mayCreate, schema, user } = rights
  if (forbiddenTable !== null) {
    return `the user ${user} may not read and write the table ${forbiddenTable}; ` +
      "connect as the user that created it, or choose an empty database or schema"
  }
  if (mayCreate || (hasTables && client !== "host")) return undefined
  const grant = schema === null
    ? `CREATE SCHEMA AUTHORIZATION ${user}`
    : `GRANT CREATE ON SCHEMA ${schema} TO ${user}`
  return `the user ${user} may not create tables; let the database's owner run: ${grant}`
}

export const sharedSessions: Diagnosis = {
  reason: "its pooler shares sessions between clients (transaction or statement mode), but lignum's locks and " +
    "notifications need a session for each connection; set pool_mode = session, or connect to Postgres itself",
  isTransient: false
}

/** The diagnosis for a read-only server. It may pass, because a replica may be about to take over. */
const readOnly = ({ isReplica }: typeof Rights.Type): Diagnosis => ({
  reason: isReplica
    ? "it is a read-only replica; let its address lead to the primary server"
    : "it is read-only, as a replica is, because default_transaction_read_only is on; " +
      "find out who set that and why: some providers do so when the disk is full",
  isTransient: true
})

/** What a session leads to. */
export interface Inspection {
  /** Identifies the server. It differs between servers, after a restart, and through a pooler. */
  readonly server: string
  readonly isPooled: boolean
  /** The first requirement that is not met. */
  readonly unmet: Diagnosis | undefined
}

/**
 * Finds which server a session leads to, and checks the user's rights, the data's format and that the server accepts
 * writes. A reader skips the check of the format.
 */
export const inspect = Effect.fnUntraced(function*(
  session: Session,
  client: Client
): Effect.fn.Return<Inspection, SqlError.SqlError> {
  const { rows } = yield* session.query(askForRights, [], false)
  const rights = yield* Effect.orDie(Schema.decodeUnknownEffect(Rights)(rows[0]))
  const isPooled = rights.backend !== session.processId
  const place = { server: `${rights.server} ${isPooled}`, isPooled }
  const reason = missingRight(rights, client)
  if (reason !== undefined) return { ...place, unmet: { reason, isTransient: false } }
  const refusal = client === "reader" ? undefined : refusalOf(yield* formatOf(session))
  if (refusal !== undefined) return { ...place, unmet: { reason: explainRefusal(refusal), isTransient: false } }
  return { ...place, unmet: rights.isReadOnly ? readOnly(rights) : undefined }
})
