/**
 * A rollup with Ethereum's blocks, whose pot at the target is 0.000225 ETH. Its L1 has Osaka, unless the scenario names
 * a fork.
 */
import { Effect, Schema } from "effect"
import { draftOf } from "../../../src/laboratory/market/Draft.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { builtInSystems } from "../../../src/laboratory/market/Study.ts"
import { documentOf } from "../../../src/platform/config/ConfigurationFile.ts"

export const hour = 3_600

export const rollup = {
  blockGas: 45_000_000,
  blockTime: "12 seconds",
  checkpointInterval: 4,
  price: { floor: "0.01 gwei" }
}

export const settingOf = (gwei: number, scenario = {}, terms = {}, system = builtInSystems.groth16) => {
  const draft = Effect.runSync(draftOf(documentOf("rollup.json", { ...rollup, ...terms }), undefined))
  const baseFees = () => BigInt(Math.round(1e9 * gwei))
  return {
    draft,
    terms: draft.terms,
    system,
    scenario: Schema.decodeSync(Scenario)({ ...scenario, l1: { fork: "Osaka", ...scenario.l1 } }),
    baseFees
  }
}

export const outcomeOf = (setting, engine = pureEngine) => Effect.runPromise(engine(marketOf(setting)))

export const dollars = (wei: bigint) => Number(wei) / 1e18 * 3_000
