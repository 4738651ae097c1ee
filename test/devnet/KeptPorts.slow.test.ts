// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { once } from "node:events"
import { createServer } from "node:net"
import { keepPorts, readPorts } from "../../src/devnet/KeptPorts.ts"
import { defaultPolicy } from "../../src/devnet/DevnetConfig.ts"

const devnetOf = (operators: number) => ({
  l1Port: 0,
  operators: Array.from({ length: operators }, () => defaultPolicy)
})

describe("the ports of a devnet", () => {
  it.live("are the same at each start, and the devnet names the one that another program uses", () =>
    Effect.gen(function*() {
      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const { api, gossip, l1, ledger } = yield* readPorts(folder, devnetOf(2))
      assert.strictEqual(new Set([l1, ledger, ...gossip, ...api]).size, 6)

      const other = createServer().listen(l1, "127.0.0.1")
      yield* Effect.promise(() => once(other, "listening"))
      yield* keepPorts(folder, { l1, ledger, gossip, api })
      assert.match(
        (yield* Effect.flip(readPorts(folder, devnetOf(2)))).message,
        new RegExp(`port ${l1} .* is in use by another program.* delete .*ports\\.json`)
      )
      assert.strictEqual((yield* readPorts(folder, { ...devnetOf(2), l1Port: 8_545 })).l1, 8_545)

      yield* Effect.promise(() => once(other.close(), "close"))
      const later = yield* readPorts(folder, devnetOf(3))
      assert.deepStrictEqual([later.l1, later.ledger], [l1, ledger])
      assert.deepStrictEqual(later.gossip.slice(0, 2), gossip)
      assert.deepStrictEqual(later.api.slice(0, 2), api)
      assert.strictEqual(new Set([...later.gossip, ...later.api]).size, 6)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
