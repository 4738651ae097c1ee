// @module-tag realtime
/** The commit in `lignum --version`, for each form in which the sources arrive. */
import { assert, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import { cpSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const script = `import { withCommit } from "./src/platform/process/Commit.ts"; console.log(withCommit("1.2.3"))`

it("finds the commit of a checkout and of an archive, and none of a project around a copy", ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-commit-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const shell = (command) => execFileSync("bash", ["-e", "-c", command], { cwd: folder, encoding: "utf8" }).trim()
  const shownIn = (place) =>
    execFileSync(process.execPath, ["--no-warnings", "--eval", script], { cwd: join(folder, place), encoding: "utf8" })
      .trim()
  for (const file of [".gitattributes", "src/platform/process/Commit.ts", "src/platform/process/Folders.ts"]) {
    cpSync(join(packageRoot, file), join(folder, file))
  }
  const commit = shell(`echo '$Format:%H$' > src/platform/process/commit.txt
git init --quiet && git add .
git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --quiet --message test
mkdir archive copy && git archive HEAD | tar -x -C archive && cp -r src copy
git rev-parse HEAD`).slice(0, 12)

  assert.strictEqual(shownIn("."), `1.2.3 (commit ${commit})`)
  assert.strictEqual(shownIn("archive"), `1.2.3 (commit ${commit})`)
  assert.strictEqual(shownIn("copy"), "1.2.3")
  shell("echo >> .gitattributes")
  assert.strictEqual(shownIn("."), `1.2.3 (commit ${commit}-dirty)`)
})
