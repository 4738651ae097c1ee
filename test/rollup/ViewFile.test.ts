import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Option } from "effect"
import { join } from "node:path"
import { viewFile } from "../../src/chains/l1/view/ViewFile.ts"

describe("the file with what was read from L1", () => {
  it.effect("returns the newest view of the same contracts, and none if it is damaged", () =>
    Effect.gen(function*() {
      const fs = yield* FileSystem.FileSystem
      const path = join(yield* fs.makeTempDirectoryScoped(), "l1-view.json")
      const { recall, remember } = yield* viewFile(path)
      assert.deepStrictEqual(yield* recall("one"), Option.none())
      yield* remember("one", "block 1")
      yield* remember("one", "block 2")
      assert.deepStrictEqual(yield* (yield* viewFile(path)).recall("one"), Option.some("block 2"))
      assert.deepStrictEqual(yield* recall("another"), Option.none())
      yield* fs.writeFileString(path, "{")
      assert.deepStrictEqual(yield* recall("one"), Option.none())
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
