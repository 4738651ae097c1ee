/**
 * Checks at the start that a server, its pooler and the user's rights are enough for lignum, and that this version
 * may change the database.
 */
import type { PgConnection } from "@effect/sql-pg"
import { Effect, Schema, type Scope } from "effect"
import type { SqlError } from "effect/sql"
import { explainRefusal, refusalOf } from "../../../platform/formats/Format.ts"
import type { Diagnosis } from "./Failures.ts"
import { formatOf } from "./PostgresFormat.ts"
import type { Sessions } from "./Sessions.ts"

type Session = PgConnection.PgConnection

// No statement here is prepared or changes a setting: behind a pooler, other clients may get the session next.
const backendOf = (session: Session): Effect.Effect<unknown, SqlError.SqlError> =>
  Effect.map(session.queryValues("SELECT pg_backend_pid()", [], false), (rows) => rows[0]?.[0])

/** Which of two connections asks next. A pooler that hands out backends in turn fails this order, too. */
const turns = [0, 0, 1, 1, 0, 1, 1, 0] as const

/** Whether each connection has a backend of its own for as long as it lasts. */
const keepsSessions = Effect.fnUntraced(function*(
  session: Session,
  sessions: Sessions
): Effect.fn.Return<boolean, SqlError.SqlError, Scope.Scope> {
  const backend = yield* backendOf(session)
  // A pooler gives its clients ids of its own.
  if (backend === session.processId) return true
  const connections = [session, yield* sessions.takeUnchanged] as const
  const backends = [backend, yield* backendOf(connections[1])] as const
  if (backends[0] === backends[1]) return false
  for (const turn of turns) if ((yield* backendOf(connections[turn])) !== backends[turn]) return false
  return true
})

const Rights = Schema.Struct({
  user: Schema.String,
  /** Null if the user may use no schema of its search path. */
  schema: Schema.NullOr(Schema.String),
  mayCreate: Schema.Boolean,
  hasTables: Schema.Boolean,
  /** One of lignum's tables that the user may not read and write. */
  forbiddenTable: Schema.NullOr(Schema.String),
  isReadOnly: Schema.Boolean
})

const askForRights = `SELECT
  quote_ident(current_user) AS "user",
  quote_ident(current_schema()) AS "schema",
  coalesce(has_schema_privilege(current_schema(), 'CREATE'), false) AS "mayCreate",
  to_regclass('jobs') IS NOT NULL AS "hasTables",
  (SELECT min(name) FROM unnest(ARRAY['jobs', 'operator_config']) AS name,
    unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege
    WHERE NOT has_table_privilege(to_regclass(name), privilege)) AS "forbiddenTable",
  current_setting('transaction_read_only') = 'on' AS "isReadOnly"`

/** A host creates tables at every start. A command does so only in an empty database. A reader changes nothing. */
export type Client = "host" | "command" | "reader"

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

const sharedSessions = "its pooler shares sessions between clients (transaction or statement mode), but lignum's " +
  "locks and notifications need a session for each connection; set pool_mode = session, or connect to Postgres itself"

/** The first requirement that is not met. */
export const unmetRequirement = Effect.fnUntraced(function*(
  sessions: Sessions,
  client: Client
): Effect.fn.Return<Diagnosis | undefined, SqlError.SqlError, Scope.Scope> {
  const session = yield* sessions.takeUnchanged
  if (!(yield* keepsSessions(session, sessions))) return { reason: sharedSessions, isTransient: false }
  const { rows } = yield* session.query(askForRights, [], false)
  const rights = yield* Effect.orDie(Schema.decodeUnknownEffect(Rights)(rows[0]))
  const reason = missingRight(rights, client)
  if (reason !== undefined) return { reason, isTransient: false }
  const refusal = client === "reader" ? undefined : refusalOf(yield* formatOf(session))
  if (refusal !== undefined) return { reason: explainRefusal(refusal), isTransient: false }
  // A replica may be about to take over.
  return rights.isReadOnly
    ? { reason: "it is read-only, as a replica is; connect to the primary server", isTransient: true }
    : undefined
}, Effect.scoped)
