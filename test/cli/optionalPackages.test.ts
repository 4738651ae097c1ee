// @module-tag realtime
/** An installation with `--omit=optional`, in which these packages cannot be found. */
import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { packageRoot } from "../../src/platform/process/Folders.ts"

const hook = `import { registerHooks } from "node:module"
registerHooks({ resolve: (name, context, next) => next(name.replace(/^@(aztec|noir-lang)/, "@omitted"), context) })`

const run = (...args) =>
  spawnSync(process.execPath, ["--import", `data:text/javascript,${encodeURIComponent(hook)}`, ...args], {
    cwd: packageRoot,
    encoding: "utf8"
  })

it("lignum starts without the optional packages", () => {
  const { status, stderr } = run("src/main.ts", "node", "--help")
  assert.strictEqual(status, 0, stderr)
})

it("has no bb without them", () => {
  const { stdout } = run(
    "--eval",
    `import("./src/proofs/honk/BbBinary.ts").then((bb) => bb.findBbBinary()).then(console.log)`
  )
  assert.strictEqual(stdout, "null\n")
})
