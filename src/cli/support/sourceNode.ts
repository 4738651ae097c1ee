/**
 * Finds the node of a rollup's source. The variable may be set for another program, so a rollup without one ignores it.
 */
import { Effect } from "effect"
import { readDocument } from "../../platform/config/ConfigurationFile.ts"
import { rawFieldsOf } from "../../rollup/config/Stated.ts"
import { sourceVariable } from "./urlFlags.ts"

/**
 * Returns the L2 node's URL or command: the flag's value, or else LIGNUM_SOURCE_URL if the rollup's file has a
 * `source`.
 */
export const nodeFor = Effect.fnUntraced(function*(config: string, flag: string | undefined) {
  const hasSource = rawFieldsOf(yield* readDocument(config)).source !== undefined
  return flag ?? (hasSource ? yield* sourceVariable : undefined)
})
