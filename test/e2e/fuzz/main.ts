/**
 * Gives every decoder changed messages: `npm run -s fuzz -- [--cases N] [--seed N] [--decoder NAME] [--case K]
 * [--json]`. As many decoders run at the same time as there are cores.
 *
 * With --case it tries that case of a decoder alone, and prints it in full. Progress goes to stderr. With --json the
 * last line of stdout is one JSON object. Ends with 0 when all bars hold, with 1 when one does not, and with 2 when it
 * was called wrongly.
 */
import { Effect } from "effect"
import { availableParallelism } from "node:os"
import { parseArgs } from "node:util"
import { type Bar, holds, machine, toJson } from "../../../bench/Report.ts"
import { casesOf } from "./Cases.ts"
import { type Decoder, withTarget } from "./Decoder.ts"
import { decoders } from "./decoders.ts"
import { attempt, type Findings, legible } from "./Fuzz.ts"
import { fuzzWatched } from "./Watched.ts"

const usage = (complaint: string): never => {
  const list = decoders.map(({ name, source }) => `  ${name.padEnd(18)}${source}`)
  process.stderr.write(
    `${complaint}\n\nnpm run -s fuzz -- [--cases N] [--seed N] [--decoder NAME] [--case K] [--json]\n\n${
      list.join("\n")
    }\n`
  )
  process.exit(2)
}

const readArguments = () => {
  try {
    return parseArgs({
      options: {
        cases: { type: "string", default: "2000" },
        seed: { type: "string", default: "1" },
        decoder: { type: "string", multiple: true, default: [] },
        case: { type: "string" },
        json: { type: "boolean", default: false }
      }
    }).values
  } catch (error) {
    return usage(error instanceof Error ? error.message : String(error))
  }
}

const whole = (flag: string, text: string, least: number): number => {
  const value = Number(text)
  return Number.isSafeInteger(value) && value >= least
    ? value
    : usage(`--${flag} takes a whole number from ${least} on, not "${text}"`)
}

/** Work of a case over that of a valid message of its size, and heap at the end over heap when everything was warm. */
const most = { work: 20, growth: 1.25 }

const barsOf = (all: ReadonlyArray<Findings>): ReadonlyArray<Bar> => [
  { id: "defects", value: all.reduce((sum, { defects }) => sum + defects.length, 0), unit: "", atMost: 0 },
  {
    id: "dearest-case",
    value: Math.max(...all.map(({ dearest }) => dearest.ratio)),
    unit: "x a valid message of its size",
    atMost: most.work
  },
  { id: "heap-growth", value: Math.max(...all.map(({ growth }) => growth)), unit: "x", atMost: most.growth }
]

const columns = ["decoder", "cases", "accepted", "refused", "defects", "dearest", "heap", "seconds"]
const rowOf = ({ accepted, cases, dearest, decoder, defects, growth, refused, seconds }: Findings) =>
  [
    decoder,
    cases,
    accepted,
    refused,
    defects.length,
    `${dearest.ratio.toFixed(1)}x`,
    `${growth.toFixed(2)}x`,
    seconds.toFixed(0)
  ].map(String)

const tableOf = (rows: ReadonlyArray<ReadonlyArray<string>>): string => {
  const widths = columns.map((_, at) => Math.max(...rows.map((row) => row[at]!.length)))
  return rows.map((row) =>
    row.map((cell, at) => at === 0 ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!)).join("  ")
  ).join("\n")
}

const values = readArguments()
const cases = whole("cases", values.cases, 1)
const seed = whole("seed", values.seed, 0)
for (const name of values.decoder)
  if (!decoders.some((decoder) => decoder.name === name)) usage(`there is no decoder "${name}"`)
const chosen = decoders.filter(({ name }) => values.decoder.length === 0 || values.decoder.includes(name))

if (values.case !== undefined) {
  const [decoder] = chosen
  if (chosen.length !== 1 || decoder === undefined) usage("--case is of one decoder: name it with --decoder")
  else {
    const number = whole("case", values.case, 0)
    const [bytes, ending] = await withTarget(decoder, (target) => {
      const input = casesOf(decoder.name, seed, target).bytesOf(number)
      return Effect.map(attempt(target, input, decoder.real === true), (ended) => [input, ended] as const)
    })
    process.stdout.write(`${legible(bytes)}\n${typeof ending === "string" ? ending : ending.defect}\n`)
    process.exitCode = typeof ending === "string" ? 0 : 1
  }
} else {
  const fuzzOne = async ({ name }: Decoder): Promise<Findings> => {
    const findings = await fuzzWatched(name, { cases, seed })
    process.stderr.write(`${rowOf(findings).join("  ")}\n`)
    for (const { alone, case: number, cases: count, input, what } of findings.defects) {
      const how = alone
        ? `--decoder ${name} --seed ${seed} --case ${number}`
        : `only after other cases, from case ${number} of seed ${seed} on`
      process.stderr.write(`  ${what}\n    ${count} cases; ${how}\n    ${input}\n`)
    }
    return findings
  }
  const all = await Effect.runPromise(
    Effect.forEach(chosen, (decoder) => Effect.promise(() => fuzzOne(decoder)), { concurrency: availableParallelism() })
  )
  const bars = barsOf(all)
  process.stdout.write(`${tableOf([columns, ...all.map(rowOf)])}\n`)
  if (values.json)
    process.stdout.write(
      `${toJson("fuzz", machine(), { seed, runs: 1 }, { bars, details: { cases, decoders: all } })}\n`
    )
  process.exitCode = bars.every(holds) ? 0 : 1
}
