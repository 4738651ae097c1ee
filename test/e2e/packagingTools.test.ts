import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { globSync } from "node:fs"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { servicesWith } from "./containers/compose.ts"

it("Docker Compose reads all services of ops/compose, once it has an owner", { tags: ["compose"] }, () => {
  assert.hasAllKeys(servicesWith({ OWNER: "1000:1000" }), ["node", "post", "validator", "prometheus"])
  assert.throws(() => servicesWith({}), /set it to the owner of the folders/)
})

it("actionlint accepts the workflows", { tags: ["actionlint"] }, () => {
  const workflows = globSync(`${packageRoot}/.github/workflows/*`)
  const { status, stdout } = spawnSync("actionlint", workflows, { encoding: "utf8" })
  assert.deepStrictEqual([status, stdout], [0, ""])
})
