/** How tests and the processes that they start come to a database. */
import { Layer, Redacted } from "effect"
import type { Database } from "../../../src/prover/store/Database.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"

/**
 * A database by the URL of Postgres or the name of a file. Each time that it is built, the connections are others, as
 * those of another process are.
 */
export const connectionsTo = (name: string): Layer.Layer<Database> =>
  name.startsWith("postgres:")
    ? Layer.orDie(PostgresDatabase.layer(Redacted.make(name)))
    : SqliteDatabase.layer.pipe(Layer.provide(layerSqlite(name)), Layer.orDie)
