/**
 * How a validator stores witnesses, ordinary ones and one of gigabytes. The L2 node is a mock.
 */
import type { Act } from "./busy/Act.ts"
import { BadInput, type Bar, type Bench } from "./Report.ts"
import { large } from "./witnesses/large.ts"
import { ordinary } from "./witnesses/ordinary.ts"

const acts: Readonly<Record<string, Act>> = { ordinary, large }

export const bench: Bench = {
  runs: 3,
  flags: {
    only: "play only `ordinary`, or `large`, which has a single run",
    megabytes: "the size of the large witness, which needs twice as much disk (default 4000)"
  },
  measure: async (options) => {
    const { only } = options.flags
    if (only !== undefined && !Object.hasOwn(acts, only)) throw new BadInput("--only takes ordinary or large")
    const bars: Array<Bar> = []
    for (const name of only === undefined ? Object.keys(acts) : [only]) {
      options.progress(`${Math.round(process.uptime())} s: ${name}`)
      bars.push(...await acts[name]!(options))
    }
    return { bars, details: { source: "a mock" } }
  }
}
