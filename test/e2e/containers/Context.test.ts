import { assert, it } from "@effect/vitest"
import manifest from "../../../package.json" with { type: "json" }
import { textOf } from "../documents/pages.ts"

it(".dockerignore lets every folder of the package into the image's build", () => {
  const folders = manifest.files.map((path) => path.split("/")[0]).filter((name) => !/^!|^dist$|\.md$/.test(name))
  assert.includeMembers(textOf(".dockerignore").split("\n"), folders.map((name) => `!${name}`))
})
