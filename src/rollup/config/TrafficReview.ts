/**
 * Compares a stated `source.traffic` with the chain. The stated one counts, because a team may plan for growth.
 */
import { Effect, type FileSystem, Schema } from "effect"
import { room } from "../../domain/source/Sizing.ts"
import { isNearlyEmpty, meanGas, type Traffic } from "../../domain/source/Traffic.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { measureTraffic } from "../sources/measureTraffic.ts"
import { openSource } from "../sources/openSource.ts"
import { SourceSection } from "../sources/SourceSection.ts"
import { trafficText } from "./SizingReview.ts"
import { trafficOf } from "./Workload.ts"

const WithSource = Schema.Struct({ source: SourceSection })

/** Returns the traffic's mean gas per millisecond. */
const gasRate = (traffic: Traffic): number => meanGas(traffic) / traffic.blockTime

/** Whether two values differ by more than the factor for which derived sizes have room. */
const differ = (one: number, other: number): boolean => Math.max(one, other) > room * Math.min(one, other)

/**
 * Returns a warning if the stated traffic differs from the measured one. Returns none if the node shows hardly any
 * traffic, as that of a new chain.
 */
export const trafficWarnings = (
  path: string,
  node: string | undefined
): Effect.Effect<ReadonlyArray<string>, never, FileSystem.FileSystem> =>
  Effect.gen(function*() {
    if (node === undefined) return []
    const { source } = yield* decodeDocument(WithSource, yield* readDocument(path), "ignore")
    if (source.traffic === undefined) return []
    const stated = trafficOf(source.traffic)
    const measured = yield* measureTraffic(yield* openSource(source, node), source.schedule)
    if (isNearlyEmpty(measured)) return []
    if (!differ(gasRate(stated), gasRate(measured)) && !differ(stated.blockTime, measured.blockTime)) return []
    return [
      `\`source.traffic\` states ${trafficText(stated)}, and --source shows ${trafficText(measured)}. ` +
      "Sizes and costs follow the stated traffic: remove it, unless you expect it"
    ]
  }).pipe(Effect.scoped, Effect.orElseSucceed(() => []))
