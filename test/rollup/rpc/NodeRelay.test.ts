// @module-tag realtime
/** The relay over real sockets. The L2 node and the clients are STAND-INS. */
import { Effect, Fiber, Schema } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { text } from "node:stream/consumers"
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest"
import { NodeRelay } from "../../../src/rollup/rpc/NodeRelay.ts"
import { openExchange } from "./modelClient.ts"

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }))
afterEach(() => void vi.useRealTimers())

const start = async (respond = (response) => response.end(`{"result":"0x1"}`)) => {
  const requests = []
  const server = createServer(async (request, response) => {
    const { headers: { connection: _, "content-length": _length, host: _host, ...headers }, method, url } = request
    requests.push({ method, url, headers, body: await text(request) })
    respond(response)
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  const relay = new NodeRelay(new URL(`http://user:secret@127.0.0.1:${server.address().port}/rpc?key=7`))
  onTestFinished(() => (server.close().closeAllConnections(), relay.close()))
  return { relay, requests }
}

/** Starts a node that does not answer by itself. `held` resolves to its response to the first request. */
const startHolding = async () => {
  const { promise: held, resolve } = Promise.withResolvers()
  return { ...await start(resolve), held }
}

const ownCall = (relay) => relay.call(Schema.String, "eth_getCode", ["0x1"])

it("the node gets a client's method and only its listed headers, and compresses only where it may", async () => {
  const { relay, requests } = await start()
  const names = ["content-type", "accept", "authorization", "x-api-key", "origin", "user-agent"]
  const preflight = ["access-control-request-method", "access-control-request-headers"]
  const listed = Object.fromEntries([...names, ...preflight].map((name) => [name, `a ${name}`]))
  const compressing = { ...listed, "accept-encoding": "gzip" }
  const client = () =>
    openExchange({ method: "OPTIONS", headers: { ...compressing, "cookie": "a", "x-forwarded-for": "10.0.0.1" } })
  await relay.stream(client(), "a body")
  for (const mayCompress of [true, false]) await relay.fetch(client(), "a body", mayCompress)
  await relay.lookUp(client(), "a body")
  await relay.fetch(openExchange({ method: "OPTIONS" }), "a body", true)
  const request = (headers) => ({ method: "OPTIONS", url: "/rpc?key=7", headers, body: "a body" })
  expect(requests).toEqual([compressing, compressing, listed, listed, {}].map(request))
})

it("an answer of many reads arrives intact, and only a streamed one goes to the client", async () => {
  const body = `${Array.from(Array(20_000).keys())}`
  const { relay } = await start((response) => response.writeHead(201).end(body))
  const streaming = openExchange()
  const holding = openExchange()
  await relay.stream(streaming, "")
  const held = await Promise.all([relay.fetch(holding, "", false), relay.lookUp(holding, "")])
  vi.advanceTimersByTime(1_000)
  expect([streaming.response.status, streaming.response.text === body]).toEqual([201, true])
  expect(held.map((answer) => [answer.status, `${answer.body}` === body])).toEqual([[201, true], [201, true]])
  expect([holding.answerBytes, holding.response.headersSent]).toEqual([2 * body.length, false])
})

it("lignum's own call is one JSON-RPC request with the node's password", async () => {
  const { relay, requests } = await start()
  expect(await Effect.runPromise(ownCall(relay))).toBe("0x1")
  expect(requests).toEqual([{
    method: "POST",
    url: "/rpc?key=7",
    headers: { "content-type": "application/json", "authorization": `Basic ${btoa("user:secret")}` },
    body: `{"jsonrpc":"2.0","id":1,"method":"eth_getCode","params":["0x1"]}`
  }])
})

it.each([
  ["an error", (response) => response.end(`{"error":{"message":"busy"}}`), "busy"],
  ["a refusal", (response) => response.writeHead(401).end("no"), "status 401, and no JSON-RPC: no"],
  ["a result of another type", (response) => response.end(`{"result":1}`), "Expected string"],
  ["a closed connection", (response) => response.destroy(), "other side closed"]
])("lignum's own call fails after %s, and is not repeated", async (_, respond, reason) => {
  const { relay, requests } = await start(respond)
  const fault = await Effect.runPromise(Effect.flip(ownCall(relay)))
  expect([fault.reason, requests.length]).toEqual([expect.stringContaining(`eth_getCode failed: ${reason}`), 1])
})

it("an interruption of lignum's own call closes its request", async () => {
  const { held, relay } = await startHolding()
  const fiber = Effect.runFork(ownCall(relay))
  const response = await held
  await Effect.runPromise(Fiber.interrupt(fiber))
  if (!response.closed) await once(response, "close")
  expect(response.writableEnded).toBe(false)
})

it("the request of a client that has hung up fails", async () => {
  const { relay } = await start()
  const exchange = openExchange()
  exchange.onClosed()
  await expect(relay.fetch(exchange, "", false)).rejects.toThrow("no longer needed")
})

it("the headers of a held answer go ahead once it has lasted for a whole interval of 500 ms", async () => {
  const { held, relay } = await startHolding()
  const exchange = openExchange()
  const fetched = relay.fetch(exchange, "", false)
  const response = await held
  response.writeHead(200, { vary: "origin" }).write("a")
  while (exchange.answerBytes === 0) await new Promise(setImmediate)
  const sent = [999, 1].map((millis) => (vi.advanceTimersByTime(millis), exchange.response.headersSent))
  response.end("b")
  expect([`${(await fetched).body}`, sent]).toEqual(["ab", [false, true]])
  expect([exchange.response.headers, exchange.response.text]).toEqual([{ vary: "origin" }, ""])
})

it("the headers of a finished answer do not go ahead", async () => {
  const { relay } = await start()
  const exchange = openExchange()
  await relay.fetch(exchange, "", false)
  vi.advanceTimersByTime(1_000)
  expect(exchange.response.headersSent).toBe(false)
})

it("a closed relay has no timer, and sends nothing", async () => {
  const { relay, requests } = await start()
  await relay.close()
  await expect(relay.lookUp(openExchange(), "")).rejects.toThrow()
  expect([vi.getTimerCount(), requests]).toEqual([0, []])
})
