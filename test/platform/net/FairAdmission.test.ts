// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { once } from "node:events"
import { connect, Server } from "node:net"
import { text } from "node:stream/consumers"
import { onTestFinished, vi } from "vitest"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"

it.live("a client that fills a server loses its own connections, and others are answered", () =>
  Effect.gen(function*() {
    const routes = HttpRouter.add("GET", "/", HttpServerResponse.text("here"))
    const url = yield* listenHttp(routes, { host: "127.0.0.1", port: 0 }, { connections: 4, evicts: true })
    yield* Effect.promise(async () => {
      // The addresses are STAND-INS, because macOS has only one on its loopback interface.
      let address = "the first client"
      const { emit } = Server.prototype
      const events = vi.spyOn(Server.prototype, "emit").mockImplementation(function(name, ...values) {
        if (name === "connection") Object.defineProperty(values[0], "remoteAddress", { value: address })
        return emit.call(this, name, ...values)
      })
      onTestFinished(() => events.mockRestore())
      const open = () => connect({ host: "127.0.0.1", port: new URL(url).port }).on("error", () => {})
      const first = open()
      await vi.waitFor(() => assert.include(events.mock.calls.flat(), "connection"), { timeout: 10_000 })
      address = "the flood"
      const flood = Array.from({ length: 20 }, () => open().resume())
      await once(flood[16], "close")
      address = "a third client"
      assert.strictEqual(await (await fetch(url)).text(), "here")
      first.write("GET / HTTP/1.0\r\n\r\n")
      assert.match(await text(first), /here$/)
      for (const socket of flood) socket.destroy()
    })
  }))
