/**
 * The rollup that users get: a short `rollup.json`, completed by the product's resolver. The file states only the
 * chain's pace and price, the model's gas, and times that fit into a run. So a changed default reaches every seed.
 */
import { Duration, Effect, Record, Result } from "effect"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { refundFigures } from "../../../src/domain/contracts/MarketRules.ts"
import { memoize } from "../../../src/domain/Memoize.ts"
import { draftOf } from "../../../src/laboratory/market/Draft.ts"
import { modelProofSystems } from "../../../src/laboratory/ModelProofs.ts"
import { documentOf } from "../../../src/platform/config/ConfigurationFile.ts"
import { patienceOf, withChangedRules, withExpectedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { rollupConfigOf } from "../../../src/rollup/config/RollupTerms.ts"

/** Times are in seconds. */
export interface Outline {
  readonly blockTime: number
  readonly blockGas: number
  /** The blocks of a run, which has one checkpoint. */
  readonly run: number
  /** In wei. */
  readonly floor: string
  readonly provingTime: number
  /** The times of `market` and of `parameters` that replace the usual ones. */
  readonly market?: Readonly<Record<string, number>>
  readonly parameters?: Readonly<Record<string, number>>
}

const inSeconds = (times = {}) => Record.map(times, (time) => `${time} seconds`)

const fileOf = ({ blockGas, blockTime, floor, market, parameters, run }: Outline) => ({
  source: { kind: "command", traffic: { blockTime: `${blockTime} seconds`, gas: blockGas / 2 } },
  price: { floor: `${floor} wei` },
  blockGas,
  blockTime: `${blockTime} seconds`,
  checkpointInterval: run,
  settling: { blocksPerUpdate: run, maxBlocks: 16 },
  // Runs this short would get the open race.
  market: { ledRuns: true, gas: { update: 300_000, block: 260_000 }, ...inSeconds(market) },
  parameters: inSeconds(parameters)
})

const system = { ...builtInSystems.groth16, maxBlocks: 16 }

/** The values of `join.json`. `patience` is in milliseconds. */
export const defaultRollup = memoize((outline: Outline) => {
  const speed = { fixedTime: 1_000 * outline.provingTime, gasPerSecond: 1e12, encodeTime: 1_000 }
  const known = { system: Result.succeed(system), speed }
  const { terms } = Effect.runSync(draftOf(documentOf("rollup.json", fileOf(outline)), known))
  const ruled = withExpectedRules(terms, system)
  // The model's L1 has every proof system.
  const refunds = Object.values(modelProofSystems).map(() => refundFigures(ruled.parameters.market))
  const { carryOverflow, closeOnPause } = terms.source
  return {
    rollup: rollupConfigOf(withChangedRules(ruled, { refunds }), system.id),
    patience: patienceOf(ruled),
    source: { carryOverflow, closeOnPause }
  }
}, JSON.stringify)

/** What a node takes from `join.json`. */
export const joining = ({ patience, rollup: { leaderProofTime } }) => ({
  settling: { patience },
  planning: { leaderProofTime: Duration.toMillis(leaderProofTime) }
})
