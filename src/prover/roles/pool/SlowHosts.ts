/**
 * Finds the hosts that need much longer for blocks than the operator's fastest (ND-4).
 */
import type { SlowHost } from "../../../domain/planning/OwnWorkers.ts"
import type { HostView } from "../../jobs/Jobs.ts"
import { classOf, fastestFor, isMuchLonger } from "../../jobs/JobTimes.ts"

/** A host that is among the fastest for one size of blocks is not slow. */
export const slowHosts = (hosts: ReadonlyArray<HostView>, proofSystem: string): ReadonlyArray<SlowHost & { readonly name: string }> => {
  const proving = hosts.filter(({ can, draining }) => !draining && can.proofSystems.includes(proofSystem))
  const all = proving.map(({ can }) => can)
  return proving.flatMap(({ can, name, running }) => {
    const compared = can.sizes.flatMap((size) => {
      const jobClass = classOf({ kind: "block", size, requires: { proofSystem } })
      const pace = can.times?.[jobClass]
      return pace === undefined ? [] : [{ pace, fastest: fastestFor(jobClass, all) }]
    })
    if (compared[0] === undefined || !compared.every(({ fastest, pace }) => isMuchLonger(pace, fastest))) return []
    const { fastest, pace } = compared[0]
    return [{ name, workers: can.slots - (can.forUpdates ?? 0), busy: running.length, pace, slowness: pace / fastest }]
  })
}
