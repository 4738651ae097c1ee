// @module-tag realtime
/** HTTP servers with hostile clients: real sockets on loopback. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { once } from "node:events"
import { createConnection } from "node:net"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { until } from "../../support/until.ts"

describe("listenHttp", () => {
  it.live("drops a client that sends many requests without waiting for an answer", () =>
    Effect.gen(function*() {
      let streams = 0
      const stream = Effect.sync(() => {
        streams++
        return HttpServerResponse.stream(Stream.never)
      })
      const { hostname, port } = new URL(
        yield* listenHttp(HttpRouter.add("GET", "/", stream), { host: "127.0.0.1", port: 0 }, { connections: 10 })
      )
      const client = createConnection({ host: hostname, port: Number(port) }).resume()
      client.write("GET / HTTP/1.1\r\nHost: server\r\n\r\n".repeat(100))
      const closed = once(client, "close")
      yield* until("the first answer has begun", () => streams > 0)
      yield* Effect.promise(() => closed).pipe(Effect.timeoutOption("2 seconds"))
      assert.strictEqual(streams, 1)
    }).pipe(Effect.scoped))

  it.live("drops a client that stays silent, also if it asks for another protocol", () =>
    Effect.gen(function*() {
      const stream = Effect.succeed(HttpServerResponse.stream(Stream.never))
      const limits = { connections: 10, silence: 200 }
      const { hostname, port } = new URL(
        yield* listenHttp(HttpRouter.add("GET", "/", stream), { host: "127.0.0.1", port: 0 }, limits)
      )
      for (const upgrade of ["", "Connection: Upgrade\r\nUpgrade: websocket\r\n"]) {
        const client = createConnection({ host: hostname, port: Number(port) }).resume()
        client.write(`GET / HTTP/1.1\r\nHost: server\r\n${upgrade}\r\n`)
        yield* Effect.promise(() => once(client, "close")).pipe(Effect.timeout("5 seconds"))
      }
    }).pipe(Effect.scoped))
})
