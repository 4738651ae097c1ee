// @module-tag realtime
/** The limits and the stop of `lignum rpc`, over real sockets. The L2 node and the readings of L1 are STAND-INS. */
import { assert } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { once } from "node:events"
import { request } from "node:http"
import { connect } from "node:net"
import { json as readJson } from "node:stream/consumers"
import { setTimeout } from "node:timers/promises"
import { maxConcurrency } from "../../../src/rollup/rpc/Load.ts"
import { maxHeldBytes } from "../../../src/rollup/rpc/NodeAnswer.ts"
import { maxValues } from "../../../src/rollup/rpc/RequestBody.ts"
import { call, forkOf, post, startModelNode, trueChain } from "./modelNode.ts"
import { start, test } from "./modelRpc.ts"

const slow = (block) => call("eth_call", {}, block)
const reply = (size = 1) => `{"id":1,"result":"${"a".repeat(size)}"}`

/** Makes the node hold each `eth_call`, and returns the held responses. */
const holdCalls = (node) => {
  const held = []
  node.intercept = (_, response, body) => body.includes("eth_call") && held.push(response)
  return held
}

const waitUntil = (isDone) =>
  Effect.promise(async () => {
    while (!isDone()) await setTimeout(5)
  })

/** Resolves to the response, unread, or to the error of the connection. */
const begin = (url, json) =>
  once(request(url, { method: "POST", agent: false }).end(JSON.stringify(json)), "response").then(
    ([got]) => got,
    (error) => error
  )

const sizeOf = async (response) => Buffer.concat(await Array.fromAsync(await response)).length

test("a client too many gets 429, no call is cut, and clients that pipeline and hang up leave no trace", function*() {
  const { get, node, url } = yield* start()
  const held = holdCalls(node)
  const body = JSON.stringify(slow("latest"))
  const pipelining = connect(new URL(url).port, "127.0.0.1")
  pipelining.write(`POST / HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`.repeat(24))
  yield* waitUntil(() => held.length === 24)
  const answers = []
  while (held.length < maxConcurrency) {
    for (let count = 0; count < 250; count++) answers.push(begin(url, slow("latest")))
    yield* waitUntil(() => held.length === 24 + answers.length)
  }
  for (const path of ["/", "/settled"]) assert.strictEqual((yield* post(url + path, call("eth_chainId"))).status, 429)
  assert.strictEqual(yield* get("/readyz"), "200 ready\n")

  pipelining.destroy()
  yield* waitUntil(() => held.slice(0, 24).every(({ closed }) => closed))
  for (let count = 0; count < 24; count++) answers.push(begin(url, slow("finalized")))
  yield* waitUntil(() => held.length === maxConcurrency + 24)
  for (const response of held) response.end(reply())
  const sizes = yield* Effect.promise(() => Promise.all(answers.map(sizeOf)))
  assert.deepStrictEqual(new Set(sizes), new Set([reply().length]))
})

test("large requests share a budget, small ones still pass, and the budget comes back", function*() {
  const { node, url } = yield* start()
  const held = holdCalls(node)
  const large = call("eth_call", { data: "0".repeat(5e6) }, "finalized")
  const answers = []
  for (const path of ["/", "/settled", "/", "/settled"]) {
    answers.push(begin(url + path, large))
    yield* waitUntil(() => held.length === answers.length)
  }
  const refused = yield* post(url, large)
  assert.deepStrictEqual([refused.status, refused.json.error.code], [429, -32_005])
  assert.strictEqual((yield* post(`${url}/settled`, call("eth_blockNumber"))).json.result, "0x6")
  for (const response of held) response.end(reply())
  yield* Effect.promise(() => Promise.all(answers.map(sizeOf)))
  node.intercept = (_, response, body) => body.includes("eth_call") && response.end(reply())
  assert.strictEqual((yield* post(url, large)).status, 200)
  assert.match((yield* post(url, call("m", "safe", Array(maxValues).fill(0)))).json.error.message, /500000 JSON values/)
})

