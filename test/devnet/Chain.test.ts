import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { join } from "node:path"
import { createPublicClient, createTestClient, http } from "viem"
import { startL1 } from "../../src/devnet/Chain.ts"
import { makeKeeper } from "../../src/devnet/anvil/SavedChain.ts"

describe("the devnet's L1", () => {
  it.live("is started anew at the same place, with the same chain", () =>
    Effect.gen(function*() {
      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const { renew, url } = yield* startL1(0, folder)
      const head = Effect.promise(() => createPublicClient({ transport: http(url), cacheTime: 0 }).getBlock())
      yield* Effect.promise(() => createTestClient({ mode: "anvil", transport: http(url) }).mine({ blocks: 5 }))
      yield* makeKeeper(url, join(folder, "l1.json")).snapshot
      const before = yield* head
      yield* renew
      assert.deepStrictEqual([before.number, (yield* head).hash], [5n, before.hash])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("still runs for the last snapshot after it was started anew", () =>
    Effect.gen(function*() {
      const fs = yield* FileSystem.FileSystem
      const folder = yield* fs.makeTempDirectoryScoped()
      yield* Effect.scoped(Effect.gen(function*() {
        const { renew, url } = yield* startL1(0, folder)
        yield* Effect.addFinalizer(() => Effect.ignoreCause(makeKeeper(url, join(folder, "l1.json")).snapshot))
        yield* renew
      }))
      assert.deepStrictEqual(yield* fs.readDirectory(folder), ["l1.json"])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
