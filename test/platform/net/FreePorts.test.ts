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

const firstDrawOf = (seed: string) => Random.withSeed(Random.nextIntBetween(12_000, 32_767), seed)

it.live("a port is not chosen again while its server has not started yet", () =>
  Effect.gen(function*() {
    const choose = Random.withSeed(freePorts(1), "the same twice")
    assert.notDeepEqual(yield* choose, yield* choose)
  }))

it.live("a port that is reserved or in use is not among them", () =>
  Effect.gen(function*() {
    const reserved = yield* firstDrawOf("reserved")
    assert.notInclude(yield* Random.withSeed(freePorts(1, [reserved]), "reserved"), reserved)
    const taken = yield* firstDrawOf("in use")
    const server = yield* Effect.acquireRelease(
      Effect.sync(() => createServer().listen(taken, "127.0.0.1")),
      (server) => Effect.sync(() => server.close())
    )
    // If the server cannot listen, the port is in use as well.
    yield* Effect.ignore(Effect.tryPromise(() => once(server, "listening")))
    assert.notInclude(yield* Random.withSeed(freePorts(1), "in use"), taken)
  }))
