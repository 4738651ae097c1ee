/**
 * What `lignum check prover` has measured of a command, and the figures that follow for its proving-key folder.
 *
 * Each figure comes from the first of these that has it:
 *
 * 1. the prover's own measurement, in its data folder
 * 2. the team's measurement, which is `measurement.json` in the proving-key folder
 * 3. the manifest
 *
 * Time limits and memory only rise above the manifest's, because its author may know of costlier batches.
 */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { Duration, Effect, Schema } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { PositiveDuration } from "../../domain/FiniteDuration.ts"
import { Bytes32 } from "../../domain/Hash.ts"
import type { ProofTimes } from "../../domain/ProofTimes.ts"
import { ConfigurationUnusable, decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import type { KeyFileError } from "../keys/CircuitManifest.ts"
import { findKeyFile } from "../keys/KeyFilePath.ts"
import { type CommandManifest, readCommandManifest } from "./CommandManifest.ts"

const Positive = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))

/** Makes the schema of a figure for each kind of request. A command that does not merge has none for merges. */
const byRequest = <S extends Schema.Top>(figure: S) => {
  return Schema.Struct({ prove: figure, merge: Schema.optionalKey(figure), encode: figure })
}

export const Measurement = Schema.Struct({
  verifyingKeys: Bytes32,
  /** The prover gas of the largest batch that was proven. */
  batchGas: Schema.Natural,
  /** Absent if the batches were too small to tell it. */
  gasPerSecond: Schema.optionalKey(Positive),
  /** `prove` is the part of a batch's time that does not depend on its gas. */
  durations: byRequest(PositiveDuration),
  timeouts: byRequest(PositiveDuration),
  /** In MiB. Absent outside Linux, and if the command states its memory at its start. */
  memory: Schema.optionalKey(byRequest(Positive)),
  /** As `market.verifierGas`. Absent if the verifier could not be called. */
  verifierGas: Schema.optionalKey(Schema.Struct({ update: Positive, block: Schema.optionalKey(Positive) }))
})
export type Measurement = typeof Measurement.Type

export const teamsFile = "measurement.json"

/**
 * Returns the path of a prover's own measurement, or without `data` the path of the team's.
 *
 * @param data the data folder of a prover's node
 */
export const measurementPath = (keys: string, verifyingKeys: Bytes32, data?: string): string => {
  return data === undefined ? join(keys, teamsFile) : join(data, `measurement-${verifyingKeys}.json`)
}

/**
 * Reads a prover's own measurement, or without `data` the team's. Undefined if there is none. A file that is damaged,
 * or that is for other keys, counts as none, with a warning: a node must start although it lacks these figures.
 */
export const readMeasurement = (
  keys: string,
  verifyingKeys: Bytes32,
  data?: string
): Effect.Effect<Measurement | undefined> =>
  Effect.gen(function*() {
    const path = measurementPath(keys, verifyingKeys, data)
    if (!existsSync(path)) return undefined
    if (data === undefined) yield* findKeyFile(keys, teamsFile)
    const measurement = yield* decodeDocument(Measurement, yield* readDocument(path), "ignore")
    if (measurement.verifyingKeys === verifyingKeys) return measurement
    return yield* new ConfigurationUnusable({ path, reason: "it is for other verifying keys" })
  }).pipe(
    Effect.provide(NodeFileSystem.layer),
    Effect.catch(({ message }) => {
      return Effect.as(Effect.logWarning(`${message}. Run \`lignum check prover\` to measure again`), undefined)
    })
  )

/** A manifest in which measured figures replace the stated ones. */
export interface Figures extends CommandManifest {
  /** The measurement that counts. Undefined if the figures are only stated. */
  readonly measurement?: Measurement
}

const requests = ["prove", "merge", "encode"] as const

/** Puts a measurement before a manifest's figures. */
const withMeasurement = (manifest: CommandManifest, measurement: Measurement): Figures => {
  const { durations, gasPerSecond, memory, timeouts } = measurement
  const limits = { ...manifest.timeouts }
  const needed = { ...manifest.memory }
  for (const request of requests) {
    limits[request] = Duration.max(limits[request], timeouts[request] ?? Duration.zero)
    if (memory?.[request] !== undefined) needed[request] = Math.max(needed[request] ?? 0, memory[request])
  }
  const measured = { durations, timeouts: limits, ...gasPerSecond && { gasPerSecond }, ...memory && { memory: needed } }
  return { ...manifest, ...measured, measurement }
}

/**
 * Reads a folder's manifest with the measured figures.
 *
 * @param data the data folder of a prover's node, which may have its own measurement
 */
export const readFigures = Effect.fnUntraced(function*(
  keys: string,
  data?: string
): Effect.fn.Return<Figures, KeyFileError> {
  const manifest = yield* readCommandManifest(keys)
  const teams = yield* readMeasurement(keys, manifest.verifyingKeys)
  const own = data === undefined ? undefined : yield* readMeasurement(keys, manifest.verifyingKeys, data)
  // Without a rate of its own, a prover needs the team's rate and the time limits that follow from it.
  const counting = own?.gasPerSecond === undefined ? [teams, own] : [own]
  return counting.reduce<Figures>((figures, each) => each ? withMeasurement(figures, each) : figures, manifest)
})

/** Returns the usual milliseconds of a block's proof, a merge and the final proof, as far as they are known. */
export const proofTimesOf = ({ durations: { encode, merge, prove } = {} }: Figures): ProofTimes => ({
  ...prove && { block: Duration.toMillis(prove) },
  ...merge && { merge: Duration.toMillis(merge) },
  ...encode && { submission: Duration.toMillis(encode) }
})
