// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import { once } from "node:events"
import { createServer } from "node:net"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"

it.live("free ports are different, and below those that Linux gives to connections", () =>
  Effect.gen(function*() {
    const ports = yield* freePorts(300)
    assert.strictEqual(new Set(ports).size, 300)
    assert.isBelow(Math.max(...ports), 32_768)
  }))

it.live("a port that is reserved or in use is not among them", () =>
  Effect.gen(function*() {
    const choose = Random.withSeed(freePorts(1), "the same twice")
    const [taken] = yield* choose
    assert.notInclude(yield* Random.withSeed(freePorts(1, [taken!]), "the same twice"), taken)
    const server = yield* Effect.acquireRelease(Effect.sync(() => createServer().listen(taken, "127.0.0.1")), (server) => Effect.sync(() => server.close()))
    yield* Effect.promise(() => once(server, "listening"))
    assert.notInclude(yield* choose, taken)
  }))
