/**
 * The tables in which a cluster's hosts tell each other their configuration, their state and their alarms.
 */
import { Effect } from "effect"
import { Migrator, SqlClient } from "effect/sql"
import type { Database } from "../store/Database.ts"
import { migrate } from "../store/migrate.ts"

const tables = [
  "operator_config (one BOOLEAN PRIMARY KEY CHECK (one), body TEXT NOT NULL)",
  "role_status (role TEXT PRIMARY KEY, epoch BIGINT NOT NULL, body TEXT NOT NULL)",
  `host_roster (
    host TEXT PRIMARY KEY, version TEXT NOT NULL, controls BOOLEAN NOT NULL, proves BOOLEAN NOT NULL,
    signed_at FLOAT8 NOT NULL
  )`,
  "host_alarms (host TEXT PRIMARY KEY, body TEXT NOT NULL, said_at FLOAT8 NOT NULL)",
  "node_state (one BOOLEAN PRIMARY KEY CHECK (one), body TEXT NOT NULL, written_at FLOAT8 NOT NULL)"
]

const migrations = Migrator.fromRecord({
  // A database may have some of them without a list of its migrations.
  "1_tables": SqlClient.SqlClient.use((sql) => {
    return Effect.forEach(tables, (table) => sql.unsafe(`CREATE TABLE IF NOT EXISTS ${table}`))
  })
})

/**
 * Creates the cluster's tables. Run it only while a host starts, because it takes a lock that waits for a running
 * `pg_dump`.
 */
export const migrateCluster: Effect.Effect<void, never, Database> = migrate(migrations, "cluster_migrations")
