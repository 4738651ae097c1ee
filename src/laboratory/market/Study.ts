/**
 * Reads a rollup and a scenario with its files, and makes a setting for each of its cases.
 */
import { Duration, Effect, Option, Record, Schema } from "effect"
import { dirname, resolve } from "node:path"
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
import { type FeesRead, type FileRead, loadFees, loadTimes } from "./Inputs.ts"
import type { Setting, SystemTraits } from "./Market.ts"
import type { Scenario } from "./Scenario.ts"

export interface Case {
  readonly name: string
  readonly setting: Setting
}

export interface Study {
  readonly cases: ReadonlyArray<Case>
  readonly read: { readonly fees: FeesRead | null; readonly provingTimes: FileRead<number> | null }
  /** What the user should know about the inputs, including the warnings. */
  readonly notes: ReadonlyArray<string>
  /** Signs that a file does not hold what the user means. */
  readonly warnings: ReadonlyArray<string>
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
  const times = yield* loadTimes(scenario)
  const fees = yield* loadFees(scenario)
  const warnings = [...fees.warnings, ...times.warnings]
  const study: Study = {
    cases: fees.cases.map(({ baseFees, name }) => ({
      name,
      setting: { terms, system, scenario, baseFees, provingTimes: times.seconds }
    })),
    read: { fees: fees.read, provingTimes: times.read },
    warnings,
    notes: [
      ...warnings,
      ...named === undefined && Option.isNone(ofKeys)
        ? ["No proving keys were read, so the run assumes Groth16: `proving.system` changes that."]
        : [],
      ...!isMeasured(system.id) && scenario.proving.gas === undefined
        ? [`${system.id} counts with the gas of Groth16: \`proving.gas\` states its own.`]
        : [],
      ...fees.notes,
      ...times.notes,
      ...afterTheEnd(scenario)
    ]
  }
  return study
})
