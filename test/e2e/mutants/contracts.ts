/**
 * Judges the mutants of the contracts. A mutant dies by a Solidity test that passes without it.
 * The tests of gas do not count, because every edit changes it.
 */
import { spawn } from "node:child_process"
import fs from "node:fs"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { assemblyTests, expressionTests } from "./edits.ts"
import type { Kind } from "./Kind.ts"
import { type ContractMutant, mutantsOf, switchSource, weave } from "./weaving.ts"

/** Why no test can tell some mutants from the contracts, by file, function and change. */
const equivalent: Readonly<Record<string, string>> = {
  "Groth16BatchVerifier.sol, _multiplyA: ST3_PointInvalid() left out":
    "a point that cannot be multiplied stays as it is, and the pairing refuses it with the same error",
  "Bookings.sol, _entry: \"entry.run != run || run == 0\" as \"entry.run != run\"":
    "the entries with which the constructor fills the ring have no leader, like the empty one"
}

const root = fileURLToPath(new URL("../../..", import.meta.url))
/** A copy of the project with the mutants. */
const workshop = path.join(root, "build", "mutants", "contracts")

/** The Solidity files of a folder, by name. */
const read = (folder: string): ReadonlyMap<string, string> => {
  const names = fs.readdirSync(path.join(root, folder)).filter((name) => name.endsWith(".sol"))
  return new Map(names.map((name) => [name, fs.readFileSync(path.join(root, folder, name), "utf8")]))
}
const sources = read("contracts/src")
const tests = read("contracts/test")

const withReason = (mutant: ContractMutant): ContractMutant => {
  const reason = equivalent[`${mutant.file}, ${mutant.inside}: ${mutant.what}`]
  return reason === undefined ? mutant : { ...mutant, equivalent: reason }
}

/** With a filter on tests, forge does not compile the example that these deploy. */
const exampleTests = "contracts/test/CounterVerifier.t.sol"

const fewRuns = { FOUNDRY_FUZZ_RUNS: "8", FOUNDRY_INVARIANT_RUNS: "2" }

/** Runs Solidity tests with one mutant on, up to the first that fails. The number 0 is no mutant. */
const runTests = (number: number, args: ReadonlyArray<string>, env: NodeJS.ProcessEnv) =>
  new Promise<{ readonly passed: boolean; readonly output: string }>((resolve, reject) => {
    const coinbase = `0x${number.toString(16).padStart(40, "0")}`
    const testing = ["test", "--fail-fast", "--no-match-test", "_gas_", "--no-match-path", exampleTests, ...args]
    const child = spawn(path.join(root, "node_modules", ".bin", "forge"), testing, {
      cwd: workshop,
      env: { ...process.env, FORGE_SNAPSHOT_CHECK: "false", FOUNDRY_BLOCK_COINBASE: coinbase, NO_COLOR: "1", ...env }
    })
    let output = ""
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => (output += chunk.toString()))
    child.once("error", reject)
    child.once("close", (code) => resolve({ passed: code === 0, output }))
  })

/** With the cache, forge compiles only what the mutants touch. It needs the libraries inside the project for that. */
const copied = [
  "contracts",
  "examples/python/keys/CounterVerifier.sol",
  "foundry.toml",
  "package.json",
  "src/chains/l1/contracts/Solc.ts",
  "build/forge",
  "build/forge-cache",
  "node_modules/solady"
]

/** The numbers of the mutants that the workshop has. */
const numbers = new Map<ContractMutant, number>()

const write = (file: string, text: string) => fs.writeFileSync(path.join(workshop, "contracts", "src", file), text)

const isWoven = ({ change }: ContractMutant): boolean => change.kind !== "assembly"

const prepare = async (mutants: ReadonlyArray<ContractMutant>): Promise<void> => {
  fs.rmSync(workshop, { recursive: true, force: true })
  for (const each of copied.filter((name) => fs.existsSync(path.join(root, name)))) {
    fs.cpSync(path.join(root, each), path.join(workshop, each), { recursive: true })
  }
  fs.symlinkSync(path.join(root, "node_modules", "solc"), path.join(workshop, "node_modules", "solc"))
  numbers.clear()
  mutants.forEach((mutant, at) => numbers.set(mutant, at + 1))
  write("Mutant.sol", switchSource)
  for (const [file, source] of sources) {
    const here = new Map([...numbers].filter(([mutant]) => mutant.file === file && isWoven(mutant)))
    // A function's modifier may be in another file, which then needs the modifier's twin.
    const hasTwin = mutants.some(({ what }) => source.includes(`modifier ${what.split(" without ")[1]}(`))
    if (here.size > 0 || hasTwin) write(file, weave(source, here))
  }
  // A test that fails anyway would kill every mutant.
  const { output, passed } = await runTests(0, [], fewRuns)
  if (!passed) throw new Error(`the Solidity tests fail while no mutant is on:\n${output}`)
}

/** First the files that name the mutant's error or test its edit, then all quick tests, and then all. */
const roundsFor = ({ change, error }: ContractMutant) => {
  const naming = error === undefined && change.kind === "expression"
    ? expressionTests
    : [...tests].filter(([, text]) => error !== undefined && text.includes(error)).map(([name]) => name)
  return [
    ...(naming.length === 0 ? [] : [{ args: ["--match-path", `contracts/test/{${naming.join(",")}}`], env: fewRuns }]),
    { args: ["--no-match-contract", "Claims|Conservation|Groth16"], env: fewRuns },
    { args: [], env: {} }
  ]
}

/** The first test that fails in some rounds with a mutant on. */
const firstFailure = async (mutant: ContractMutant, rounds = roundsFor(mutant)): Promise<string | undefined> => {
  for (const { args, env } of rounds) {
    const { output, passed } = await runTests(numbers.get(mutant)!, args, env)
    if (passed) continue
    const failed = /^\[FAIL[^]*?\b((?:test|invariant|setUp)\w*)\(/m.exec(output)?.[1]
    if (failed === undefined) throw new Error(`the Solidity tests do not run with ${mutant.name}:\n${output}`)
    return failed
  }
  return undefined
}

const judge = async (mutant: ContractMutant): Promise<string | undefined> => {
  const { change, file } = mutant
  if (change.kind !== "assembly") return firstFailure(mutant)
  const woven = fs.readFileSync(path.join(workshop, "contracts", "src", file), "utf8")
  const source = sources.get(file)!
  write(file, source.slice(0, change.from) + change.mutated + source.slice(change.to))
  const args = ["--match-path", assemblyTests, "--skip", "contracts/src/StateUpdate.sol"]
  return firstFailure(mutant, [{ args, env: fewRuns }]).finally(() => write(file, woven))
}

/** Those of assembly come last, because after each of them forge would compile `StateUpdate` again. */
const allMutants = (): ReadonlyArray<ContractMutant> => {
  const all = [...sources].flatMap(([file, source]) => mutantsOf(file, source)).map(withReason)
  return [...all.filter(isWoven), ...all.filter((mutant) => !isWoven(mutant))]
}

export const contracts: Kind<ContractMutant> = {
  mutants: allMutants,
  prepare,
  judge,
  // Forge runs the tests on all cores.
  atOnce: 1
}
