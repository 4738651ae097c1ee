import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { globSync } from "node:fs"
import manifest from "../../package.json" with { type: "json" }
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { servicesWith } from "./containers/compose.ts"
import { textOf } from "./documents/pages.ts"

it("Docker Compose reads all services of ops/compose, once it has an owner", { tags: ["compose"] }, () => {
  assert.hasAllKeys(servicesWith({ OWNER: "1000:1000" }), [
    "node",
    "join",
    "up",
    "post",
    "validator",
    "rpc",
    "prometheus"
  ])
  assert.throws(() => servicesWith({}), /set it to the owner of the folders/)
})

it("actionlint accepts the workflows", { tags: ["actionlint"] }, () => {
  const workflows = globSync(`${packageRoot}/.github/workflows/*`)
  const { status, stdout } = spawnSync("actionlint", workflows, { encoding: "utf8" })
  assert.deepStrictEqual([status, stdout], [0, ""])
})

it(".dockerignore lets every folder of the package into the image's build", () => {
  const folders = manifest.files.map((path) => path.split("/")[0]).filter((name) => !/^!|^dist$|\.md$/.test(name))
  assert.includeMembers(textOf(".dockerignore").split("\n"), folders.map((name) => `!${name}`))
})
