/**
 * Runs checks and tests, from cheap to expensive. The last line counts: `N passed, N failed`.
 * Without a flag it is `npm test`. `--quick` is `npm run check`, `--slow` and `--heavy PATH…` run the rest, and `--all` runs all of it.
 */
import { spawn } from "node:child_process"
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, relative } from "node:path"
import { fileURLToPath } from "node:url"
import type { JsonTestResults } from "vitest/node"
import { PostgresMissing, postgresPrograms } from "../src/devnet/PostgresServer.ts"
import { whyNoInternet } from "./internet/needs.ts"
import { chromiumMissing, chromiumProgram } from "./page/Chromium.ts"
import { pgbouncerProgram } from "./store/programs.ts"

interface Count {
  readonly passed: number
  readonly failed: number
}

const root = fileURLToPath(new URL("..", import.meta.url))
const scratch = mkdtempSync(join(tmpdir(), "lignum-test-"))
process.once("exit", () => rmSync(scratch, { recursive: true, force: true }))
const words = process.argv.slice(2)
const size = ["--quick", "--slow", "--heavy", "--all"].includes(words[0]) ? words.shift() : undefined
const binary = (name: string) => join(root, "node_modules", ".bin", name)

/** Runs a command to its end. Its output is in view at once, or all of it at the end, so that two commands at once stay apart. */
const run = (command: string, args: ReadonlyArray<string>, { atEnd = false, env = {} }: { readonly atEnd?: boolean; readonly env?: NodeJS.ProcessEnv } = {}) =>
  new Promise<{ readonly succeeded: boolean; readonly output: string }>((resolve) => {
    const child = spawn(command, args, { cwd: root, env: { ...process.env, ...env }, stdio: ["ignore", atEnd ? "pipe" : "inherit", "inherit"] })
    let output = ""
    child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()))
    child.once("error", (error) => resolve({ succeeded: false, output: String(error) }))
    child.once("close", (code) => {
      process.stdout.write(output)
      resolve({ succeeded: code === 0, output })
    })
  })

/** A check that passes or fails as one. */
const check = (command: string, ...args: ReadonlyArray<string>) => async (): Promise<Count> =>
  (await run(command, args, { atEnd: true })).succeeded ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 }

const hasFailed = ({ status }: { readonly status: string }) => status === "failed"

/** The tests that failed first and passed at their second try. */
const retried: Array<string> = []

/** The files with tests that this machine cannot run, and their number. */
const skipped: Array<string> = []

/** The files that `npm test` has run, although they took long enough for test/slow.txt. */
const overdue: Array<string> = []

/** The steps and tests that failed, with the beginning of each error. */
const failures: Array<string> = []

const beginningOf = (error: string) => error.split("\n").slice(0, 6).map((line) => `    ${line.slice(0, 300)}`).join("\n")

/** A test that failed, or a file that cannot be loaded or whose setup fails. */
interface Failure {
  readonly file: string
  readonly name: string
  readonly error: string
}

const failuresIn = ({ testResults }: JsonTestResults): ReadonlyArray<Failure> =>
  testResults.filter(hasFailed).flatMap(({ assertionResults, message, name: path }) => {
    const file = relative(root, path)
    const tests = assertionResults.filter(hasFailed)
    if (tests.length === 0) return [{ file, name: file, error: message }]
    return tests.map(({ failureMessages, fullName }) => ({ file, name: `${file}: ${fullName}`, error: failureMessages?.[0] ?? "" }))
  })

const skipsIn = ({ testResults }: JsonTestResults, isHeavy: boolean): ReadonlyArray<string> =>
  testResults.flatMap(({ assertionResults, name }) => {
    const isWanted = (tags: ReadonlyArray<string>) =>
      tags.includes("heavy") === isHeavy && !tags.includes("long") && !(size === "--quick" && tags.includes("postgres"))
    const { length } = assertionResults.filter(({ status, tags }) => status === "skipped" && isWanted(tags))
    return length === 0 ? [] : [`${relative(root, name)}: ${length}`]
  })

/** The limit is three times that of test/slow.txt, because machines differ. */
const overdueIn = ({ testResults }: JsonTestResults): ReadonlyArray<string> =>
  testResults.flatMap(({ endTime, name, startTime }) => {
    const seconds = Math.round((endTime - startTime) / 1_000)
    return seconds > 12 ? [`${relative(root, name)}: ${seconds} s`] : []
  })

const explain = ({ error, name }: Failure) => `${name}\n${beginningOf(error)}`

