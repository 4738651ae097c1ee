/** Runs the quick tests that import a file with uncommitted changes, directly or through other modules. */
import { execFileSync, spawnSync } from "node:child_process"
import { binary } from "./outcomes.ts"

// Only `vitest list` follows the imports of `src/`: see `vitest.config.ts`.
const listing = ["list", "--filesOnly", "--json", "--changed", "--project=quick"]
const files = JSON.parse(execFileSync(binary("vitest"), listing, { encoding: "utf8" }) || "[]").map(({ file }) => file)

console.log(`Quick test files that depend on uncommitted changes: ${files.length}`)
if (files.length > 0) {
  const running = ["run", "--project=quick", ...files, ...process.argv.slice(2)]
  process.exitCode = spawnSync(binary("vitest"), running, { stdio: "inherit" }).status ?? 1
}
