/** A plan of either side, in a file. */
import { Schema } from "effect"
import { readFileSync } from "node:fs"
import { Plan } from "./Plan.ts"
import { RollupPlan } from "./rollup/Plan.ts"

/** Throws if the file has no plan. */
export const readPlan = (path: string | URL): Plan | RollupPlan => {
  const json = JSON.parse(readFileSync(path, "utf8"))
  return Schema.decodeUnknownSync(json?.side === undefined ? Plan : RollupPlan)(json, { onExcessProperty: "error" })
}
