// @module-tag realtime
/** The server over real sockets and in virtual time. The proxy and the monitor are STAND-INS. */
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { EventEmitter, once } from "node:events"
import { request } from "node:http"
import { connect } from "node:net"
import { text } from "node:stream/consumers"
import { listenRpc } from "../../../src/rollup/rpc/RpcServer.ts"

const test = (name, body) => it.effect(name, () => Effect.gen(body))

/** The proxy answers with the path, and the monitor with its own name. Both hold a request with the query `?hold`. */
const start = Effect.fnUntraced(function*(at = { host: "127.0.0.1", port: 0 }) {
  const events = new EventEmitter()
  const held = []
  const outcomes = []
  const respond = (response, body) =>
    response.req.url.endsWith("?hold") ? events.emit(`held ${held.push(response)}`) : response.end(body)
  const parts = {
    proxy: { answer: async ({ response }, path) => (respond(response, `proxy at ${path}`), "passed") },
    monitor: (_, response) => respond(response, "monitor"),
    hostNames: ["rpc.example"],
    onOutcome: (outcome) => outcomes.push(outcome)
  }
  const scope = yield* Scope.fork(yield* Effect.scope)
  const url = yield* Scope.provide(listenRpc(parts, at), scope)
  yield* Effect.addFinalizer(() => Effect.sync(() => held.forEach(({ req }) => req.socket.destroy())))
  /** Resolves to the status and the body, or to the code of the connection's error. */
  const begin = (method, path, headers = {}) =>
    once(request(url, { method, path, headers, agent: false }).end(), "response").then(
      async ([answer]) => [answer.statusCode, await text(answer)],
      ({ code }) => code
    )
  const send = (...words) => Effect.promise(() => begin(...words))
  /** Waits until so many requests are held, or until `answer` shows that they will not be. */
  const untilHeld = (count, answer) => Effect.promise(() => Promise.race([once(events, `held ${count}`), answer]))
  const stop = Effect.forkChild(Scope.close(scope, Exit.void), { startImmediately: true })
  return { begin, held, outcomes, send, stop, untilHeld, url }
})

const refusal = (status, message, code = -32_600) => [
  status,
  JSON.stringify({ jsonrpc: "2.0", id: null, error: { code, message } })
]

test("the proxy gets each POST and OPTIONS at its two paths, and the monitor gets each GET and HEAD", function*() {
  const { outcomes, send } = yield* start()
  for (const path of ["/", "/?key=/settled"]) expect(yield* send("POST", path)).toEqual([200, "proxy at /"])
  for (const path of ["/settled", "/settled/", "/settled?key", "/settled/?key"]) {
    expect(yield* send("POST", path)).toEqual([200, "proxy at /settled"])
  }
  const headers = { "host": "rpc.example", "content-encoding": "identity", "connection": "upgrade", "upgrade": "h2c" }
  expect(yield* send("OPTIONS", "/", headers)).toEqual([200, "proxy at /"])
  expect([yield* send("GET", "/readyz"), yield* send("HEAD", "/readyz")]).toEqual([[200, "monitor"], [200, ""]])
  expect(outcomes).toEqual(Array(7).fill("passed"))
})

test("a wrong host, a WebSocket, another method or path, and a compressed request are refused", function*() {
  const { outcomes, send } = yield* start()
  const wrongHost = `the request is refused, because it is for the host "other.example". ` +
    "If that name is yours, pass it with `--host-name`."
  const noSockets = "lignum rpc serves no WebSockets, because they would bypass its tags. Use an http:// URL, and poll"
  const compressed = "lignum rpc cannot read a compressed request. Send it uncompressed"
  const wrongPaths = ["/graphql", "/a/", "/a/settled", "/settled2", "/settled/a"]
  const cases = [
    [["GET", "/metrics", { host: "other.example" }], refusal(403, wrongHost)],
    [["GET", "/", { connection: "upgrade", upgrade: "h2c, WebSocket" }], refusal(400, noSockets)],
    [["PUT", "/"], refusal(405, "lignum rpc takes JSON-RPC only by POST")],
    [["POST", "/", { "content-encoding": "gzip" }], refusal(415, compressed)],
    ...wrongPaths.map((path) => [
      ["POST", path],
      refusal(404, "lignum rpc takes JSON-RPC only at the paths / and /settled")
    ])
  ]
  for (const [words, expected] of cases) expect(yield* send(...words)).toEqual(expected)
  expect(outcomes).toEqual(cases.map(() => "refused"))
})

test("beyond 1,024 requests under way, only the probes are answered, until a request ends", function*() {
  const { begin, held, outcomes, send, untilHeld, url } = yield* start()
  const pipelining = connect(new URL(url).port, "127.0.0.1").on("error", () => {})
  yield* Effect.addFinalizer(() => Effect.sync(() => pipelining.destroy()))
  pipelining.write("POST /?hold HTTP/1.1\r\nhost: localhost\r\ncontent-length: 0\r\n\r\n".repeat(1_023))
  yield* untilHeld(1_023, once(pipelining, "data"))
  const last = begin("POST", "/?hold")
  yield* untilHeld(1_024, last)
  const crowded = refusal(429, "1024 requests already wait for the L2 node. Try again later", -32_005)
  expect([held.length, yield* send("POST", "/"), outcomes.at(-1)]).toEqual([1_024, crowded, "refused"])
  expect(yield* send("GET", "/readyz")).toEqual([200, "monitor"])
  held.at(-1).end()
  yield* Effect.promise(() => last)
  expect(yield* send("POST", "/")).toEqual([200, "proxy at /"])
})

test("slow requests and silent connections have time limits, and a failed accept does not end the server", function*() {
  const { begin, held, send, untilHeld } = yield* start()
  yield* untilHeld(1, begin("POST", "/?hold"))
  const { server, timeout } = held[0].socket
  const { connectionsCheckingInterval, headersTimeout, keepAliveTimeout, requestTimeout } = server
  const limits = [headersTimeout, requestTimeout, connectionsCheckingInterval, keepAliveTimeout, timeout]
  expect(limits).toEqual([10_000, 30_000, 1_000, 120_000, 300_000])
  server.emit("error", new Error("accept ENOMEM"))
  expect(yield* send("POST", "/")).toEqual([200, "proxy at /"])
})

test("a stop takes no new request, lets those under way end, and cuts the rest after 10 seconds", function*() {
  const { begin, held, stop, untilHeld } = yield* start()
  const answers = []
  for (const method of ["POST", "GET", "POST"]) yield* untilHeld(answers.push(begin(method, "/?hold")), answers.at(-1))
  const { server } = held[0].socket
  const stopping = yield* stop
  yield* TestClock.adjust(9_999)
  expect([server.listening, ...held.map(({ socket }) => socket.destroyed)]).toEqual([false, false, false, false])
  for (const response of held.slice(0, 2)) response.end("in time")
  expect(yield* Effect.promise(() => Promise.all(answers.slice(0, 2)))).toEqual(Array(2).fill([200, "in time"]))
  yield* TestClock.adjust(1)
  expect(held[2].req.socket.destroyed).toBe(true)
  yield* Fiber.join(stopping)
  expect(yield* Effect.promise(() => answers[2])).toBe("ECONNRESET")
})

test("the URL names the address, and a port that is taken fails the start", function*() {
  const { url } = yield* start()
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/)
  const address = { host: "127.0.0.1", port: Number(new URL(url).port) }
  const { _tag, address: named, reason } = yield* Effect.flip(start(address))
  expect([_tag, named, reason]).toEqual(["ListenFailed", address, expect.stringMatching(/in use|EADDRINUSE/)])
})
