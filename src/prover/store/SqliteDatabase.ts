/**
 * The database of a single node: one SQLite file, open in one process.
 */
import { Clock, Effect, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { Database } from "./Database.ts"
import { makeNewsDesk } from "./NewsDesk.ts"
import { makePersistence } from "./Persistence.ts"
import { transientSqliteFault } from "../../platform/sql/Sqlite.ts"
import { makeUnreadableRows } from "./UnreadableRows.ts"

/** Implements `Database` on a client from `layerSqlite`. Its notifications reach only this process. */
export const layer: Layer.Layer<Database, never, SqlClient.SqlClient> = Layer.effect(
  Database,
  Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    const desk = yield* makeNewsDesk
    const { persist, trouble } = makePersistence(transientSqliteFault, "1 second")
    return Database.of({
      sql,
      dialect: "sqlite",
      // The time columns need whole numbers, which not every clock returns.
      now: Effect.map(Clock.currentTimeMillis, (millis) => sql`${Math.floor(millis)}`),
      commit: (work) =>
        persist(
          sql.withTransaction(
            Effect.flatMap(
              work,
              ({ news, result }) => Effect.as(sql.afterCommit(Effect.sync(() => desk.tell(news))), result)
            )
          )
        ),
      read: persist,
      news: desk.news,
      trouble,
      unreadable: makeUnreadableRows()
    })
  })
)
