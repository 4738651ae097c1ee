/**
 * The `rollup.json` of a new rehearsal.
 *
 * It has the shortest runs that can be led. Each batch is a full run, so that even a single transaction settles within
 * three minutes. The cap on a batch, the price ceiling, the age bonus, the reserve and the time for votes follow the
 * rules of `lignum configure`.
 */
import { Duration, Effect, type FileSystem } from "effect"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import { riseTerms } from "../../domain/fees/CostRise.ts"
import { batchCapOf } from "../../domain/source/BatchCap.ts"
import { assumedSpeed } from "../../domain/source/Sizing.ts"
import { complete } from "../../platform/config/ConfigurationFields.ts"
import { decodeDocument, documentOf } from "../../platform/config/ConfigurationFile.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { withDefaults } from "../../rollup/config/Defaults.ts"
import { withExpectedRules } from "../../rollup/config/MarketTerms.ts"
import { RollupTerms } from "../../rollup/config/RollupTerms.ts"
import { readSpeed } from "../../rollup/config/Workload.ts"
import { riseFields } from "../../rollup/forecast/Reserve.ts"
import { proposeIdle } from "../../rollup/forecast/VoteTime.ts"

/** @param keys the team's key folder. Undefined for mock proofs, which merge */
export const quickRollup = Effect.fnUntraced(function*(
  source: { readonly kind: string },
  keys: string | undefined
): Effect.fn.Return<Readonly<Record<string, unknown>>, Error, FileSystem.FileSystem> {
  const speed = { ...assumedSpeed, ...keys === undefined ? {} : yield* readSpeed(keys) }
  const system = keys === undefined ? builtInSystems.ultrahonk : yield* readSystem(keys)
  const chosen = {
    market: { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 }, ledRuns: true, fork: "Amsterdam" },
    price: { floor: "0.001 gwei" },
    blockGas: batchCapOf(source, speed.maxBlockGas),
    blockTime: "2 minutes",
    checkpointInterval: 1,
    settling: { blocksPerUpdate: 1, maxBlocks: 16 }
  }
  const stated = yield* decodeDocument(RollupTerms, documentOf("a new rehearsal", chosen))
  const { parameters, price: { floor }, settling } = withExpectedRules(withDefaults(2, stated, chosen), system)
  const pots = { floor, fullPot: floor * BigInt(chosen.blockGas), dailyPots: 0n, updateBatches: settling.blocksPerUpdate }
  const market = { signalIdle: `${Duration.toMinutes(proposeIdle(parameters, speed.encodeTime)!)} minutes` }
  return { source, ...complete(chosen, { market, ...riseFields(riseTerms(parameters, pots, 0)) }) as object }
})
