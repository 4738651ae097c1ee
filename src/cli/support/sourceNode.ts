/**
 * Finds the node of a rollup's source. The variable may be set for another program, so a rollup without one ignores it.
 */
import { Effect } from "effect"
import { readDocument } from "../../platform/config/ConfigurationFile.ts"
import { rawFieldsOf } from "../../rollup/config/Stated.ts"
import { sourceVariable } from "./urlFlags.ts"

export const nodeFor = Effect.fnUntraced(function*(config: string, flag: string | undefined) {
  const hasSource = rawFieldsOf(yield* readDocument(config)).source !== undefined
  return flag ?? (hasSource ? yield* sourceVariable : undefined)
})
