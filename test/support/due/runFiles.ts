/** Runs a plan's files within its time. */
import { join } from "node:path"
import { broken, vitest } from "../outcomes.ts"
import { type Plan, variablesOf } from "./plan.ts"
import { runsAlone } from "./testFiles.ts"

const config = `--config=${join(import.meta.dirname, "vitest.config.ts")}`

/** Returns the outcomes of first and second tries. A required file fails if it has not finished at `endsAt`. */
export const runFiles = async (plan: Plan, endsAt = Infinity) => {
  const run = async (part: Plan, ...flags: Array<string>) => part.files.length === 0 ? [] : vitest([config, ...flags], variablesOf(part), endsAt)
  // Files that run alone come first. Otherwise, changed files could use up the time of a shard's.
  const finished = [
    ...await run({ ...plan, files: plan.files.filter(runsAlone) }, "--maxWorkers=1"),
    ...await run({ ...plan, files: plan.files.filter((name) => !runsAlone(name)) })
  ]
  const retried = finished.filter(({ earnsSecondTry }) => earnsSecondTry).map(({ name }) => name)
  const missing = plan.required.filter((name) => !finished.some((file) => file.name === name))
  return {
    first: [...finished, ...missing.map((name) => broken(name, "it is required, and did not finish in time"))],
    second: await run({ files: retried, required: [] }, "--maxWorkers=1")
  }
}
