/**
 * Refuses a section `market` that contradicts the rest of `rollup.json`, or the contracts that are deployed.
 */
import { Duration, Effect } from "effect"
import type { MarketRules } from "../../domain/contracts/MarketRules.ts"
import { exactAmount } from "../../domain/Ether.ts"
import { isMeasured } from "../../domain/fees/CallGas.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { type MarketFields, type MarketSection, type PreferredSystem, withMarketRules } from "./MarketTerms.ts"

type Checked<A> = Effect.Effect<A, ConfigurationUnusable>

export const tooLargeForContracts = "a value that follows from `price.floor`, `blockGas` or `blockTime` is too large " +
  "for the contracts. Correct these, or state `market.minPot` and `market.signalIdle`"

/** Completes a file's parameters with the market's rules. Fails if they would be a guess, or pay gas twice. */
export const applyMarket = <File extends MarketFields>(
  path: string,
  file: File,
  system: PreferredSystem
): Checked<File> => {
  const unusable = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path, reason })
  const { market } = file
  if (market !== undefined && (market.gas ?? market.verifierGas) === undefined && !isMeasured(system.id)) {
    return Effect.fail(unusable(
      `market.gas is missing: the settlement fund refunds a fixed amount of gas, and that of ${system.id} is not ` +
        `known. State what its verifier takes, such as "verifierGas": { "update": 280000 }, and lignum measures the ` +
        `rest. Or state the gas of a whole update, such as "gas": { "update": 450000, "block": 14000 }`
    ))
  }
  return Effect.try({
    try: () => withMarketRules(file, system),
    catch: () => unusable(tooLargeForContracts)
  })
}

type Stated = bigint | boolean | number | undefined

/** Formats a value for an error message. A bigint is shown as an exact amount with its unit. */
const textOf = (value: Stated): string => typeof value === "bigint" ? exactAmount(value) : String(value)

/** The fields of a section that state other values than the rules have. */
const differences = (section: MarketSection, rules: MarketRules): ReadonlyArray<string> => {
  const { assignedBlocks, highestBaseFee, minPot, patience, rollover, signalIdle } = section
  const compared: ReadonlyArray<readonly [field: string, stated: Stated, deployed: Stated]> = [
    ["highestBaseFee", highestBaseFee, rules.refundMaxBaseFee],
    ["minPot", minPot, rules.minPot],
    ["rollover", rollover, rules.rollover],
    ["assignedBlocks", assignedBlocks, rules.assignedBlocks],
    ["patience in seconds", patience && Math.ceil(Duration.toSeconds(patience)), rules.updateInterval],
    ["signalIdle in seconds", signalIdle && Math.ceil(Duration.toSeconds(signalIdle)), rules.signalIdle]
  ]
  return compared
    .filter(([, stated, deployed]) => stated !== undefined && stated !== deployed)
    .map(([field, stated, deployed]) => `market.${field} is ${textOf(stated)}, and was ${textOf(deployed)}`)
}

/** Explains how the section `market` contradicts the deployed rules, or returns undefined if it agrees. */
const changeOf = (section: MarketSection | undefined, rules: MarketRules | undefined): string | undefined => {
  if (section === undefined) {
    return rules && `the rollup was deployed with a settlement fund, which is permanent: remove "market": "none"`
  }
  if (rules === undefined) {
    return "the rollup was deployed without the section `market`, so its contracts have no settlement fund. " +
      "Remove the section, or deploy a new rollup in another folder"
  }
  const changed = differences(section, rules)
  if (changed.length === 0) return undefined
  return `${changed.join(" at the deployment; ")} at the deployment. The deployed value counts, so put it back: ` +
    "not even an upgrade can change it"
}

/**
 * Fails if the section `market` adds or removes the fund, or states another value for a permanent rule. Fields that an
 * upgrade can change, such as `leadTime`, are not compared.
 *
 * @param deployed the rules that the contracts have, or undefined if they have no fund
 */
export const refuseChangedMarket = (
  path: string,
  section: MarketSection | undefined,
  deployed: MarketRules | undefined
): Checked<void> => {
  const reason = changeOf(section, deployed)
  return reason === undefined ? Effect.void : Effect.fail(new ConfigurationUnusable({ path, reason }))
}
