/**
 * The market rules of a new devnet: those of `"market": { "highestBaseFee": "100 gwei" }`, under anvil's fork.
 */
import { Duration } from "effect"
import { builtInSystems } from "../domain/BuiltInSystems.ts"
import { rulesOf } from "../domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../domain/contracts/ProtocolParameters.ts"
import { callGasOf } from "../domain/fees/CallGas.ts"
import { rulesFor } from "../domain/fees/MarketSizing.ts"
import { expectedGas } from "../domain/fees/ReceiptGas.ts"
import { refundFor } from "../domain/fees/RefundSizing.ts"
import { type DevnetConfig, healthyLag } from "./DevnetConfig.ts"

export const withNewMarket = (config: DevnetConfig): DevnetConfig => {
  const { blocksPerUpdate, ledger: { blockTime, checkpointInterval, price }, parameters, proofSystems } = config
  const sizing = {
    parameters,
    blockTime: Duration.toMillis(blockTime),
    checkpointInterval,
    usualPot: price.floor * price.target,
    highestBaseFee: 10n ** 11n
  }
  const rules = rulesFor(sizing, callGasOf(proofSystems[0]), blocksPerUpdate)
  const refunds = proofSystems.map((id) => {
    const system = builtInSystems[id]
    return refundFor(expectedGas(system, rules, "Osaka"), {
      ...system,
      checkpointInterval,
      updateBlocks: blocksPerUpdate
    })
  })
  return {
    ...config,
    parameters: new ProtocolParameters({ ...parameters, submissionGas: 0, market: { ...rules, refunds } })
  }
}

/** The same rules on the devnet's clock. */
export const withMarket = (config: DevnetConfig): DevnetConfig => {
  const { parameters } = withNewMarket(config)
  const times = { updateInterval: Duration.toSeconds(config.patience), signalIdle: Math.ceil(healthyLag(config) / 2) }
  return {
    ...config,
    parameters: new ProtocolParameters({ ...parameters, market: { ...rulesOf(parameters), ...times } })
  }
}
