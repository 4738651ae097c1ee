/** The metrics of all programs, by name. */
import { metrics as ofNode } from "../../../src/prover/api/Metrics.ts"
import { rpcFamilies } from "../../../src/rollup/rpc/RpcMonitor.ts"
import { watchFamilies } from "../../../src/rollup/watch/WatchMetrics.ts"

export const metrics = new Map([...Object.entries({ ...watchFamilies, ...rpcFamilies }), ...ofNode])
