// @module-tag realtime
/** The proxy and its relay over real sockets. The L2 node and the tags are STAND-INS, and `safe` is unknown. */
import { expect, it } from "@effect/vitest"
import { Effect, Result, Schema } from "effect"
import { once } from "node:events"
import { createServer, request } from "node:http"
import { Exchange, Load } from "../../../src/rollup/rpc/Load.ts"
import { NodeRelay } from "../../../src/rollup/rpc/NodeRelay.ts"
import { RpcProxy } from "../../../src/rollup/rpc/RpcProxy.ts"
import { call, post, startModelNode } from "./modelNode.ts"

const finalized = Result.succeed({ height: 6, confirm: async () => Result.succeed(6) })
const tags = { resolve: async (tag) => tag === "finalized" ? finalized : Result.fail("safe is unknown") }

const start = Effect.gen(function*() {
  const node = yield* startModelNode
  const relay = new NodeRelay(new URL(`${node.url.replace("//", "//user:secret@")}/rpc?key=7`))
  const proxy = new RpcProxy(relay, tags)
  const outcomes = []
  const server = createServer((_, response) => {
    const exchange = new Exchange(new Load(), response)
    response.on("close", () => exchange.onClosed())
    outcomes.push(proxy.answer(exchange, "/"))
  })
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.promise(() => (server.close().closeAllConnections(), relay.close())))
  return { node, relay, outcome: Effect.promise(() => outcomes[0]), url: `http://127.0.0.1:${server.address().port}` }
})

const at = (tag) => call("eth_getBalance", "0x1", tag)

it.effect.each([
  ["a call without a tag", at("latest"), "passed", at("latest"), "gzip"],
  ["a call with a tag", at("finalized"), "replaced", at("0x6"), "gzip"],
  ["a batch with a tag, whose answer the proxy may have to read,", [at("finalized")], "replaced", [at("0x6")]],
  ["a request of exactly 5 MiB", JSON.stringify(at("0x1")).padEnd(5_242_880), "passed", at("0x1"), "gzip"]
])(
  "%s reaches the node's URL without the node's password",
  ([, sent, expected, received, encoding]) =>
    Effect.gen(function*() {
      const { node, outcome, url } = yield* start
      expect((yield* post(url, sent, { "accept-encoding": "gzip" })).status).toBe(200)
      const [{ body, headers, url: path }] = node.requests
      expect([yield* outcome, JSON.parse(body), path]).toEqual([expected, received, "/rpc?key=7"])
      expect([headers["accept-encoding"], headers.authorization]).toEqual([encoding, undefined])
    })
)

it.effect.each([[200, 200], [399, 200], [400, 400]])(
  "a call with an unknown tag gets only a plain error, and the node's status %i becomes %i",
  ([nodeStatus, expected]) =>
    Effect.gen(function*() {
      const { node, outcome, url } = yield* start
      node.intercept = (_, response) => response.writeHead(nodeStatus, { "content-encoding": "gzip" }).end("packed")
      const { json, status } = yield* post(url, at("safe"))
      expect([yield* outcome, status]).toEqual(["tag_unknown", expected])
      expect(json).toEqual({ jsonrpc: "2.0", id: 1, error: { code: -32_002, message: "safe is unknown" } })
    })
)

it.effect("lignum's own check has the node's password, and its failure does not show that password", () =>
  Effect.gen(function*() {
    const { node, relay } = yield* start
    expect(yield* relay.call(Schema.String, "eth_chainId", [])).toBe("0x385")
    expect(node.requests[0].headers.authorization).toBe(`Basic ${btoa("user:secret")}`)
    const { message } = yield* Effect.flip(relay.call(Schema.Number, "eth_chainId", []))
    expect(message).toContain("eth_chainId")
    expect(message).not.toContain("secret")
    expect(node.requests).toHaveLength(2)
  }))

it.effect("a client that hangs up cancels its request to the node", () =>
  Effect.gen(function*() {
    const { node, outcome, url } = yield* start
    const closed = Promise.withResolvers()
    const sent = request(url, { method: "POST" }).on("error", () => {})
    node.intercept = (_, response) => response.on("close", closed.resolve) && sent.destroy()
    sent.end(JSON.stringify(at("latest")))
    yield* Effect.promise(() => closed.promise)
    expect(yield* outcome).toBe("node_failed")
  }))
