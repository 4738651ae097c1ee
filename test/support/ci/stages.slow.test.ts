// @module-tag realtime
/** A real vitest stops when CI's time is up. */
import { symlinkSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { useFolder } from "../files.ts"
import { runStage } from "./stages.ts"

const { at, write } = useFolder()

const config = `import { RequiredFirst } from ${JSON.stringify(join(import.meta.dirname, "RequiredFirst.ts"))}
const projects = ["heavy", "slow"].map((name) => ({ extends: true, test: { name, include: [name + "*.test.ts"] } }))
export default { test: { projects, maxWorkers: 1, testTimeout: 0, sequence: { sequencer: RequiredFirst } } }`

const run = (bodies, required, milliseconds) => {
  symlinkSync(join(packageRoot, "node_modules"), at("node_modules"))
  write("vitest.config.mjs", config)
  const files = Object.keys(bodies).map((name) => `${name}.test.ts`)
  for (const [name, body] of Object.entries(bodies)) write(`${name}.test.ts`, `import { it } from "vitest"\n${body}`)
  return runStage({ name: "stage", files, required }, Date.now() + milliseconds, [`--root=${at("")}`])
}

const passes = `it("passes", () => {});`
const hangs = `it("hangs", () => new Promise((resolve) => setTimeout(resolve, 600_000)))`

it("a stage with enough time runs its files, and the required ones first", async () => {
  const ended = await run({ heavy: passes, slow: passes, slower: passes + passes }, ["slow.test.ts"], 300_000)
  expect(ended).toMatchObject({
    first: ["slow", "heavy", "slower"].map((name) => ({ name: `${name}.test.ts`, failures: [] })),
    unfinished: []
  })
})

it("an optional file that is cut off is named, and fails nothing", async () => {
  expect(await run({ slow: hangs }, [], 3_000)).toEqual({ first: [], second: [], unfinished: ["slow.test.ts"] })
})

it.each([3_000, 0])("a required file fails if it has only %i ms", async (milliseconds) => {
  const { first } = await run({ heavy: hangs, slow: hangs }, ["slow.test.ts"], milliseconds)
  expect(first.flatMap(({ failures }) => failures)).toEqual([
    "slow.test.ts: it is required, and did not finish in time"
  ])
})
