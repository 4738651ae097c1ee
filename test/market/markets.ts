/** A rollup with Ethereum's blocks, whose pot at the target is 0.000225 ETH. */
import { Effect, Schema } from "effect"
import { marketOf } from "../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../src/laboratory/market/PureEngine.ts"
import { Scenario } from "../../src/laboratory/market/Scenario.ts"
import { builtInSystems } from "../../src/laboratory/market/Study.ts"
import { withDefaults } from "../../src/rollup/Defaults.ts"
import { RollupTerms } from "../../src/rollup/RollupTerms.ts"

export const hour = 3_600

export const rollup = {
  blockGas: 45_000_000,
  blockTime: "12 seconds",
  checkpointInterval: 4,
  price: { floor: "0.01 gwei" }
}

export const settingOf = (gwei: number, scenario = {}, terms = {}, system = builtInSystems.groth16) => ({
  terms: withDefaults(2, Schema.decodeSync(RollupTerms)({ ...rollup, ...terms }), terms),
  system,
  scenario: Schema.decodeSync(Scenario)(scenario),
  baseFees: () => BigInt(Math.round(1e9 * gwei))
})

export const outcomeOf = (setting, engine = pureEngine) => Effect.runPromise(engine(marketOf(setting)))

export const dollars = (wei: bigint) => Number(wei) / 1e18 * 3_000
