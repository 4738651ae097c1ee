import { expect, it } from "vitest"
import { rerunPaths, shardOf, shards, stagesOf } from "./stages.ts"

const [formats, release, upgrade] = ["promises/Formats.slow", "promises/Release.heavy", "guides/Upgrade.heavy"]
  .map((name) => `test/e2e/${name}.test.ts`)
const [slow, heavy, other, manual] = ["a/One.slow", "a/Two.heavy", "b/NotTwo.heavy", "c/Page.long"]
  .map((name) => `test/${name}.test.ts`)
const files = {
  larger: [formats, release, upgrade, slow, heavy, other, manual],
  slow: [formats, slow],
  shard: [release, heavy]
}

it("the promises come first and are required, and no file runs twice", () => {
  expect(stagesOf({ ...files, rerun: [] })).toMatchObject([
    { files: [formats, release, upgrade, slow], required: [formats, release, upgrade] },
    { files: [heavy], required: [] }
  ])
})

it("a trailer makes a file of any size required, by its path or the end of it", () => {
  const rerun = rerunPaths(`./${slow}, Two.heavy\n\nPage.long.test.ts\ntest/Deleted.slow.test.ts\n`)
  expect(stagesOf({ ...files, rerun })).toMatchObject([
    { required: [formats, release, upgrade, slow, heavy, manual] },
    { files: [] }
  ])
})

it("commits reach every shard", () => {
  const reached = Array.from({ length: 16 }, (_, digit) => shardOf(digit.toString(16).padStart(8, "f").padEnd(40, "0")))
  expect(new Set(reached)).toEqual(new Set(Array.from({ length: shards }, (_, index) => index + 1)))
})
