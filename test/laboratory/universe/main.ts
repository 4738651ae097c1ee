/**
 * `npm run -s universe`: whole nodes meet random faults in virtual time. See `README.md` beside this file.
 *
 * Progress goes to stderr. With --json, the last line of stdout is one JSON object. Ends with 0 if
 * every bar holds, with 1 if one does not, and with 2 if it was called wrongly.
 */
import { mkdirSync, writeFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { join, relative } from "node:path"
import { fileURLToPath } from "node:url"
import { parseArgs } from "node:util"
import { clusterPlanOf } from "./cluster/Plan.ts"
import type { Violation } from "./Journal.ts"
import type { Plan } from "./Plan.ts"
import { readPlan } from "./PlanFile.ts"
import { rollupPlanOf } from "./rollup/RandomPlan.ts"
import { plansOf, scenarioPlanOf } from "./scenarios/ScenarioPlans.ts"
import { scenarioNames } from "./scenarios/Scenarios.ts"
import { shrink } from "./Shrink.ts"
import { inLanes, Runner } from "./Runner.ts"

const root = fileURLToPath(new URL("../../..", import.meta.url))

const help = `npm run -s universe -- [OPTIONS]

  --seeds N        Run so many seeds (default: 10)
  --from N         Start at this seed (default: 1)
  --seed N         Run one seed, and print its two logs and their hashes
  --scenario NAME  Run only this scenario with each seed; "all" runs every scenario
  --rollup         Play the rollup's side: validators, posters and provers
  --cluster        Play one operator's hosts, whose dependencies fail
  --plan FILE      Run the plan in a file, and print its log
  --no-shrink      Do not reduce a failure to its fewest faults
  --workers N      Use so many processes (default: one for each core)
  --json           End with one line of JSON
`

const say = (line: string) => process.stderr.write(`${line}\n`)

const refuse = (complaint: string): never => {
  say(`${complaint}\n\n${help}`)
  process.exit(2)
}

const readOptions = () => {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const
  const numbers = { seeds: text, from: text, seed: text, workers: text }
  try {
    return parseArgs({
      options: {
        ...numbers,
        plan: text,
        scenario: text,
        rollup: flag,
        cluster: flag,
        "no-shrink": flag,
        json: flag,
        help: flag
      }
    }).values
  } catch (error) {
    return refuse((error as Error).message)
  }
}
const options = readOptions()

const numberOf = (name: "seeds" | "from" | "seed" | "workers", fallback: number, least = 1): number => {
  const given = options[name] ?? String(fallback)
  return /^\d{1,9}$/.test(given) && Number(given) >= least
    ? Number(given)
    : refuse(`--${name} takes a whole number from ${least} on, not "${given}"`)
}

const planIn = (path: string): Plan => {
  try {
    return readPlan(path)
  } catch (error) {
    return refuse(`cannot use the plan ${path}: ${(error as Error).message}`)
  }
}

const lanes = numberOf("workers", availableParallelism())

const plansOfSeed = (seed: number): ReadonlyArray<Plan> => {
  const [one, other] = ["rollup", "cluster", "scenario"].filter((name) => name in options)
  if (other !== undefined) refuse(`--${one} takes no --${other}`)
  if (options.rollup) return [rollupPlanOf(seed)]
  if (options.cluster) return [clusterPlanOf(seed)]
  if (options.scenario === undefined) return plansOf(seed)
  const names = scenarioNames.filter((name) => options.scenario === "all" || options.scenario === name)
  if (names.length === 0) refuse(`there is no scenario "${options.scenario}", only ${scenarioNames.join(", ")}`)
  return names.map((name) => scenarioPlanOf(name, seed))
}

/** Writes a failure's log to a file, shrinks the failure, and writes that plan beside the log. */
const explain = async (plan: Plan, violation: Violation, log: ReadonlyArray<string>, runner: Runner) => {
  say(`seed ${plan.seed} violates "${violation.invariant}" at second ${violation.second}: ${violation.detail}`)
  const folder = join(root, "build", "universe")
  const file = join(
    folder,
    `${[encodeURIComponent(plan.seed), plan.side ?? plan.scenario].filter(Boolean).join("-")}.json`
  )
  mkdirSync(folder, { recursive: true })
  writeFileSync(file.replace(/json$/, "log"), `${log.join("\n")}\n`)
  if (options["no-shrink"]) return { ...violation, plan }
  const shrunk = await shrink(
    plan,
    async (each) => (await runner.run(each)).violation?.invariant === violation.invariant
  )
  writeFileSync(file, `${JSON.stringify(shrunk, undefined, 2)}\n`)
  const faults = shrunk.faults.map((fault) => `\n    ${JSON.stringify(fault)}`).join("")
  say(
    `seed ${plan.seed} needs ${shrunk.faults.length} of its ${plan.faults.length} faults: --plan ${
      relative(root, file)
    }${faults}`
  )
  return { ...violation, plan: shrunk }
}

const runPlans = async (plans: ReadonlyArray<Plan>, printsLog: boolean) => {
  const runs = await inLanes(plans, lanes, async (plan, runner) => {
    const { cpu, hash, log, seconds, violation } = await runner.run(plan)
    if (printsLog) console.log(`${log.join("\n")}\nsha256 ${hash}`)
    const what = plan.scenario ?? `${plan.side ?? `${plan.provers.length} provers`}, ${plan.faults.length} faults`
    say(
      `seed ${plan.seed}: ${what}, ${Math.round(seconds / 60)} min, ${cpu.toFixed(1)} s of CPU`
    )
    return {
      cpu,
      seconds,
      faults: plan.faults.length,
      failure: violation && await explain(plan, violation, log, runner)
    }
  })
  const sum = (name: "cpu" | "seconds" | "faults") => Math.round(runs.reduce((all, run) => all + run[name], 0))
  const failures = runs.flatMap(({ failure }) => failure ?? [])
  const [seeds, failed] = [plans, failures.map(({ plan }) => plan)].map((all) =>
    new Set(all.map(({ seed }) => seed)).size
  )
  if (!printsLog) console.log(`${seeds} seeds, ${sum("faults")} faults, ${failed} failed`)
  return {
    seed: plans[0]!.seed,
    runs: seeds,
    faults: sum("faults"),
    virtualSeconds: sum("seconds"),
    cpuSeconds: sum("cpu"),
    failures,
    bars: [{ id: "failed", value: failed, unit: "seeds", atMost: 0, holds: failed === 0 }]
  }
}

const run = () => {
  const given = ["plan", "seed", "seeds", "from"].filter((name) => name in options)
  if (given.length > 1 && given[0] !== "seeds")
    refuse(`--${given[0]} runs one seed or plan, so it takes no --${given[1]}`)
  if (options.plan !== undefined) {
    return options.scenario === undefined
      ? runPlans([planIn(options.plan)], true)
      : refuse("--plan takes no --scenario")
  }
  if (options.seed !== undefined) return runPlans(plansOfSeed(numberOf("seed", 1, 0)), true)
  const seeds = Array.from({ length: numberOf("seeds", 10) }, (_, at) => numberOf("from", 1, 0) + at)
  return runPlans(seeds.flatMap(plansOfSeed), false)
}

if (options.help) console.log(help)
else {
  const report = await run()
  if (options.json) console.log(JSON.stringify({ bench: "universe", ...report }))
  process.exitCode = report.bars.every(({ holds }) => holds) ? 0 : 1
}
