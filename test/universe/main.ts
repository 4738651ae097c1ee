/**
 * `npm run -s universe`: whole nodes meet random faults in virtual time. See `docs/universe.md`.
 *
 * Progress goes to stderr. With --json, the last line of stdout is one JSON object. Ends with 0 if
 * every bar holds, with 1 if one does not, and with 2 if it was called wrongly.
 */
import { Schema } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { join, relative } from "node:path"
import { parseArgs } from "node:util"
import type { Violation } from "./Journal.ts"
import { Plan } from "./Plan.ts"
import { plansOf } from "./scenarios/ScenarioPlans.ts"
import { shrink } from "./Shrink.ts"
import { inLanes, Runner } from "./Runner.ts"
import { root } from "./Site.ts"

const help = `npm run -s universe -- [OPTIONS]

  --seeds N     Run so many seeds (default: 10; with --planted: 30 each)
  --from N      Start at this seed (default: 1)
  --seed N      Run one seed, and print its two logs and their hashes.
                With --planted: choose the mutants by this seed (default: 1)
  --plan FILE   Run the plan in a file, as --seed does
  --planted     Plant mutants, and count those that the seeds find
  --mutants N   Plant so many (default: 40)
  --tries N     Give a mutant only its N likeliest runs, for a lower bound
  --no-shrink   Do not reduce a failure to its fewest faults
  --workers N   Use so many processes (default: one for each core)
  --json        End with one line of JSON
`

const say = (line: string) => process.stderr.write(`${line}\n`)

const refuse = (complaint: string): never => {
  say(`${complaint}\n\n${help}`)
  process.exit(2)
}

const readOptions = () => {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const
  const numbers = { seeds: text, from: text, seed: text, mutants: text, tries: text, workers: text }
  try {
    return parseArgs({
      options: { ...numbers, plan: text, planted: flag, "no-shrink": flag, json: flag, help: flag }
    }).values
  } catch (error) {
    return refuse((error as Error).message)
  }
}
const options = readOptions()

const numberOf = (name: "seeds" | "from" | "seed" | "mutants" | "tries" | "workers", fallback: number, least = 1): number => {
  const given = options[name] ?? String(fallback)
  return /^\d{1,9}$/.test(given) && Number(given) >= least
    ? Number(given)
    : refuse(`--${name} takes a whole number from ${least} on, not "${given}"`)
}

const readPlan = (path: string): Plan => {
  try {
    return Schema.decodeUnknownSync(Schema.fromJsonString(Plan))(readFileSync(path, "utf8"), {
      onExcessProperty: "error"
    })
  } catch (error) {
    return refuse(`cannot use the plan ${path}: ${(error as Error).message}`)
  }
}

const lanes = numberOf("workers", availableParallelism())
const seedsOf = (count: number) => Array.from({ length: numberOf("seeds", count) }, (_, i) => numberOf("from", 1, 0) + i)

/** Shrinks a failure, and writes its plan to a file. */
const explain = async (plan: Plan, violation: Violation, runner: Runner) => {
  say(`seed ${plan.seed} violates "${violation.invariant}" at second ${violation.second}: ${violation.detail}`)
  if (options["no-shrink"]) return { ...violation, plan }
  const shrunk = await shrink(
    plan,
    async (each) => (await runner.run(each)).violation?.invariant === violation.invariant
  )
  const folder = join(root, "build", "universe")
  const file = join(folder, `${encodeURIComponent(plan.seed)}${plan.scenario === undefined ? "" : "-scenario"}.json`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(file, `${JSON.stringify(shrunk, undefined, 2)}\n`)
  const faults = shrunk.faults.map((fault) => `\n    ${JSON.stringify(fault)}`).join("")
  say(
    `seed ${plan.seed} needs ${shrunk.faults.length} of its ${plan.faults.length} faults: --plan ${relative(root, file)}${faults}`
  )
  return { ...violation, plan: shrunk }
}

const runPlans = async (plans: ReadonlyArray<Plan>, printsLog: boolean) => {
  const runs = await inLanes(plans, lanes, async (plan, runner) => {
    const { cpu, hash, log, seconds, violation } = await runner.run(plan)
    if (printsLog) console.log(`${log.join("\n")}\nsha256 ${hash}`)
    const what = plan.scenario ?? `${plan.provers.length} provers, ${plan.faults.length} faults`
    say(
      `seed ${plan.seed}: ${what}, ${Math.round(seconds / 60)} min, ${cpu.toFixed(1)} s of CPU`
    )
    return { cpu, seconds, faults: plan.faults.length, failure: violation && await explain(plan, violation, runner) }
  })
  const sum = (name: "cpu" | "seconds" | "faults") => Math.round(runs.reduce((all, run) => all + run[name], 0))
  const failures = runs.flatMap(({ failure }) => failure ?? [])
  const [seeds, failed] = [plans, failures.map(({ plan }) => plan)].map((all) => new Set(all.map(({ seed }) => seed)).size)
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

const runPlanted = async () => {
  const seed = numberOf("seed", 1, 0)
  const seeds = seedsOf(30)
  const settings = { seed, mutants: numberOf("mutants", 40), seeds, tries: numberOf("tries", 2 * seeds.length), lanes, say }
  const { verdicts, ...rest } = await (await import("./Planted.ts")).plant(settings)
  const found = verdicts.filter(({ found }) => found !== null).length
  const atLeast = Math.ceil(verdicts.length * 4 / 5)
  console.log(`${verdicts.length} mutants, ${found} found`)
  const bars = [{ id: "found", value: found, unit: "mutants", atLeast, holds: found >= atLeast }]
  return { seed: String(seed), runs: verdicts.length, tries: settings.tries, ...rest, verdicts, bars }
}

const run = () => {
  const given = ["plan", "seed", "seeds", "from"].filter((name) => name in options)
  if (options.planted) return options.plan === undefined ? runPlanted() : refuse("--planted takes no --plan")
  for (const name of ["mutants", "tries"]) if (name in options) refuse(`--${name} needs --planted`)
  if (given.length > 1 && given[0] !== "seeds") refuse(`--${given[0]} runs one seed or plan, so it takes no --${given[1]}`)
  if (options.plan !== undefined) return runPlans([readPlan(options.plan)], true)
  return options.seed === undefined
    ? runPlans(seedsOf(10).flatMap(plansOf), false)
    : runPlans(plansOf(numberOf("seed", 1, 0)), true)
}

if (options.help) console.log(help)
else {
  const report = await run()
  if (options.json) console.log(JSON.stringify({ bench: "universe", ...report }))
  process.exitCode = report.bars.every(({ holds }) => holds) ? 0 : 1
}
