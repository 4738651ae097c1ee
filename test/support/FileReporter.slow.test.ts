// @module-tag realtime
/** A real vitest runs files that fail in each way, and the reporter says which of them earn a second try. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"

const imports = `
import { beforeAll, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { until } from ${JSON.stringify(join(import.meta.dirname, "until.ts"))}
`
const tagged = (body) => `// @module-${"tag"} realtime${imports}${body}`
const hangs = `it("hangs", () => new Promise(() => {}), 20)`
const isWrong = `it("is wrong", () => expect("Test timed out in 20ms").toBe(""))`

const earning = {
  test: tagged(hangs),
  hook: tagged(`beforeAll(() => new Promise(() => {}), 20); it("waits", () => {})`),
  poll: tagged(`it("polls", () => expect.poll(() => 1, { timeout: 20 }).toBe(2))`),
  until: tagged(`it.live("waits", () => until("it rains", () => false, { within: 20 }))`),
  promise: tagged(`it("waits", () => Effect.runPromise(until("it rains", () => false, { within: 20 })))`),
  effect: tagged(`it.live("waits", () => Effect.timeout(Effect.never, 20))`),
  rig: tagged(`import { startRig } from ${JSON.stringify(join(packageRoot, "bench/rig/Rig.ts"))}
it.live("waits", () => Effect.flatMap(startRig(), (rig) => rig.settled(1, 20)), 120_000)`)
}

const others = {
  assertion: tagged(isWrong),
  assertionInWait: tagged(`it.live("waits", () => until("it rains", () => expect(1).toBe(2)))`),
  both: tagged(`${hangs}; ${isWrong}`),
  defect: tagged(`it.live("dies", () => Effect.die(new Error("broken")))`),
  passing: tagged(`it("passes", () => {})`),
  skipping: tagged(`it("skips", ({ skip }) => skip(true, "There is no rain."))`),
  untagged: imports + hangs
}

it.live("only a time-out in real time earns a second try, and a skip keeps its reason", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const files = { ...earning, ...others }
    const config = { test: { isolate: false, maxWorkers: 1, tags: [{ name: "realtime" }] } }
    symlinkSync(join(packageRoot, "node_modules"), join(folder, "node_modules"))
    writeFileSync(join(folder, "vitest.config.mjs"), `export default ${JSON.stringify(config)}`)
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, `${name}.test.ts`), text)

    const reporter = `--reporter=${join(import.meta.dirname, "FileReporter.ts")}`
    const env = { ...process.env, LIGNUM_TEST_REPORT: "report.json" }
    spawnSync(process.execPath, ["node_modules/.bin/vitest", "run", reporter], { cwd: folder, env })
    const outcomes = JSON.parse(readFileSync(join(folder, "report.json"), "utf8"))
    const namesWhere = (holds) => outcomes.filter(holds).map(({ name }) => name.replace(".test.ts", "")).sort()
    expect(namesWhere(({ failures }) => failures.length === 0)).toEqual(["passing", "skipping"])
    expect(namesWhere(({ earnsSecondTry }) => earnsSecondTry)).toEqual(Object.keys(earning).sort())
    expect(namesWhere(({ earnsSecondTry }) => !earnsSecondTry)).toEqual(Object.keys(others).sort())
    expect(outcomes.flatMap(({ missing }) => missing)).toContain("There is no rain.")
  }))