/** Runs vitest once. Errors outside any test count as one failure, which gets no second try. */
const tryOnce = async (name: string, args: ReadonlyArray<string>, atEnd: boolean) => {
  const path = join(scratch, `${name}.json`)
  const reporting = ["--reporter=default", "--reporter=json", "--reporter=./test/UnhandledErrors.ts", `--outputFile.json=${path}`]
  const env = { LIGNUM_TEST_UNHANDLED: join(scratch, `${name}.txt`) }
  const { succeeded } = await run(binary("vitest"), ["run", "--retry=0", ...reporting, ...args], { atEnd, env })
  const unhandled = existsSync(env.LIGNUM_TEST_UNHANDLED) ? readFileSync(env.LIGNUM_TEST_UNHANDLED, "utf8") : undefined
  const report = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) as JsonTestResults : undefined
  const failed = report === undefined ? [] : failuresIn(report)
  const brokeOff = !succeeded && (failed.length === 0 || unhandled !== undefined)
  if (name === "units" && report !== undefined) overdue.push(...overdueIn(report))
  if (brokeOff) failures.push(`${name}: vitest failed outside any test\n${beginningOf(unhandled ?? "see its output above")}`)
  return { passed: report?.numPassedTests ?? 0, failed, brokeOff, skips: report === undefined ? [] : skipsIn(report, name === "heavy") }
}

interface VitestOptions {
  readonly atEnd?: boolean
  readonly tags?: string
  readonly retries?: boolean
}

/** The second try is in a new process, because the files of the first one share theirs. */
const vitest = async (name: string, args: ReadonlyArray<string>, options: VitestOptions = {}): Promise<Count> => {
  const { atEnd = false, retries = true, tags = "!heavy" } = options
  const first = await tryOnce(name, [`--tagsFilter=${tags}`, ...args], atEnd)
  let { failed } = first
  skipped.push(...first.skips)
  if (retries && failed.length > 0) {
    const files = [...new Set(failed.map(({ file }) => file))]
    const second = await tryOnce(`${name}, second try`, [`--tagsFilter=${tags}`, "--maxWorkers=1", ...files], atEnd)
    // Where a whole file failed, none of its tests has passed.
    const failsAgain = (one: Failure) =>
      second.brokeOff || second.failed.some(({ file, name }) => name === one.name || (file === one.file && [name, one.name].includes(file)))
    retried.push(...failed.filter((one) => !failsAgain(one)).map(explain))
    failed = failed.filter(failsAgain)
  }
  failures.push(...failed.map(explain))
  return { passed: first.passed + first.failed.length - failed.length, failed: failed.length + Number(first.brokeOff) }
}

const forge = async (): Promise<Count> => {
  const env = {
    // A change of gas has to be meant: commit the new snapshots with it.
    FORGE_SNAPSHOT_CHECK: "true",
    // A quarter of the runs of `npm run contracts`.
    FOUNDRY_FUZZ_RUNS: "64",
    FOUNDRY_INVARIANT_RUNS: "16"
  }
  const { output, succeeded } = await run(binary("forge"), ["test"], { atEnd: true, env })
  const summary = /(\d+) tests passed, (\d+) failed/.exec(output)
  if (summary === null) return { passed: 0, failed: 1 }
  const failed = Number(summary[2])
  return { passed: Number(summary[1]), failed: succeeded ? failed : Math.max(failed, 1) }
}

/** They compile contracts and circuits, and all later tests find them on the disk. */
const [contractBuild, circuitBuild] = ["test/l1/ContractBuild.test.ts", "test/circuits/CircuitBuild.test.ts"]
const devnet = "test/e2e/devnet.test.ts"

const slowFiles = readFileSync(join(root, "test/slow.txt"), "utf8").split("\n").filter((line) => line.startsWith("test/"))

const without = (...files: ReadonlyArray<string>) => files.flatMap((file) => ["--exclude", file])

/** Steps that run at the same time. */
type Stage = Readonly<Record<string, () => Promise<Count>>>

const typeScriptChecks: Stage = {
  // Each checker looks at the same types of libraries again.
  types: check(binary("tsc"), "--noEmit", "--checkers", "1"),
  format: check(binary("dprint"), "check"),
  lint: check(binary("oxlint"), "--deny-warnings"),
  rules: check(process.execPath, "test/rules.ts")
}

/** Folders whose tests need no compiler and no real proof. */
const quickFolders = ["domain", "payments", "roles", "store", "ledger", "jobs", "rpc", "api", "process", "documents", "checks"]

