/**
 * Finds the hosts that need much longer for blocks than the operator's fastest (ND-4).
 */
import type { SlowHost } from "../../../domain/planning/OwnWorkers.ts"
import type { HostView } from "../../jobs/Jobs.ts"
import { classOf, fastestFor, isMuchLonger } from "../../jobs/JobTimes.ts"

/**
 * Returns the slow hosts. A host is not slow if it is among the fastest for one size of blocks, or the only one that
 * takes that size.
 */
export const slowHosts = (
  hosts: ReadonlyArray<HostView>,
  proofSystem: string
): ReadonlyArray<SlowHost & { readonly name: string }> => {
  const proving = hosts.filter(({ can, draining }) => !draining && can.proofSystems.includes(proofSystem))
  return proving.flatMap(({ can, name, running }) => {
    const others = proving.flatMap((other) => other.name === name ? [] : [other.can])
    if (can.sizes.some((size) => !others.some(({ sizes }) => sizes.includes(size)))) return []
    const compared = can.sizes.flatMap((size) => {
      const jobClass = classOf({ kind: "block", size, requires: { proofSystem } })
      const pace = can.times?.[jobClass]
      const fastest = fastestFor(jobClass, others)
      return pace === undefined || fastest === Infinity ? [] : [{ pace, fastest }]
    })
    if (compared[0] === undefined || !compared.every(({ fastest, pace }) => isMuchLonger(pace, fastest))) return []
    const { fastest, pace } = compared[0]
    return [{ name, workers: can.slots - (can.forUpdates ?? 0), busy: running.length, pace, slowness: pace / fastest }]
  })
}
