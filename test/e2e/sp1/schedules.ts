/** Derives the programs' schedules from measured loads, and checks them. Work is SP1's own gas. */
import { Result } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import { surchargeOf } from "../../../src/domain/source/Surcharge.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { precompiles } from "../../../src/rollup/sources/CallCounter.ts"
import { rounded } from "./costs.ts"
import { build, count, say } from "./tools.ts"

/** The work in a unit of gas of three blocks of mainnet, which `--cycles FOLDER` measures again. */
export const usualWork = 17

/** A precompile below this multiple of the usual work gets no rate, so that usual blocks need no script. */
const tolerated = 1.8

const multipleOf = ({ work }, gas) => work / usualWork / gas

/** Each rate is that of the counter's costliest load. A transaction that hides its calls pays the highest one. */
export const scheduleOf = (loads) => {
  const surcharges = {}
  for (const load of loads.filter((each) => multipleOf(each, each.gas) > tolerated)) {
    for (const [counter, units] of Object.entries(load.usage)) {
      surcharges[counter] = Math.max(surcharges[counter] ?? 0, Math.ceil((load.work / usualWork - load.gas) / units))
    }
  }
  const BULK_CALLS = Math.max(...Object.keys(precompiles).map((name) => surcharges[name] ?? 0))
  const worstBy = (gasOf) =>
    Math.ceil(Math.max(...loads.filter(({ gas }) => gas > 0).map((load) => multipleOf(load, gasOf(load)))))
  const costliest = { gas: worstBy(({ gas }) => gas), proverGas: worstBy((load) => proverGasOf(surcharges, load)) }
  return { surcharges: Object.fromEntries(Object.entries({ ...surcharges, BULK_CALLS }).toSorted()), costliest }
}

export const proverGasOf = (surcharges, { gas, usage }) => {
  const counts = Object.fromEntries(Object.keys(surcharges).map((name) => [name, BigInt(usage[name] ?? 0)]))
  return gas + Number(Result.getOrThrow(surchargeOf(surcharges, counts)))
}

export const publishedSchedule = (file) =>
  JSON.parse(readFileSync(join(packageRoot, "examples/sp1/programs", file), "utf8"))

/** Writes the measured schedule into the build folder. The bars are for the published one. */
export const scheduleBars = (file, loads) => {
  const measured = scheduleOf(loads)
  const published = publishedSchedule(file)
  const path = join(build, "schedules", file)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, `${JSON.stringify(measured, null, 2)}\n`)
  writeFileSync(path.replace(/json$/, "loads.json"), JSON.stringify(loads))
  const isSame = isDeepStrictEqual(measured, published)
  if (!isSame) say(`${path} differs from the published schedule`)
  const name = file.replace(/\/schedule|\.json/g, "")
  const rows = loads.flatMap((load) => {
    const isCounted = Object.keys(load.usage).length > 0
    const value = rounded(multipleOf(load, proverGasOf(published.surcharges, load)))
    return [
      ...load.gas > 0
        ? [{
          id: `${name}-${load.name}-for-a-gas`,
          value: rounded(multipleOf(load, load.gas)),
          unit: "times the usual work"
        }]
        : [],
      {
        id: `${name}-${load.name}-for-a-prover-gas`,
        value,
        unit: "times the usual work",
        ...isCounted && { atMost: 2 }
      }
    ]
  })
  return [...rows, count(`${name}-is-as-published`, Number(isSame), { atLeast: 1 })]
}
