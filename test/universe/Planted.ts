/**
 * Measures whether the universe finds bugs: plants mutants, and counts those that make a seed violate
 * an invariant.
 */
import type { Violation } from "./Journal.ts"
import type { Plan } from "./Plan.ts"
import { plansOf } from "./scenarios/ScenarioPlans.ts"
import { isCalm } from "./Truth.ts"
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
  /** The most runs that one mutant meets. A seed has two. With fewer than all, the result is a lower bound. */
  readonly tries: number
  readonly lanes: number
  readonly say: (line: string) => void
}

interface Baseline extends Result {
  readonly plan: Plan
}

interface Verdict {
  readonly mutant: string
  /** The number of runs that execute its site. */
  readonly reachedBy: number
  readonly found: Violation & { readonly seed: number; readonly scenario: string | null } | null
}

const costOf = ({ plan, seconds }: Baseline): number => (60 + seconds) * plan.provers.length

/**
 * The runs that can find a mutant, in three rounds. The order only saves time: scenarios are short, calm
 * runs have the most checks, and a run is likelier if it executes the site more often for its length.
 *
 * A run that never executes the site would repeat the baseline byte for byte, and is left out. One that
 * fails without the mutant shows nothing.
 */
const roundsOf = (mutant: Site, baselines: ReadonlyArray<Baseline>, tries: number): Array<Array<Plan>> => {
  const executions = ({ reached }: Baseline) => reached[mutant.name] ?? 0
  const useful = baselines.filter((each) => each.violation === undefined && executions(each) > 0)
    .sort((a, b) => executions(b) / costOf(b) - executions(a) / costOf(a))
    .map(({ plan }) => plan)
  const scenarios = useful.filter(({ scenario }) => scenario !== undefined)
  const random = useful.filter(({ scenario }) => scenario === undefined)
  const first = [...scenarios.slice(0, 3), ...random.filter(isCalm).slice(0, 2), ...scenarios]
  const all = [...new Set([...first, ...random])].slice(0, tries)
  const { size } = new Set(first)
  return [all.slice(0, size), all.slice(size, size + 5), all.slice(size + 5)]
}

/** Runs a mutant until a plan finds it. */
const find = async (mutant: Site, plans: ReadonlyArray<Plan>): Promise<Verdict["found"]> => {
  const runner = new Runner({ mutant })
  try {
    for (const plan of plans) {
      const { violation } = await runner.run(plan)
      if (violation !== undefined) return { seed: Number(plan.seed), scenario: plan.scenario ?? null, ...violation }
    }
    return null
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

  const run = async (plan: Plan, runner: Runner) => ({ plan, ...await runner.run(plan) })
  const baselines = await inLanes(seeds.flatMap(plansOf), lanes, run, { probes: planted })
  const unclean = baselines.filter(({ violation }) => violation !== undefined).map(({ plan }) => Number(plan.seed))
  if (unclean.length > 0) say(`Runs of these seeds fail without a mutant, and do not count: ${unclean.join(", ")}`)

  const found = new Map<Site, Verdict["found"]>()
  for (const round of [0, 1, 2]) {
    await inLanes(planted.filter((mutant) => !found.has(mutant)), lanes, async (mutant) => {
      const finding = await find(mutant, roundsOf(mutant, baselines, tries)[round]!)
      if (finding === null) return say(`${mutant.name}\n    ${round === 2 ? "SURVIVED" : "not found yet"}`)
      found.set(mutant, finding)
      say(`${mutant.name}\n    seed ${finding.seed}, ${finding.invariant}: ${finding.detail}`)
    })
    say(`After round ${round + 1} of 3, ${found.size} are found.`)
  }
  const verdicts = planted.map((mutant): Verdict => ({
    mutant: mutant.name,
    reachedBy: roundsOf(mutant, baselines, Infinity).flat().length,
    found: found.get(mutant) ?? null
  }))
  return { population: population.length, unclean, verdicts }
}
