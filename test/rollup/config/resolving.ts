/** Calls the resolver for tables of cases. */
import { Result } from "effect"
import { resolveRollup } from "../../../src/rollup/config/Resolve.ts"

export const system = { id: "own", merges: true, maxBlocks: 128 }
export const usualFacts = { system: Result.succeed(system), speed: {} }

/** Returns the terms with plain parameters, or the faults as text. */
export const resolve = (stated, deployed?, facts = {}) =>
  Result.match(resolveRollup(stated, deployed, { ...usualFacts, ...facts }), {
    onSuccess: (terms) => ({ ...terms, parameters: { ...terms.parameters } }),
    onFailure: (faults) => faults.map(({ message, path }) => `${path.join(".")}: ${message}`).join("\n")
  })
