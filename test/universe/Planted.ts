/**
 * Measures whether the universe finds bugs: plants mutants, and counts those that make a seed violate
 * an invariant.
 */
import { planOf } from "../../src/laboratory/universe/RandomPlan.ts"
import { isCalm } from "../../src/laboratory/universe/Truth.ts"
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
  /** The most seeds that one mutant meets. With fewer than all, the result is a lower bound. */
  readonly tries: number
  readonly lanes: number
  readonly say: (line: string) => void
}

interface Baseline extends Result {
  readonly seed: number
}

const costOf = ({ seconds, seed }: Baseline): number => seconds * planOf(seed).provers.length

/**
 * Runs a mutant until a seed finds it. The order only saves time: two calm seeds, which have the most
 * checks, and then those that execute its site most often for their length.
 *
 * A seed that never executes the site would repeat the baseline byte for byte, and is skipped. One
 * that fails without the mutant shows nothing.
 */
const judge = async (mutant: Site, baselines: ReadonlyArray<Baseline>, tries: number) => {
  const executions = ({ reached }: Baseline) => reached[mutant.name] ?? 0
  const useful = baselines.filter((each) => each.violation === undefined && executions(each) > 0)
    .sort((a, b) => executions(b) / costOf(b) - executions(a) / costOf(a))
  const calm = useful.filter(({ seed }) => isCalm(planOf(seed))).slice(0, 2)
  const verdict = { mutant: mutant.name, reachedBy: useful.length }
  const runner = new Runner({ mutant })
  try {
    for (const { seed } of [...new Set([...calm, ...useful])].slice(0, tries)) {
      const { violation } = await runner.run(planOf(seed))
      if (violation !== undefined) return { ...verdict, found: { seed, ...violation } }
    }
    return { ...verdict, found: null }
  } finally {
    runner.stop()
  }
}

export const plant = async ({ lanes, mutants, say, seed, seeds, tries }: PlantedOptions) => {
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
    const verdict = await judge(mutant, baselines, tries)
    const { found, reachedBy } = verdict
    const outcome = found
      ? `seed ${found.seed}, ${found.invariant}: ${found.detail}`
      : `SURVIVED; ${reachedBy} seeds execute it`
    say(`${mutant.name}\n    ${outcome}`)
    return verdict
  })
  return { population: population.length, unclean, verdicts }
}
