/**
 * Gives a new devnet the terms that the resolver gives a team's rollup, on the devnet's faster clock.
 */
import { Duration, Result, Struct } from "effect"
import { builtInSystems } from "../domain/BuiltInSystems.ts"
import { rulesOf } from "../domain/contracts/MarketRules.ts"
import { PriceRule } from "../domain/fees/ProverPrice.ts"
import { day } from "../domain/SpanText.ts"
import { withChangedRules, withExpectedRules } from "../rollup/config/MarketTerms.ts"
import { resolveRollup } from "../rollup/config/Resolve.ts"
import type { RollupTerms } from "../rollup/config/RollupTerms.ts"
import { overlay, type RollupValues } from "../rollup/config/RollupValues.ts"
import { type DevnetConfig, healthyLag, l1ChainId, maxBlocksPerUpdate } from "./DevnetConfig.ts"
import { DevnetLedgerConfig } from "./ledger/DevnetLedgerConfig.ts"

/** The most that a `rollup.json` can state. No term follows from it here, because the devnet states its sizes. */
const maxCheckpointInterval = 2_048

/** Resolves the devnet's sizes and these values. Each proof system gets the refund that suits anvil's fork. */
export const resolveDevnet = (config: DevnetConfig, values: RollupValues): RollupTerms => {
  const { blocksPerUpdate, ledger: { blockTime, checkpointInterval, price }, proofSystems } = config
  const stated = overlay(values, {
    l1: { chainId: l1ChainId },
    price: { floor: price.floor },
    blockGas: 2 * Number(price.target),
    blockTime,
    checkpointInterval: Math.min(checkpointInterval, maxCheckpointInterval),
    settling: { blocksPerUpdate, maxBlocks: maxBlocksPerUpdate }
  })
  const preferred = builtInSystems[proofSystems[0]]
  const terms = Result.getOrThrow(resolveRollup(stated, undefined, { system: Result.succeed(preferred), speed: {} }))
  const refunds = proofSystems.flatMap((id) => {
    return rulesOf(withExpectedRules(terms, builtInSystems[id], "Osaka").parameters).refunds ?? []
  })
  return withChangedRules(withExpectedRules(terms, preferred, "Osaka"), { refunds })
}

/** The parameters that the devnet's clock shortens. */
const timeNames = [
  "bonusRamp",
  "idleFallback",
  "leaveDelay",
  "proofDeadline",
  "redundancyWindow",
  "reputationHalfLife",
  "signalEpoch",
  "successionDelay",
  "targetLag",
  "turnLength"
] as const

/** A leader needs this time for a proof and an update on a busy machine, however fast the blocks come. */
const minLeadSeconds = 16

/**
 * Returns a new devnet with the default rollup: a settlement fund, led runs, a price ceiling and a small age bonus.
 * It states only its times and its bond.
 */
export const withDefaultRollup = (config: DevnetConfig, isOpenRace: boolean): DevnetConfig => {
  const lead = Math.min(Math.max(healthyLag(config) / 2, minLeadSeconds), day / 2_000)
  const patience = isOpenRace ? config.patience : Duration.seconds(2 * lead)
  const { parameters, price } = resolveDevnet(config, {
    // The resolver's bond of a week's fees would be over 20 ETH, because the devnet's price is arbitrary.
    parameters: Struct.pick(config.parameters, [...timeNames, "bond"]),
    // On a real clock, runs this short would get the open race.
    market: isOpenRace
      ? { ledRuns: false, patience, signalIdle: Duration.seconds(lead) }
      : { ledRuns: true, patience, leadTime: Duration.seconds(lead), signalIdle: Duration.seconds(1.5 * lead) }
  })
  const rule = new PriceRule({ ...config.ledger.price, ...Struct.pick(price, ["ceiling"]) })
  return { ...config, parameters, patience, ledger: new DevnetLedgerConfig({ ...config.ledger, price: rule }) }
}
