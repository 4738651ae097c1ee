/** A plan of any side, in a file. */
import { Schema } from "effect"
import { readFileSync } from "node:fs"
import { ClusterPlan } from "./cluster/Plan.ts"
import { Plan } from "./Plan.ts"
import { RollupPlan } from "./rollup/Plan.ts"

/** Throws if the file has no plan. */
export const readPlan = (path: string | URL): Plan | RollupPlan | ClusterPlan => {
  const json = JSON.parse(readFileSync(path, "utf8"))
  const schema = json?.side === undefined ? Plan : json.side === "cluster" ? ClusterPlan : RollupPlan
  return Schema.decodeUnknownSync(schema)(json, { onExcessProperty: "error" })
}
