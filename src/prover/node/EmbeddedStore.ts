/**
 * The SQLite file of a single node, which holds its store and its jobs.
 */
import { Effect, Layer, Option } from "effect"
import type { SqlClient } from "effect/sql"
import { NodeUnfit } from "../../domain/Condition.ts"
import type { Jobs, OutputCheck } from "../jobs/Jobs.ts"
import { proofCheck } from "../jobs/ProofJobs.ts"
import * as SqlJobs from "../jobs/SqlJobs.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import type { ProofSystem } from "../../proofs/ProofSystem.ts"
import type { Database } from "../store/Database.ts"
import { layerSqlite, type SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../store/SqliteDatabase.ts"
import * as SqlStore from "../store/SqlStore.ts"
import { Store } from "../store/Store.ts"
import * as ProofFileTable from "../store/ProofFileTable.ts"

/** The store and the jobs in an open file. */
export const storeInFile: Layer.Layer<Store | Jobs | OutputCheck | Database, never, ProofSystem | SqlClient.SqlClient> = Layer.provideMerge(
  Layer.merge(SqlStore.layer, SqlJobs.layer),
  proofCheck.pipe(Layer.provideMerge(ProofFileTable.layer), Layer.provideMerge(SqliteDatabase.layer))
)

/** Opens the file. `:memory:` keeps the data only as long as the layer lives. */
export const embeddedStore = (filename: string): Layer.Layer<Store | Jobs | OutputCheck | Database, SqliteOpenError, ProofSystem> =>
  Layer.provide(storeInFile, layerSqlite(filename))

/** Refuses a store that was used for another rollup, because its transactions call other contracts. */
export const expectStoreOf = Effect.fnUntraced(function*({ chainId, registry }: Deployment, data: string) {
  const { note, putNote } = yield* Store
  const rollup = `${chainId} ${registry}`
  const before = yield* note("rollup")
  if (Option.isNone(before)) return yield* putNote("rollup", rollup)
  if (before.value !== rollup) return yield* new NodeUnfit({ condition: { _tag: "DataForeign", data } })
})
