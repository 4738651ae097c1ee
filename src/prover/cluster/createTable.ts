import type { Effect } from "effect"
import { retry } from "../../platform/telemetry/Retry.ts"

/** Runs a `CREATE TABLE IF NOT EXISTS`, which fails if another host creates the table at the same moment. */
export const createTable = <A, E>(statement: Effect.Effect<A, E>): Effect.Effect<A, E> => retry(statement, { what: "create a table", pause: 0, times: 3 })
