// @module-tag realtime
/** Which files with secrets a program without privileges accepts. */
import { assert, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { openToGroup, project } from "./kubernetes.ts"

const user = 10_001
const group = 20_001

const plain = (owner, mode) => (folder) => {
  const file = join(folder, "key")
  writeFileSync(file, "")
  chownSync(file, owner, group)
  chmodSync(file, mode)
}
const secret = (mode) => (folder) => project(folder, { key: "" }, mode)
const inVolume = (mode, fsGroup) => (folder) => {
  plain(user, mode)(folder)
  openToGroup(folder, fsGroup, "rw")
}

const cases = {
  "a Secret of mode 440": [secret(0o440), ["pod", "machine"]],
  "a Secret of mode 644": [secret(0o644), ["pod", "machine"]],
  "root's file that the group reads": [plain(0, 0o640), ["pod", "machine"]],
  "root's file that all read, as with subPath": [plain(0, 0o644), ["pod"]],
  "root's file that all write": [plain(0, 0o666), []],
  "an own file after fsGroup": [inVolume(0o600, group), ["pod"]],
  "an own file that all read, after fsGroup": [inVolume(0o644, group), []],
  "an own file in another group's folder": [inVolume(0o600, group + 1), []],
  "an own file that the group reads": [plain(user, 0o640), []]
}

const judge = `
  const { isExposed } = require("./src/platform/config/Exposure.ts")
  process.setgroups([${group}])
  process.setuid(${user})
  const placesFor = (file) => ["pod", "machine"].filter((place) => {
    process.env.KUBERNETES_SERVICE_HOST = place === "pod" ? "10.96.0.1" : ""
    return !isExposed(file, require("node:fs").statSync(file).mode)
  })
  console.log(JSON.stringify(process.argv.slice(1).map(placesFor)))`

it.runIf(process.getuid() === 0)("takes the modes that Kubernetes sets, and no wider ones (needs root)", (test) => {
  // The other user may be unable to enter TMPDIR.
  const root = mkdtempSync("/tmp/lignum-secrets-")
  test.onTestFinished(() => rmSync(root, { recursive: true }))
  chmodSync(root, 0o755)
  const files = Object.entries(cases).map(([name, [make]]) => {
    mkdirSync(join(root, name))
    make(join(root, name))
    return join(root, name, "key")
  })
  const found = JSON.parse(execFileSync(process.execPath, ["--eval", judge, ...files], { cwd: packageRoot }))
  Object.entries(cases).forEach(([name, [, places]], i) => assert.deepStrictEqual(found[i], places, name))
})
