/** The part of `.ci/run` after `npm test`. Its argument is the number of seconds that are left. */
import { execFileSync } from "node:child_process"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { binary, broken, list, sumUp, withTime } from "../outcomes.ts"
import { namesFile, rerunPaths, runStage, shardOf, shards, stagesOf } from "./stages.ts"

const seconds = Number(process.argv[2])
if (!Number.isFinite(seconds)) throw new Error("usage: main.ts SECONDS")
const endsAt = Date.now() + 1_000 * seconds

const outputOf = (program: string, ...args: ReadonlyArray<string>): string =>
  execFileSync(program, args, { cwd: packageRoot, encoding: "utf8", env: { ...process.env, NO_COLOR: "1" } })

const filesOf = (projects: ReadonlyArray<string>, ...flags: ReadonlyArray<string>): ReadonlyArray<string> =>
  outputOf(binary("vitest"), "list", "--filesOnly", ...projects.map((name) => `--project=${name}`), ...flags)
    .match(/\S+\.test\.ts$/gm) ?? []

const rerunIn = (commits: number): ReadonlyArray<string> =>
  rerunPaths(outputOf("git", "log", `--max-count=${commits}`, "--format=%(trailers:key=Rerun,valueonly)"))

const shard = `--shard=${shardOf(outputOf("git", "rev-parse", "HEAD"))}/${shards}`
const stages = stagesOf({
  larger: filesOf(["slow", "heavy", "long", "manual"]),
  slow: filesOf(["slow"]),
  shard: filesOf(["heavy", "long"], shard),
  // A fix is often not the last commit of its push.
  rerun: rerunIn(20)
})

// An older trailer may name a file that has moved since.
const all = filesOf([])
const mistyped = rerunIn(1).filter((path) => !all.some((file) => namesFile(path, file)))
  .map((path) => broken(`Rerun: ${path}`, "this trailer of the last commit names no test file. Write the file's path"))

const results = []
for (const stage of stages) {
  console.log(`\n== ${stage.name}: ${stage.files.length} files`)
  const start = performance.now()
  results.push({ ...await runStage(stage, endsAt), name: stage.name, seconds: (performance.now() - start) / 1_000 })
}

console.log("\n== Summary")
list(`The stages, with vitest's ${shard}`, results.map(withTime))
sumUp(
  [...mistyped, ...results.flatMap(({ first }) => first)],
  results.flatMap(({ second }) => second),
  results.flatMap(({ unfinished }) => unfinished)
)
