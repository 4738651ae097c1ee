/**
 * Measures whether the universe finds bugs: plants mutants, and counts those that make a seed violate
 * an invariant.
 */
import { planOf } from "../../src/laboratory/universe/RandomPlan.ts"
import { shareOf } from "../mutants/Run.ts"
import { allSites } from "./Mutation.ts"
import { inLanes, type Result, Runner } from "./Runner.ts"
import type { Site } from "./Site.ts"

export interface PlantedOptions {
  /** Decides which mutants are planted. */
  readonly seed: number
  readonly mutants: number
  /** The seeds that each mutant meets. */
  readonly seeds: ReadonlyArray<number>
  readonly lanes: number
  readonly say: (line: string) => void
}

interface Baseline extends Result {
  readonly seed: number
}

const costOf = ({ seconds, seed }: Baseline): number => seconds * planOf(seed).provers.length

/**
 * Runs a mutant until a seed finds it, short runs first. A seed that never executes its site would
 * repeat the baseline byte for byte, and is skipped. One that fails without the mutant shows nothing.
 */
const judge = async (mutant: Site, baselines: ReadonlyArray<Baseline>) => {
  const executions = ({ reached }: Baseline) => reached[mutant.name] ?? 0
  const useful = baselines.filter((each) => each.violation === undefined && executions(each) > 0)
    .sort((a, b) => costOf(a) - costOf(b))
  const verdict = { mutant: mutant.name, reachedBy: useful.length }
  const runner = new Runner({ mutant })
  try {
    for (const { seed } of useful) {
      const { violation } = await runner.run(planOf(seed))
      if (violation !== undefined) return { ...verdict, found: { seed, ...violation } }
    }
    return { ...verdict, found: null }
  } finally {
    runner.stop()
  }
}

export const plant = async ({ lanes, mutants, say, seed, seeds }: PlantedOptions) => {
  const scout = new Runner()
  const population = allSites(await scout.start())
  scout.stop()
  const planted = shareOf(population, mutants, String(seed))
  say(`${planted.length} of ${population.length} mutants. First the ${seeds.length} seeds run without one.`)

  const run = async (seed: number, runner: Runner) => ({ seed, ...await runner.run(planOf(seed)) })
  const baselines = await inLanes(seeds, lanes, run, { probes: planted })
  const unclean = baselines.filter(({ violation }) => violation !== undefined).map(({ seed }) => seed)
  if (unclean.length > 0) say(`These seeds fail without a mutant, and do not count: ${unclean.join(", ")}`)

  const verdicts = await inLanes(planted, lanes, async (mutant) => {
    const verdict = await judge(mutant, baselines)
    const { found, reachedBy } = verdict
    const outcome = found
      ? `seed ${found.seed}, ${found.invariant}: ${found.detail}`
      : `SURVIVED; ${reachedBy} seeds execute it`
    say(`${mutant.name}\n    ${outcome}`)
    return verdict
  })
  return { population: population.length, unclean, verdicts }
}
