/**
 * Raises `ProverFeesHigh` while the vault has got more prover fees in 24 hours than the rollup's limit.
 *
 * Only an archive node knows the vault's state of a day ago, so the poster keeps readings of its own.
 */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { Clock, Effect, FileSystem, Option, Queue, Schema } from "effect"
import { Address } from "../../domain/Hash.ts"
import { day } from "../../domain/outbox/Budget.ts"
import { readConfigurationFile, writeJson } from "../../platform/config/ConfigurationFile.ts"
import { Alarms, givenOrOwnAlarms } from "../../platform/telemetry/Alarms.ts"

export interface FeeAlarmOptions {
  /** The prover fees of 24 hours above which `ProverFeesHigh` is raised, in wei. */
  readonly dailyLimit?: bigint | undefined
  /** The file that keeps the last day's fees across a restart. Default: they are counted from the start. */
  readonly feesFile?: string | undefined
}

/** All fees that were paid up to a time, in milliseconds since 1970. */
const Reading = Schema.Struct({ at: Schema.Int, paid: Schema.BigIntFromString })
type Readings = ReadonlyArray<typeof Reading.Type>

const FeesFile = Schema.Struct({ vault: Address, readings: Schema.Array(Reading) })

/** One reading is kept for every ten minutes. */
const periodOf = (at: number): number => Math.floor(at / 600_000)

/** The readings of the last day, after the one that the day began with. */
const lastDay = (readings: Readings, now: number): Readings => {
  const before = readings.findLastIndex(({ at }) => at <= now - day)
  return readings.slice(Math.max(before, 0))
}

/**
 * Appends a reading of all fees paid, and drops outdated readings and others of the same ten minutes. The reading that
 * the day began with stays.
 */
const withReading = (readings: Readings, at: number, paid: bigint): Readings => [
  ...lastDay(readings, at).filter((reading, index) => index === 0 || periodOf(reading.at) < periodOf(at)),
  { at, paid }
]

/** Logs that the fees file is unusable, so the daily limit misses the fees from before a restart. */
const warn = ({ message }: Error): Effect.Effect<void> =>
  Effect.logWarning(`\`price.dailyLimit\` misses the fees from before a restart: ${message}`)

/** Reads the stored fee readings. Returns none if the file is missing, unreadable, a day old or of another vault. */
const load = (file: string, vault: Address): Effect.Effect<Readings, never, FileSystem.FileSystem> =>
  Effect.gen(function*() {
    if (!(yield* (yield* FileSystem.FileSystem).exists(file))) return []
    const stored = yield* readConfigurationFile(FeesFile, file)
    const now = yield* Clock.currentTimeMillis
    // After a longer stop, all that another poster has paid meanwhile would count for one day.
    return stored.vault === vault && stored.readings.some(({ at }) => at > now - day) ? stored.readings : []
  }).pipe(Effect.catch((error) => Effect.as(warn(error), [])))

/** Writes the fee readings to their file. A failure is only a warning. */
const store = (file: string, content: typeof FeesFile.Type): Effect.Effect<void, never, FileSystem.FileSystem> =>
  Effect.catch(writeJson(file, Schema.encodeSync(FeesFile)(content)), warn)

/**
 * Raises `ProverFeesHigh` while the last 24 hours' prover fees exceed the limit. Runs for ever.
 *
 * @param totals receives the sum of all prover fees ever paid, whenever it is read
 */
export const watchFees = (
  { dailyLimit: limit, feesFile }: FeeAlarmOptions,
  vault: Address,
  totals: Queue.Dequeue<bigint>
): Effect.Effect<never> =>
  Effect.gen(function*() {
    if (limit === undefined) return yield* Effect.never
    const alarms = yield* Alarms
    let readings = feesFile === undefined ? [] : yield* load(feesFile, vault)
    while (true) {
      const paid = Option.getOrUndefined(yield* Effect.timeoutOption(Queue.take(totals), "1 minute"))
      const now = yield* Clock.currentTimeMillis
      if (paid !== undefined && paid !== readings.at(-1)?.paid) {
        readings = withReading(readings, now, paid)
        if (feesFile !== undefined) yield* store(feesFile, { vault, readings })
      }
      const fees = (readings.at(-1)?.paid ?? 0n) - (lastDay(readings, now)[0]?.paid ?? 0n)
      yield* alarms.observe("the day's fees", fees > limit ? { _tag: "ProverFeesHigh", fees, limit } : undefined)
    }
  }).pipe(Effect.provide([NodeFileSystem.layer, givenOrOwnAlarms]))
