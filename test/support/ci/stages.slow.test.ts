// @module-tag realtime
/** A real vitest stops when CI's time is up. */
import { symlinkSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { useFolder } from "../files.ts"
import { runStage } from "./stages.ts"

const { at, write } = useFolder()

const run = (bodies, isRequired, milliseconds) => {
  symlinkSync(join(packageRoot, "node_modules"), at("node_modules"))
  write("vitest.config.mjs", "export default { test: { testTimeout: 0 } }")
  const files = Object.keys(bodies).map((name) => `${name}.test.ts`)
  for (const [name, body] of Object.entries(bodies)) write(`${name}.test.ts`, `import { it } from "vitest"\n${body}`)
  return runStage({ name: "stage", files, isRequired }, Date.now() + milliseconds, [`--root=${at("")}`])
}

const hangs = `it("hangs", () => new Promise((resolve) => setTimeout(resolve, 600_000)))`

it("a stage with enough time runs its files", async () => {
  const ended = await run({ passes: `it("passes", () => {})` }, true, 300_000)
  expect(ended).toMatchObject({ first: [{ name: "passes.test.ts", passed: 1, failures: [] }], unfinished: [] })
})

it("an optional file that is cut off is named, and fails nothing", async () => {
  expect(await run({ hangs }, false, 3_000)).toEqual({ first: [], second: [], unfinished: ["hangs.test.ts"] })
})

it.each([3_000, 0])("a required file fails if it has only %i ms", async (milliseconds) => {
  const { first } = await run({ hangs }, true, milliseconds)
  expect(first.flatMap(({ failures }) => failures)).toEqual(["hangs.test.ts: it is required, and did not finish in time"])
})
