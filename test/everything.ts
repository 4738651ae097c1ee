/**
 * `npm run -s everything [-- names]`: runs the tests and every long form of them, one after the other, and prints a table. It takes hours. It ends
 * with 0 only if all of them did.
 */
import { spawnSync } from "node:child_process"
import { fileURLToPath } from "node:url"
import { benches } from "../bench/benches.ts"

const root = fileURLToPath(new URL("..", import.meta.url))

/** These benches read recorded inputs, which are not part of the project. */
const needInputs = ["ethereum", "sp1-replay"]

/** Arguments of `npm run` by the name of each part. */
const parts: Readonly<Record<string, ReadonlyArray<string>>> = {
  test: ["test"],
  heavy: ["heavy"],
  contracts: ["contracts"],
  fuzz: ["fuzz", "--", "--cases", "100000"],
  attacks: ["attacks"],
  "mutants circuits": ["mutants", "--", "circuits"],
  "mutants contracts": ["mutants", "--", "contracts"],
  differential: ["differential", "--", "--histories", "2000"],
  chaos: ["chaos"],
  universe: ["universe", "--", "--seeds", "500"],
  installs: ["installs"],
  kills: ["kills"],
  scenarios: ["scenarios"],
  zkvm: ["zkvm"],
  coverage: ["coverage"],
  ...Object.fromEntries(Object.keys(benches).filter((name) => !needInputs.includes(name)).map((name) => [`bench ${name}`, ["bench", "--", name]]))
}

/** A part that hangs must not keep the others from running. */
const timeLimit = 3 * 3_600_000

const wanted = process.argv.slice(2)
const unknown = wanted.filter((name) => !Object.hasOwn(parts, name))
if (unknown.length > 0) {
  console.error(`unknown part ${unknown.join(", ")}; there are: ${Object.keys(parts).join(", ")}`)
  process.exit(2)
}

const results = Object.entries(parts).filter(([name]) => wanted.length === 0 || wanted.includes(name)).map(([name, args]) => {
  console.log(`\n== ${name}`)
  const start = performance.now()
  const { status } = spawnSync("npm", ["run", "--silent", ...args], { cwd: root, timeout: timeLimit, stdio: ["ignore", "inherit", "inherit"] })
  return { name, holds: status === 0, minutes: (performance.now() - start) / 60_000 }
})

console.log()
for (const { holds, minutes, name } of results) console.log(`${name.padEnd(18)}${(holds ? "holds" : "FAILS").padEnd(8)}${minutes.toFixed(1)} min`)
console.log(`Run these benches by hand, with --inputs: ${needInputs.join(", ")}`)
process.exitCode = results.every(({ holds }) => holds) ? 0 : 1
