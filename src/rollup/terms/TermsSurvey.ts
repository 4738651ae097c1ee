/**
 * What `lignum terms` knows of a rollup: the team's files, and the validators' answers. It needs no key, and
 * asks L1 only for the price of gas.
 */
import type { NodeServices } from "@effect/platform-node/NodeServices"
import { Effect, type FileSystem } from "effect"
import { dirname, resolve } from "node:path"
import { type JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { layerHttp } from "../../chains/ledger/RemoteLedger.ts"
import type { Batch } from "../../domain/source/Batch.ts"
import type { TermChanges } from "../../domain/source/Terms.ts"
import type { Traffic } from "../../domain/source/Traffic.ts"
import { ConfigurationUnusable, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { readSpeed, workloadOf } from "../config/Workload.ts"
import type { Plan } from "../forecast/Forecast.ts"
import { presentGas } from "../forecast/GasPrice.ts"
import { readTermsIfAny, termsBeside } from "./TermsFile.ts"
import { askRecentBatches, askTerms, type ValidatorTerms } from "./ValidatorTerms.ts"

export interface Survey {
  /** The path of `terms.json`. */
  readonly path: string
  readonly join: JoinFile
  readonly changes: TermChanges
  readonly validators: ReadonlyArray<ValidatorTerms>
  /** The newest batch of the median validator, so that one wrong answer does not count. */
  readonly newest: number | undefined
  /** The means of the newest batches. */
  readonly recent: Recent | undefined
}

interface Recent {
  /** The milliseconds between two batches. */
  readonly batchTime: number
  readonly traffic: Traffic
}

/** Computes the mean batch time, block time and gas per block of some batches. Undefined if they span no time. */
const recentIn = (batches: ReadonlyArray<Batch>): Recent | undefined => {
  const first = batches[0]
  const last = batches.at(-1)
  if (first === undefined || last === undefined || last.header.timestamp <= first.header.timestamp) return undefined
  const time = 1_000 * Number(last.header.timestamp - first.header.timestamp)
  // A chain that restarts may count its heights anew.
  const blocks = Math.max(last.height - first.height, batches.length - 1)
  const gas = Number(last.totals.gas - first.totals.gas) / blocks
  return { batchTime: time / (batches.length - 1), traffic: { blockTime: time / blocks, gas: [gas] } }
}

/**
 * Reads the team's terms, and asks each validator for its terms and its newest batch.
 *
 * @param config the path of `rollup.json`
 */
export const surveyTerms = (config: string): Effect.Effect<Survey, ConfigurationUnusable, FileSystem.FileSystem> =>
  Effect.gen(function*() {
    yield* readDocument(config)
    const join = yield* readJoinFile(resolve(dirname(config), "join.json"))
    if (join.source === undefined || join.validators === undefined) {
      const reason = "this rollup has no `source`. Its sequencer makes the headers, so its validators have no terms"
      return yield* new ConfigurationUnusable({ path: config, reason })
    }
    const path = termsBeside(config)
    const changes = yield* readTermsIfAny(path, join)
    const validators = yield* askTerms(join.validators.map(({ url }) => url))
    const answered = validators.flatMap(({ newest, url }) => newest === undefined ? [] : [{ newest, url }])
    const median = answered.toSorted((one, other) => one.newest - other.newest)[Math.floor(answered.length / 2)]
    const known = { path, join, changes, validators, newest: median?.newest, recent: undefined }
    if (median === undefined) return known
    return { ...known, recent: recentIn(yield* askRecentBatches(median)) }
  }).pipe(Effect.provide(layerHttp))

/**
 * What a forecast needs, with the first terms and the recent traffic. Undefined without traffic, or without the keys.
 */
export const readPlan = (
  config: string,
  { join: { rollup: { checkpointInterval, parameters }, settling, source }, recent }: Survey
): Effect.Effect<Plan | undefined, never, NodeServices> =>
  Effect.gen(function*() {
    if (recent === undefined) return undefined
    const file = yield* readRollupFile(config)
    const keys = resolve(dirname(config), file.proofSystems[0].keys)
    const l1 = yield* presentGas(file.l1)
    const speed = yield* readSpeed(keys)
    const workload = workloadOf(file, recent.traffic, yield* readSystem(keys), speed, l1.fork)
    const terms = { ...file, checkpointInterval, parameters, settling }
    return {
      terms,
      account: file.l1,
      hasSource: true,
      schedule: source?.schedule,
      workload,
      speed,
      ...l1,
      mindsGas: false
    }
  }).pipe(Effect.catch(({ message }) => Effect.as(Effect.logWarning(`there is no forecast: ${message}`), undefined)))
