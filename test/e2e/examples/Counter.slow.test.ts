// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { onTestFinished } from "vitest"

const fileOf = (name: string) => fileURLToPath(new URL(name, import.meta.url))

it("a rollup's program says in one sentence what its user can fix", () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-counter-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const program = ["--no-warnings", "--import", fileOf("entryPoints.ts"), fileOf("../../../examples/counter/rollup.ts")]
  const { status, stderr } = spawnSync(process.execPath, program, { cwd: folder, encoding: "utf8" })
  assert.strictEqual(status, 2)
  assert.match(stderr, /^this program: cannot use validator\.key: the file or folder does not exist\n$/)
})