const quickStages: ReadonlyArray<Stage> = [typeScriptChecks, {
  quick: () => {
    const limits = ["--testTimeout=60000", "--hookTimeout=60000", "--maxWorkers=2"]
    const folders = quickFolders.map((folder) => `test/${folder}/`)
    return vitest("quick", [...limits, ...without(...slowFiles), ...folders], { tags: "!heavy && !postgres", retries: false })
  }
}]

const heavyStages = (paths: ReadonlyArray<string>): ReadonlyArray<Stage> => [
  { heavy: () => vitest("heavy", ["--hideSkippedTests", ...paths], { tags: "heavy && !long" }) }
]

const usualStages: ReadonlyArray<Stage> = [
  {
    ...typeScriptChecks,
    "Solidity lint": check(binary("solhint"), "--max-warnings", "0", "contracts/src/**/*.sol"),
    "Solidity format": check(binary("forge"), "fmt", "--check"),
    flake: check(process.execPath, "test/flake/check.ts")
  },
  { contracts: forge, "contract build": () => vitest("contract build", [contractBuild], { atEnd: true }) },
  {
    units: () => vitest("units", ["--maxWorkers=2", ...without(contractBuild, circuitBuild, devnet, ...slowFiles)]),
    // A devnet waits for its blocks most of the time.
    "end to end": () => vitest("end to end", [devnet], { atEnd: true })
  }
]

const slowStages: ReadonlyArray<Stage> = [
  { "circuit build": () => vitest("circuit build", [circuitBuild]) },
  { slow: () => vitest("slow", slowFiles) }
]

const allStages = [...usualStages, ...slowStages, ...heavyStages([])]
const bySize = { "--quick": quickStages, "--slow": slowStages, "--heavy": heavyStages(words), "--all": allStages }
const wanted = size === "--heavy" ? [] : words
const stages: ReadonlyArray<Stage> = bySize[size] ?? (wanted.length > 0 ? allStages : usualStages)
const names = stages.flatMap((stage) => Object.keys(stage))
const unknown = wanted.filter((name) => !names.includes(name))
if (unknown.length > 0) {
  console.error(`unknown step ${unknown.join(", ")}; there are: ${names.join(", ")}`)
  process.exit(2)
}

let passed = 0
let failed = 0
for (const stage of stages) {
  const steps = Object.entries(stage).filter(([name]) => wanted.length === 0 || wanted.includes(name))
  if (steps.length === 0) continue
  console.log(`\n== ${steps.map(([name]) => name).join(", ")}`)
  await Promise.all(steps.map(async ([name, step]) => {
    const count = await step()
    passed += count.passed
    failed += count.failed
    if (count.failed > 0) failures.push(`== ${name}: ${count.failed} failed`)
  }))
}
if (passed + failed === 0) {
  console.error("\nNo test ran. `npm run units` runs the tests of a path that are not heavy, and `npm run heavy` or `npm run long` the others.")
  failed = 1
}
if (size === "--quick") console.log("\nOnly the quick tests ran, without those on Postgres. `npm test` runs more.")
if (overdue.length > 0) console.log(`\nAdd these files to test/slow.txt, unless the machine was busy:\n${overdue.join("\n")}`)
if (size === "--heavy" || size === "--all") console.log("\nThe long tests were skipped. `npm run long` runs them.")
if (size !== "--quick" && postgresPrograms() === undefined) console.log(`\nThe tests on Postgres were skipped. ${new PostgresMissing().message}`)
if (size !== "--quick" && pgbouncerProgram() === undefined) console.log("\nThe tests of a pooler were skipped. They need PgBouncer.")
if (size !== "--quick" && chromiumProgram() === undefined) console.log(`\nThe tests of the node's page were skipped. ${chromiumMissing}`)
const noInternet = size === "--quick" ? undefined : whyNoInternet()
if (noInternet !== undefined) console.log(`\nThe tests behind NAT and on slow lines were skipped. ${noInternet}`)
if (skipped.length > 0) console.log(`\nThese tests were skipped. docs/contributor/testing.md says what they need:\n${skipped.join("\n")}`)
if (retried.length > 0) console.log(`\nThese tests passed only at their second try:\n${retried.join("\n")}`)
if (failures.length > 0) console.log(`\nThese tests failed:\n${failures.join("\n")}`)
if (stages === usualStages) {
  console.log(`\nLeft to \`npm run test:all\`: the circuits' build, the ${slowFiles.length} files of test/slow.txt, and the heavy tests.`)
}
console.log(`\n${passed} passed, ${failed} failed`)
process.exitCode = failed > 0 ? 1 : 0
