/**
 * What each host has measured of its own speed, for other roles (ND-4).
 */
import { Schema } from "effect"
import type { HostView } from "../../jobs/Jobs.ts"
import { classOf } from "../../jobs/JobTimes.ts"

export const HostSpeed = Schema.Struct({
  /** The proof system with its keys, in the form that jobs use. */
  system: Schema.String,
  /** Its workers for blocks. */
  workers: Schema.Int,
  /** Its typical milliseconds for each kind of proof that it has timed. */
  times: Schema.Record(Schema.String, Schema.Finite)
})
export type HostSpeed = typeof HostSpeed.Type

/**
 * Returns the speed of each host and proof system. Of several job sizes, the quickest counts, because the others are
 * the exception.
 */
export const hostSpeeds = (hosts: ReadonlyArray<HostView>): ReadonlyArray<HostSpeed> =>
  hosts.filter(({ draining }) => !draining).flatMap(({ can }) =>
    can.proofSystems.map((proofSystem) => {
      const times = ["block", "merge", "submission"].flatMap((kind) => {
        const timed = can.sizes.flatMap((size) => can.times?.[classOf({ kind, size, requires: { proofSystem } })] ?? [])
        return timed.length > 0 ? [[kind, Math.min(...timed)] as const] : []
      })
      return { system: proofSystem, workers: can.slots - (can.forUpdates ?? 0), times: Object.fromEntries(times) }
    })
  )
