/**
 * The process in which a decoder runs: one that never ends, or takes all memory, can be stopped from outside.
 */
import { openSync, writeSync } from "node:fs"
import { decoders } from "./decoders.ts"
import { fuzz } from "./Fuzz.ts"

const [name, cases, seed, file] = process.argv.slice(2)
const decoder = decoders.find((each) => each.name === name)!
// A message to the other process would wait for the end of the case.
const current = openSync(file!, "r+")
const findings = await fuzz(decoder, {
  cases: Number(cases),
  seed: Number(seed),
  onCase: (number) => void writeSync(current, String(number), 0)
})
process.send!(findings, () => process.exit())
