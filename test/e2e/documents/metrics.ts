/** Makes the tables of `docs/reference/metrics.md` from the help texts that the programs serve. */
import { metrics } from "../../../src/prover/api/Metrics.ts"
import { rpcFamilies } from "../../../src/rollup/rpc/RpcMonitor.ts"
import { watchFamilies } from "../../../src/rollup/watch/WatchMetrics.ts"
import { withTables } from "./tables.ts"

export const metricsPage = (): string => {
  const ofNode = [...metrics]
  const isCommon = ([name]) => name.startsWith("prover_")
  const ofRollup = Object.entries(watchFamilies).filter(([name]) => !metrics.has(name))
  const tables = [
    ofNode.filter(isCommon),
    ofNode.filter((metric) => !isCommon(metric)),
    ofRollup,
    Object.entries(rpcFamilies)
  ]
    .map((families) => families.map(([name, { help, type }]) => [`\`${name}\``, type, help]))
  return withTables("docs/reference/metrics.md", ["Name", "Type", "Meaning"], tables)
}
