/**
 * A chain as busy as Base, from its node to L1. The chain is a mock, and proofs are stand-ins.
 */
import type { Act } from "./busy/Act.ts"
import { costlyWork } from "./busy/costlyWork.ts"
import { costShock } from "./busy/costShock.ts"
import { days, nodes, overload } from "./busy/keepUp.ts"
import { absent, spike } from "./busy/races.ts"
import { distantNode, downloads, largeWitnesses } from "./busy/validators.ts"
import { year } from "./busy/year.ts"
import { BadInput, type Bar, type Bench, type BenchOptions, type Measurements } from "./Report.ts"

const acts: Readonly<Record<string, Act>> = {
  // Settlement, in virtual time.
  days,
  costlyWork,
  overload,
  nodes,
  spike,
  absent,

  // Validators and their terms.
  distantNode,
  largeWitnesses,
  downloads,
  costShock,
  year
}

const names = Object.keys(acts)

const measure = async (options: BenchOptions): Promise<Measurements> => {
  const chosen = options.flags["only"]?.split(",") ?? names
  if (options.runs !== 1) throw new BadInput("this bench has one run. Vary --seed instead")
  if (!chosen.every((name) => names.includes(name))) throw new BadInput(`--only takes some of ${names.join()}`)
  const bars: Array<Bar> = []
  for (const name of chosen) {
    options.progress(`${Math.round(process.uptime())} s: ${name}`)
    bars.push(...await acts[name]!(options))
  }
  return { bars, details: { source: "a mock", proofs: "stand-ins" } }
}

export const bench: Bench = {
  runs: 1,
  flags: { only: `play only these, with commas between them: ${names.join(", ")}` },
  measure
}
