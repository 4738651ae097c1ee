// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpClient } from "effect/http"
import { once } from "node:events"
import { createServer } from "node:http"
import { vi } from "vitest"
import { layerKeptHttp } from "../../../src/chains/ledger/RemoteLedger.ts"
import { httpProvider } from "../../../src/chains/l1/providers/HttpProvider.ts"
import { movingAddress } from "../../support/movingAddress.ts"

/** A server that keeps its connections, and answers with its name. */
const serverNamed = Effect.fnUntraced(function*(name: string) {
  const server = createServer({ keepAliveTimeout: 600_000 }, (_, response) => {
    response.setHeader("content-type", "application/json").end(JSON.stringify({ result: name }))
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  return (server.address() as any).port
})

const clients = {
  "an L1 provider": (url) => Effect.succeed(httpProvider(url).request({ method: "eth_chainId" })),
  "an L2 node": (url) =>
    Effect.map(
      HttpClient.HttpClient,
      (client) => Effect.map(Effect.flatMap(client.get(url), ({ json }) => json), ({ result }: any) => result)
    )
}

for (const [name, connect] of Object.entries<any>(clients)) {
  it.live(`requests to ${name} follow its address, although the old server still answers`, () =>
    Effect.gen(function*() {
      const address = yield* movingAddress(yield* serverNamed("old"))
      const ask = Effect.delay(yield* connect(`http://127.0.0.1:${address.port}`), "5 millis")
      yield* ask
      address.to = yield* serverNamed("new")
      assert.deepStrictEqual(yield* Effect.replicateEffect(ask, 2), ["old", "old"], "a young connection is kept")
      const now = performance.now.bind(performance)
      const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 20_000)
      yield* Effect.addFinalizer(() => Effect.sync(() => clock.mockRestore()))
      assert.deepStrictEqual(yield* Effect.replicateEffect(ask, 3), ["old", "new", "new"])
    }).pipe(Effect.provide(layerKeptHttp)) as any)
}
