/**
 * Mutants of the contracts: a check left out, a limit that is one off, a function without its modifier.
 *
 * A mutant dies by a Solidity test. Gas is not compared, because every edit changes it.
 */
import { spawn } from "node:child_process"
import fs from "node:fs"
import os from "node:os"
import path from "node:path"
import { fileURLToPath } from "node:url"
import type { Kind, Mutant } from "./Kind.ts"

interface ContractMutant extends Mutant {
  readonly file: string
  readonly source: string
}

/** Why no test can tell some mutants from the contracts, by file, function and change. */
const equivalent: Readonly<Record<string, string>> = {
  "Groth16BatchVerifier.sol, _multiplyA: ST3_PointInvalid() left out":
    "a point that cannot be multiplied stays as it is, and the pairing refuses it with the same error"
}

const root = fileURLToPath(new URL("../..", import.meta.url))
const sources = path.join(root, "contracts", "src")
const files: ReadonlyArray<string> = fs.readdirSync(sources).filter((file) => file.endsWith(".sol"))

/** The text with comments blanked out, so that places stay where they are. */
const codeOf = (source: string): string => source.replaceAll(/\/\/.*/g, (comment) => " ".repeat(comment.length))

/** The other comparison, which differs only where both sides are equal. */
const oneOff: Readonly<Record<string, string>> = { "<": "<=", "<=": "<", ">": ">=", ">=": ">" }

const mutantsOf = (file: string): ReadonlyArray<ContractMutant> => {
  const source = fs.readFileSync(path.join(sources, file), "utf8")
  const code = codeOf(source)
  const mutant = (at: number, what: string, from: number, to: number, text: string): ContractMutant => {
    const inside = [...code.slice(0, at).matchAll(/function (\w+)/g)].at(-1)?.[1] ?? "no function"
    const reason = equivalent[`${file}, ${inside}: ${what}`]
    const name = `${file}:${source.slice(0, at).split("\n").length}: ${what}`
    return { file, name, source: source.slice(0, from) + text + source.slice(to), ...(reason === undefined ? {} : { equivalent: reason }) }
  }
  const unguarded = [...code.matchAll(/function (\w+)\([^{;]*?\) external (only\w+|while\w+)/g)].map((match) => {
    const [head, name, modifier] = match
    const at = match.index + head.length - modifier!.length
    return mutant(at, `${name} without ${modifier}`, at, at + modifier!.length, "")
  })
  const unchecked = [...code.matchAll(/\brevert \w+\([^;]*\);/g)].flatMap((match) => {
    const [statement] = match
    const error = statement.slice("revert ".length, -1)
    const begin = code.lastIndexOf("if (", match.index)
    const condition = code.slice(begin, match.index)
    return [
      mutant(match.index, `${error} left out`, match.index, match.index + statement.length, "{}"),
      ...[...condition.matchAll(/ (<=?|>=?) /g)].map((comparison, which) => {
        const at = begin + comparison.index + 1
        return mutant(
          at,
          `${error}, limit ${which + 1}: ${comparison[1]} as ${oneOff[comparison[1]!]}`,
          at,
          at + comparison[1]!.length,
          oneOff[comparison[1]!]!
        )
      })
    ]
  })
  return [...unguarded, ...unchecked]
}

/** A copy of the project in which a contract can be edited. */
const makeWorkshop = (number: number): string => {
  const folder = path.join(root, "build", "mutants", String(number))
  fs.rmSync(folder, { recursive: true, force: true })
  // With the cache, forge compiles only what an edit touches. It takes the cache only where the libraries lie inside the project, too.
  for (
    const each of ["contracts", "foundry.toml", "package.json", "src/chains/l1/contracts/Solc.ts", "build/forge", "build/forge-cache", "node_modules/solady"]
  ) {
    if (fs.existsSync(path.join(root, each))) fs.cpSync(path.join(root, each), path.join(folder, each), { recursive: true })
  }
  fs.symlinkSync(path.join(root, "node_modules", "solc"), path.join(folder, "node_modules", "solc"))
  return folder
}

/** Workshops that no mutant uses at the moment. */
const idle: Array<string> = []
let made = 0

/** All tests, and before them those that find most mutants within seconds. */
const rounds: ReadonlyArray<{ readonly args: ReadonlyArray<string>; readonly env?: NodeJS.ProcessEnv }> = [
  { args: ["--no-match-contract", "Claims|Conservation|Groth16"], env: { FOUNDRY_FUZZ_RUNS: "8" } },
  { args: [] }
]

/** Runs Solidity tests up to the first that fails. */
const runTests = (folder: string, { args, env }: (typeof rounds)[number]) =>
  new Promise<{ readonly passed: boolean; readonly output: string }>((resolve, reject) => {
    const child = spawn(path.join(root, "node_modules", ".bin", "forge"), ["test", "--fail-fast", ...args], {
      cwd: folder,
      env: { ...process.env, FORGE_SNAPSHOT_CHECK: "false", NO_COLOR: "1", ...env }
    })
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()))
    child.once("error", reject)
    child.once("close", (code) => resolve({ passed: code === 0, output }))
  })

/** What fails with one contract exchanged. */
const failureWith = async ({ file, source }: ContractMutant): Promise<string | undefined> => {
  const folder = idle.pop() ?? makeWorkshop(made++)
  const place = path.join(folder, "contracts", "src", file)
  const original = fs.readFileSync(place, "utf8")
  fs.writeFileSync(place, source)
  try {
    for (const round of rounds) {
      const { output, passed } = await runTests(folder, round)
      if (passed) continue
      const failed = /\[FAIL[^\n]*\] (\w+)/.exec(output)?.[1]
      if (failed !== undefined) return failed
      if (/Compiler run failed|Error \(\d+\)/.test(output)) return "solc refuses it"
      throw new Error(`the Solidity tests do not run:\n${output}`)
    }
    return undefined
  } finally {
    fs.writeFileSync(place, original)
    idle.push(folder)
  }
}

export const contracts: Kind<ContractMutant> = {
  mutants: () => files.flatMap(mutantsOf),
  judge: failureWith,
  // The compiler has one thread.
  atOnce: os.availableParallelism()
}
