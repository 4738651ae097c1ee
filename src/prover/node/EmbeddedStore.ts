/**
 * The tables of a node's store and jobs, and the SQLite file in which a single node has them.
 */
import { Effect, Layer, Option } from "effect"
import { NodeUnfit } from "../../domain/Condition.ts"
import type { Jobs, OutputCheck } from "../jobs/Jobs.ts"
import { proofCheck } from "../jobs/ProofJobs.ts"
import { unregisterFormerHosts } from "../jobs/HostSessions.ts"
import * as SqlJobs from "../jobs/SqlJobs.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import type { ProofSystem } from "../../proofs/ProofSystem.ts"
import { Database } from "../store/Database.ts"
import { layerSqlite, type SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../store/SqliteDatabase.ts"
import * as SqlStore from "../store/SqlStore.ts"
import { Store } from "../store/Store.ts"
import * as ProofFileTable from "../store/ProofFileTable.ts"

const tables: Layer.Layer<Store | Jobs | OutputCheck, never, ProofSystem | Database> = Layer.provideMerge(
  Layer.merge(SqlStore.layer, SqlJobs.layer),
  Layer.provideMerge(proofCheck, ProofFileTable.layer)
)

/**
 * Opens the store and the jobs in any database. Retries if the connection to a server breaks meanwhile. A file that
 * cannot take the tables, as on a full disk, fails the start instead, because only the operator can make room.
 */
export const openTables = Effect.flatMap(Database, (database) =>
  database.dialect === "sqlite"
    ? Effect.tap(Layer.build(tables), unregisterFormerHosts(database))
    : database.read(Layer.build(tables)))

/** Opens the file. `:memory:` keeps the data only as long as the layer lives. */
export const embeddedStore = (
  filename: string
): Layer.Layer<Store | Jobs | OutputCheck | Database, SqliteOpenError, ProofSystem> =>
  Layer.provideMerge(tables, Layer.provide(SqliteDatabase.layer, layerSqlite(filename)))

/**
 * Refuses a store that was used for another rollup, because its transactions call other contracts. A new store is
 * marked as this rollup's.
 */
export const expectStoreOf = Effect.fnUntraced(function*({ chainId, registry }: Deployment, data: string) {
  const { note, putNote } = yield* Store
  const rollup = `${chainId} ${registry}`
  const before = yield* note("rollup")
  if (Option.isNone(before)) return yield* putNote("rollup", rollup)
  if (before.value !== rollup) return yield* new NodeUnfit({ condition: { _tag: "DataForeign", data } })
})
