/**
 * The tables of a validator's two files, its batches and its signing record.
 *
 * A file may have these tables without a list of its migrations. So the first migrations keep what they find.
 */
import { Effect } from "effect"
import { Migrator, SqlClient, SqlError } from "effect/sql"

type Migration = Effect.Effect<unknown, SqlError.SqlError, SqlClient.SqlClient>
type Migrate = (sql: SqlClient.SqlClient) => Effect.Effect<void, SqlError.SqlError>

export const isRestart = "json_extract(json, '$.from') NOTNULL"
export const isCut = "json_extract(json, '$.isCut') NOTNULL"
export const numberInJson = "json_extract(json, '$.header.number')"

const batchTables = [
  "TABLE IF NOT EXISTS term_changes (id INTEGER PRIMARY KEY, json TEXT NOT NULL)",
  "TABLE IF NOT EXISTS terms (json TEXT NOT NULL)",
  "TABLE IF NOT EXISTS batch (number INTEGER PRIMARY KEY, hash TEXT NOT NULL, json TEXT NOT NULL, file TEXT)",
  "TABLE IF NOT EXISTS checkpoint (id TEXT PRIMARY KEY, number INTEGER, hash TEXT, json TEXT, live INTEGER)",
  "TABLE IF NOT EXISTS replaced (hash TEXT PRIMARY KEY, json TEXT NOT NULL)",
  "TABLE IF NOT EXISTS last_signed (signatory TEXT PRIMARY KEY, number INTEGER)",
  "TABLE IF NOT EXISTS signing_trace (signatory TEXT PRIMARY KEY, json TEXT NOT NULL)",
  `TABLE IF NOT EXISTS final_time
    (height INTEGER PRIMARY KEY, hash TEXT NOT NULL, made REAL NOT NULL, first REAL NOT NULL, last REAL NOT NULL)`,
  `TABLE IF NOT EXISTS node_heights
    (id INTEGER PRIMARY KEY, head INTEGER NOT NULL, final INTEGER NOT NULL, at REAL NOT NULL, growsSince REAL)`,
  "INDEX IF NOT EXISTS checkpoint_number ON checkpoint (number)",
  `INDEX IF NOT EXISTS batch_restart ON batch (number) WHERE ${isRestart}`,
  `INDEX IF NOT EXISTS batch_cut ON batch (number) WHERE ${isCut}`,
  `INDEX IF NOT EXISTS replaced_cut ON replaced (${numberInJson}) WHERE ${isCut}`
]

const recordTables = [
  `TABLE IF NOT EXISTS signed
    (signatory TEXT, number INTEGER, block TEXT NOT NULL, PRIMARY KEY (signatory, number)) WITHOUT ROWID`,
  "TABLE IF NOT EXISTS audited (signatory TEXT PRIMARY KEY, reason TEXT, code TEXT)",
  "TABLE IF NOT EXISTS counted (signatory TEXT PRIMARY KEY, signatures INTEGER NOT NULL)"
]

/** Returns a migration that runs `CREATE` for each definition of a table or an index. */
const create = (tables: ReadonlyArray<string>): Migration =>
  SqlClient.SqlClient.use((sql) => Effect.forEach(tables, (table) => sql.unsafe(`CREATE ${table}`)))

/** Adds a column to a table, unless the table has it already. */
const addColumn = Effect.fnUntraced(function*(table: string, name: string, type: string) {
  const sql = yield* SqlClient.SqlClient
  const found = yield* sql`SELECT 1 FROM pragma_table_info(${table}) WHERE name = ${name}`
  if (found.length === 0) yield* sql.unsafe(`ALTER TABLE ${table} ADD COLUMN ${name} ${type}`)
})

/** Unwraps a migration's SQL error, such as a full disk. Any other failure becomes a defect. */
const sqlCauseOf = (error: unknown): Effect.Effect<never, SqlError.SqlError> => {
  const cause = error instanceof Migrator.MigrationError ? error.cause : error
  return SqlError.isSqlError(cause) ? Effect.fail(cause) : Effect.die(error)
}

/** Returns a function that applies the pending migrations to a database, and lists them in `table`. */
const migrator = (table: string, migrations: Record<string, Migration>): Migrate => (sql) =>
  Migrator.make({})({ loader: Migrator.fromRecord(migrations), table }).pipe(
    Effect.provideService(SqlClient.SqlClient, sql),
    Effect.catch(sqlCauseOf),
    Effect.catchDefect(sqlCauseOf),
    Effect.asVoid
  )

export const migrateBatches: Migrate = migrator("batch_migrations", {
  "1_tables": create(batchTables),
  // Compressed witnesses have a column of their own, because `file` is served as plain bytes.
  "2_gzip_file": addColumn("batch", "gzip_file", "TEXT"),
  "3_terms_origin": create([
    "TABLE IF NOT EXISTS terms_origin (id INTEGER PRIMARY KEY, may_be_learnt INTEGER NOT NULL)"
  ])
})

export const migrateRecord: Migrate = migrator("record_migrations", {
  "1_tables": create(recordTables),
  "2_generation": addColumn("signed", "generation", "INTEGER")
})
