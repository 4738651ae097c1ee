// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { once } from "node:events"
import { connect } from "node:net"
import { text } from "node:stream/consumers"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"

it.live("a client that fills a server loses its own connections, and others are answered", () =>
  Effect.gen(function*() {
    const routes = HttpRouter.add("GET", "/", HttpServerResponse.text("here"))
    const url = yield* listenHttp(routes, { host: "127.0.0.1", port: 0 }, { connections: 4, evicts: true })
    yield* Effect.promise(async () => {
      const open = (localAddress) => connect({ host: "127.0.0.1", port: new URL(url).port, localAddress }).on("error", () => {})
      const first = open("127.0.0.1")
      await once(first, "connect")
      const flood = Array.from({ length: 20 }, () => open("127.0.0.2").resume())
      await once(flood[16], "close")
      assert.strictEqual(await (await fetch(url)).text(), "here")
      first.write("GET / HTTP/1.0\r\n\r\n")
      assert.match(await text(first), /here$/)
      for (const socket of flood) socket.destroy()
    })
  }))