test("an answer beyond the limit gets an error with the call's id, and large answers together all arrive", function*() {
  const { node, url } = yield* start()
  let answer = Buffer.from(reply(maxHeldBytes))
  node.intercept = (_, response, body) => body.includes("eth_call") && response.end(answer)
  const { json } = yield* post(`${url}/settled`, slow("latest"))
  assert.deepStrictEqual([json.id, json.error.code], [1, -32_005])
  answer = Buffer.from(reply(15e6))
  const sizes = Array.from({ length: 5 }, () => sizeOf(begin(url, slow("finalized"))))
  assert.deepStrictEqual(yield* Effect.promise(() => Promise.all(sizes)), Array(5).fill(answer.length))
})

test("a slow reader cuts no other call, although the node has a write deadline", function*() {
  const { node, url } = yield* start()
  const held = holdCalls(node)
  const large = Buffer.from(reply(4e7))
  const answerWith = Effect.fnUntraced(function*(body) {
    const answer = begin(`${url}/settled`, slow("latest"))
    yield* waitUntil(() => held.length > 0)
    const atNode = held.pop().end(body)
    return { atNode, response: yield* Effect.promise(() => answer) }
  })
  const unread = yield* answerWith(large)
  yield* Effect.promise(() => once(unread.response, "readable"))
  // A paused answer's headers go ahead, so its response begins.
  const waiting = yield* answerWith(Buffer.from(reply(6e7)))
  const small = yield* answerWith(reply(1e5))
  assert.strictEqual(yield* Effect.promise(() => sizeOf(small.response)), reply(1e5).length)
  // On a slow machine, the headers go ahead before the answer has filled the budget.
  const sent = () => 6e7 - waiting.atNode.socket._handle.writeQueueSize
  yield* waitUntil(() => sent() + large.length > 64 * 2 ** 20)
  // The node's deadline passes.
  waiting.atNode.destroy()
  assert.strictEqual(yield* Effect.promise(() => sizeOf(unread.response)), large.length)
  const { error, id } = yield* Effect.promise(() => readJson(waiting.response))
  assert.deepStrictEqual([id, error.code], [1, -32_005])
  assert.include(error.message, "Try again")
})

test("a stop lets calls and downloads end, takes no new call, and cuts the rest after ten seconds", function*() {
  const node = yield* startModelNode
  const scope = yield* Scope.make()
  const { url } = yield* Scope.provide(start("", node), scope)
  const held = holdCalls(node)
  const answers = []
  for (const [path, block] of [["/", "finalized"], ["/", "latest"], ["/settled", "latest"], ["/", "latest"]]) {
    answers.push(begin(url + path, slow(block)))
    yield* waitUntil(() => held.length === answers.length)
  }
  held[0].end(reply(2e7))
  yield* Effect.promise(() => answers[0])

  const stopping = yield* Effect.forkChild(Scope.close(scope, Exit.void), { startImmediately: true })
  assert.strictEqual((yield* Effect.promise(() => begin(url, call("eth_chainId")))).code, "ECONNREFUSED")
  for (const response of held.slice(1, 3)) response.end(reply())
  const sizes = yield* Effect.promise(() => Promise.all(answers.slice(0, 3).map(sizeOf)))
  assert.deepStrictEqual(sizes, [2e7, 1, 1].map((size) => reply(size).length))
  yield* TestClock.adjust("10 seconds")
  yield* Fiber.join(stopping)
  assert.strictEqual((yield* Effect.promise(() => answers[3])).code, "ECONNRESET")
})

test("the headers of a slow answer go ahead, and an error can still take the place of its body", function*() {
  const { node, url } = yield* start()
  const held = holdCalls(node)
  const asked = ["/", "/settled"].flatMap((path) =>
    [{}, { "content-encoding": "gzip" }].map((headers) => ({ path, headers }))
  )
  const answers = []
  for (const { headers, path } of asked) {
    answers.push(fetch(url + path, { method: "POST", body: JSON.stringify(slow("finalized")) }))
    yield* waitUntil(() => held.length === answers.length)
    held.at(-1).writeHead(200, headers).write("the first byte")
  }
  const begun = yield* Effect.promise(() => Promise.all(answers))
  node.follow(forkOf("a rollback", trueChain, 4, 1_000))
  for (const response of held) response.end()
  for (const answer of begun) assert.include((yield* Effect.promise(() => answer.json())).error.message, "another fork")
})
