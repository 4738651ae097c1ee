/**
 * Reads a rollup and a scenario with its files, and makes a setting for each of its cases.
 */
import { Duration, Effect, Option, Record, Schema } from "effect"
import { dirname, resolve } from "node:path"
import { formatGwei } from "viem/utils"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import { defaulting } from "../../domain/Defaulting.ts"
import { isMeasured } from "../../domain/fees/CallGas.ts"
import { ConfigurationUnusable, decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { expandPath } from "../../platform/config/TypedPath.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { defaultsBeside, withDefaults } from "../../rollup/Defaults.ts"
import { refuseDoubleRefund } from "../../rollup/MarketChecks.ts"
import { RollupFile, statedIn, UpdateSize, usualUpdateSize } from "../../rollup/RollupFile.ts"
import { RollupTerms } from "../../rollup/RollupTerms.ts"
import { covers, feesFrom, startOf } from "./FeeSeries.ts"
import { fittedFees } from "./FittedFees.ts"
import type { Setting, SystemTraits } from "./Market.ts"
import { readFees, readProvingTimes } from "./Recordings.ts"
import type { Scenario } from "./Scenario.ts"

export interface Case {
  readonly name: string
  readonly setting: Setting
}

export interface Study {
  readonly cases: ReadonlyArray<Case>
  /** What the user should know about the inputs. */
  readonly notes: ReadonlyArray<string>
}

export { builtInSystems }

/** The most blocks in a run. A rollup that settles nothing keeps all of them in memory. */
const mostBlocks = 3_000_000

/** `rollup.json` before a deployment: its other fields may be missing or unfinished. */
const Draft = Schema.Struct({
  ...Record.map(RollupFile.fields, () => Schema.optionalKey(Schema.Unknown)),
  ...RollupTerms.fields,
  settling: defaulting(UpdateSize, usualUpdateSize),
  proofSystems: Schema.optionalKey(RollupFile.fields.proofSystems)
})

/** Reads the terms of a `rollup.json`, its key folders, and the proof system of the first one. */
export const readTerms = Effect.fnUntraced(function*(path: string) {
  const document = yield* readDocument(path)
  const draft = yield* decodeDocument(Draft, document)
  const terms: RollupTerms = withDefaults(yield* defaultsBeside(path), draft, statedIn(document))
  yield* refuseDoubleRefund(document, terms, terms.parameters.submissionGas)
  const folders = draft.proofSystems?.map(({ keys }) => resolve(document.folder, expandPath(keys, document.folder))) ?? []
  const system: Option.Option<SystemTraits> = folders[0] === undefined ? Option.none() : yield* Effect.option(readSystem(folders[0]))
  return { terms, system, folders }
})

const dayOf = (second: number): string => new Date(1_000 * second).toISOString().slice(0, 10)

/** The base fees of each case. */
const feeCasesOf = Effect.fnUntraced(function*({ duration, l1: { baseFees, fees, from }, seed }: Scenario) {
  if (fees === undefined) {
    if (from === undefined)
      return baseFees.map((fee) => ({ name: `${formatGwei(fee)} gwei`, baseFees: () => fee }))
    return yield* new ConfigurationUnusable({
      path: `the start ${from}`,
      reason: "constant fees have no dates: name a file with --fees, or \"fitted\""
    })
  }
  const series = fees === "fitted" ? fittedFees(seed) : yield* readFees(fees)
  const start = from === undefined ? series[0]!.at : startOf(from)
  if (!covers(series, start, Duration.toSeconds(duration))) {
    const reason = `its fees are from ${dayOf(series[0]!.at)} to ${dayOf(series.at(-1)!.at)}, ` +
      `and the run is from ${dayOf(start)} to ${dayOf(start + Duration.toSeconds(duration))}: ` +
      `change --from or --duration`
    return yield* new ConfigurationUnusable({ path: fees === "fitted" ? "the fitted series" : fees, reason })
  }
  return [{ name: `from ${dayOf(start)}`, baseFees: feesFrom(series, start) }]
})

const timesOf = Effect.fnUntraced(function*({ proving: { client, times } }: Scenario) {
  if (times === undefined) return { seconds: undefined, notes: [] }
  const { clients, failed, seconds } = yield* readProvingTimes(times, client)
  const notes = [
    ...failed > 0
      ? [`${times} has ${failed === 1 ? "1 row" : `${failed} rows`} without a time, which the run leaves out.`]
      : [],
    ...clients.length > 1
      ? [`${times} mixes the clients ${clients.slice(0, 5).join(", ")}: \`proving.client\` chooses one.`]
      : []
  ]
  return { seconds, notes }
})

/** Makes a scenario's paths start at its file's folder. */
export const withPathsOf = (path: string, scenario: Scenario): Scenario => {
  const folder = dirname(resolve(path))
  const at = (name: string) => resolve(folder, expandPath(name, folder))
  const { l1, proving } = scenario
  return {
    ...scenario,
    l1: l1.fees === undefined || l1.fees === "fitted" ? l1 : { ...l1, fees: at(l1.fees) },
    proving: proving.times === undefined ? proving : { ...proving, times: at(proving.times) }
  }
}

/** Notes on what a scenario plans for a time at which its run is over. */
const afterTheEnd = ({ duration, provers, shocks }: Scenario): ReadonlyArray<string> => {
  const note = (field: string, at: Duration.Duration | undefined): ReadonlyArray<string> =>
    at !== undefined && Duration.toMillis(at) >= Duration.toMillis(duration)
      ? [`${field} is after the end of the run: raise --duration to see it.`]
      : []
  return [
    ...shocks.flatMap(({ at }, i) => note(`shocks[${i}].at`, at)),
    ...provers.flatMap(({ startsAt }, i) => note(`provers[${i}].startsAt`, startsAt))
  ]
}

/** @param config the path of `rollup.json` */
export const readStudy = Effect.fnUntraced(function*(config: string, scenario: Scenario) {
  const { system: ofKeys, terms } = yield* readTerms(config)
  if (Duration.toMillis(scenario.duration) > mostBlocks * Duration.toMillis(terms.blockTime)) {
    const hours = Math.floor(mostBlocks * Duration.toHours(terms.blockTime))
    const reason = `a run has at most ${mostBlocks} blocks, ` +
      `which this \`blockTime\` makes in ${hours} hours: shorten --duration`
    return yield* new ConfigurationUnusable({ path: config, reason })
  }
  const named = scenario.proving.system
  const system = named === undefined
    ? Option.getOrElse(ofKeys, () => builtInSystems.groth16)
    : builtInSystems[named]
  const times = yield* timesOf(scenario)
  const fees = yield* feeCasesOf(scenario)
  const study: Study = {
    cases: fees.map(({ baseFees, name }) => ({
      name,
      setting: { terms, system, scenario, baseFees, provingTimes: times.seconds }
    })),
    notes: [
      ...named === undefined && Option.isNone(ofKeys)
        ? ["No proving keys were read, so the run assumes Groth16: `proving.system` changes that."]
        : [],
      ...!isMeasured(system.id) && scenario.proving.gas === undefined
        ? [`${system.id} counts with the gas of Groth16: \`proving.gas\` states its own.`]
        : [],
      ...times.notes,
      ...afterTheEnd(scenario)
    ]
  }
  return study
})
