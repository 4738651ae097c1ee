/**
 * Runs a bench: `npm run -s bench -- <name> [--json] [--seed N] [--runs N]`, and the flags of that bench.
 *
 * Progress goes to stderr. With --json the last line of stdout is one JSON object, otherwise a table. Ends with 0 when
 * every bar holds, with 1 when one does not or the bench broke, and with 2 when it was called wrongly.
 */
import { parseArgs } from "node:util"
import { benches } from "./benches.ts"
import { BadInput, type Bench, holds, machine, toJson, toTable, wholeNumber } from "./Report.ts"

const usage = (complaint: string, list: ReadonlyArray<string>): never => {
  process.stderr.write(
    `${complaint}\n\nnpm run -s bench -- <name> [--json] [--seed N] [--runs N]\n\n${list.join("\n")}\n`
  )
  process.exit(2)
}

const benchList = Object.entries(benches).map(([name, { summary }]) => `  ${name.padEnd(14)}${summary}`)

const flagList = ({ flags = {} }: Bench) => Object.entries(flags).map(([flag, help]) => `  --${flag.padEnd(12)}${help}`)

const commonFlags = {
  json: { type: "boolean", default: false },
  seed: { type: "string" },
  runs: { type: "string" }
} as const

const readArguments = ({ flags = {} }: Bench) => {
  const own = Object.fromEntries(Object.keys(flags).map((flag) => [flag, { type: "string" } as const]))
  try {
    return parseArgs({ allowPositionals: true, options: { ...own, ...commonFlags } })
  } catch (error) {
    throw new BadInput(error instanceof Error ? error.message : String(error))
  }
}

const run = async (name: string, bench: Bench): Promise<void> => {
  const { positionals, values: { json, runs, seed, ...flags } } = readArguments(bench)
  if (positionals.length > 1) throw new BadInput(`one bench at a time, not "${positionals.join(" ")}"`)
  const options = {
    seed: wholeNumber("seed", seed, 1, 0),
    runs: wholeNumber("runs", runs, bench.runs, 1),
    flags,
    progress: (line: string) => void process.stderr.write(`${line}\n`)
  }
  const on = machine()
  const measurements = await bench.measure(options)
  process.stdout.write(`${(json ? toJson : toTable)(name, on, options, measurements)}\n`)
  process.exitCode = measurements.bars.every(holds) ? 0 : 1
}

const [name] = parseArgs({ strict: false, options: commonFlags }).positionals
if (name === undefined) usage("which bench?", benchList)
else if (!Object.hasOwn(benches, name)) usage(`there is no bench "${name}"`, benchList)
else {
  const { bench } = await benches[name]!.load()
  await run(name, bench).catch((error: unknown) => {
    if (error instanceof BadInput) usage(error.message, [...flagList(bench), ...benchList])
    throw error
  })
}
