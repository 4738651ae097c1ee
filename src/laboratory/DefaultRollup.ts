/**
 * The rollup of a simulation that names no parameters: what the resolver gives a team with the model ledger's pace.
 */
import { Result } from "effect"
import type { RollupConfig } from "../chains/JoinFile.ts"
import { builtInSystems } from "../domain/BuiltInSystems.ts"
import { usualUpdateSize } from "../rollup/config/Defaults.ts"
import { withExpectedRules } from "../rollup/config/MarketTerms.ts"
import { resolveRollup } from "../rollup/config/Resolve.ts"
import { rollupConfigOf } from "../rollup/config/RollupTerms.ts"
import type { RollupValues } from "../rollup/config/RollupValues.ts"
import type { ModelLedgerOptions } from "./ModelLedger.ts"

/** Returns the values that `join.json` would have. A run has as many blocks as a simulated node's usual update. */
export const defaultRollupFor = ({ blockTime, checkpointInterval, price }: ModelLedgerOptions): RollupConfig => {
  const system = builtInSystems.groth16
  const stated: RollupValues = {
    price: { floor: price.floor },
    blockGas: 2 * Number(price.target),
    blockTime,
    checkpointInterval,
    settling: usualUpdateSize,
    // A team's rollup with runs as short as most simulations' would get the open race.
    market: { ledRuns: true }
  }
  const terms = Result.getOrThrow(resolveRollup(stated, undefined, { system: Result.succeed(system), speed: {} }))
  return rollupConfigOf(withExpectedRules(terms, system, "Osaka"), system.id)
}
