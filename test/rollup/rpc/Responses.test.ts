/** The responses that the proxy writes itself. The client and the node's answers are STAND-INS. */
import { gunzipSync } from "node:zlib"
import { expect, it } from "vitest"
import { Refusal, sendAnswer, sendHeadersAhead, sendRefusal, sendReplies } from "../../../src/rollup/rpc/Responses.ts"
import { heldAnswer, ModelResponse, openExchange } from "./modelClient.ts"

const result = (value) => ({ field: "result", value })

const send = (isBatch, replies, answer = heldAnswer("unchecked")) => {
  const exchange = openExchange()
  sendReplies(exchange, answer, isBatch, replies)
  return exchange.response
}

it.each([[undefined, null], [0, 0], ["a", "a"]])("the refusal of a call with the id %s has the id %s", (given, id) => {
  const response = new ModelResponse()
  sendRefusal(response, new Refusal(429, -32_005, "später"), given)
  const text = JSON.stringify({ jsonrpc: "2.0", id, error: { code: -32_005, message: "später" } })
  expect([response.status, response.text, response.isEnded]).toEqual([429, text, true])
  expect(response.headers).toEqual({ "content-type": "application/json", "content-length": text.length + 1 })
})

it("the node's answer is sent with its own status, headers and bytes", () => {
  const exchange = openExchange()
  sendAnswer(exchange, heldAnswer("packed", 307, { "content-encoding": "gzip" }))
  const { headers, isEnded, status, text } = exchange.response
  expect([status, text, isEnded]).toEqual([307, "packed", true])
  expect(headers).toEqual({ "content-encoding": "gzip", "content-length": 6 })
})

it("replies form one object or a list, and no reply forms an empty body", () => {
  const replies = [[1, result(Buffer.from(`"ä"`))], ["a", { field: "error", value: "{}" }]]
  const first = `{"jsonrpc":"2.0","id":1,"result":"ä"}`
  expect(send(false, replies.slice(0, 1)).text).toBe(first)
  expect(send(true, replies.slice(0, 1)).text).toBe(`[${first}]`)
  expect(send(true, replies).text).toBe(`[${first},{"jsonrpc":"2.0","id":"a","error":{}}]`)
  expect(send(true, [])).toMatchObject({ chunks: [], headers: { "content-length": 0 }, isEnded: true })
})

it.each([[204, 200], [399, 200], [400, 400]])(
  "replies turn the node's status %i into %i, and keep its headers but those of its body",
  (status, expected) => {
    const ofBody = { "content-type": "text/html", "content-encoding": "gzip", "content-length": "9" }
    const response = send(false, [[1, result("2")]], heldAnswer("unchecked", status, { ...ofBody, vary: "origin" }))
    expect([response.status, JSON.parse(response.text).result]).toEqual([expected, 2])
    expect(response.headers).toEqual({ "vary": "origin", "content-type": "application/json", "content-length": 35 })
  }
)

it("a result of at least 4 KiB is sent without a copy, and smaller pieces are joined", () => {
  const [small, large] = [4_095, 4_096].map((size) => Buffer.alloc(size, "1"))
  const { chunks, headers, text } = send(true, [[1, result(large)], [2, result(small)], [3, result(`${large}`)]])
  expect(chunks.map(({ length }) => length)).toEqual([34, 4_096, 35 + 4_095, 35 + 4_096, 2])
  expect([chunks[1] === large, chunks.every(Buffer.isBuffer)]).toEqual([true, true])
  expect([headers["content-length"], JSON.parse(text).map(({ id }) => id)]).toEqual([text.length, [1, 2, 3]])
  const lengthsFor = (size) => send(false, [[1, result("1".repeat(size))]]).chunks.map(({ length }) => length)
  expect([lengthsFor(4_096 - 34), lengthsFor(4_096 - 33)]).toEqual([[4_096], [4_096, 1]])
})

it.each([[2 ** 14, undefined], [2 ** 14 + 1, 30_000]])(
  "the reader of a held answer of %i bytes may stall for %s ms",
  (size, millis) => {
    for (const sendOne of [sendAnswer, sendReplies]) {
      const exchange = openExchange()
      exchange.holdAnswerBytes(size)
      sendOne(exchange, heldAnswer(""), true, [])
      expect(exchange.response.timeoutMillis).toBe(millis)
    }
  }
)

it.each([
  [200, undefined, true],
  [200, "gzip", true],
  [200, "br", false],
  [401, undefined, false]
])("the headers of an answer with the status %i and the encoding %s go ahead: %s", (status, encoding, isSent) => {
  const response = new ModelResponse()
  const headers = { vary: "origin", ...encoding && { "content-encoding": encoding } }
  const answer = heldAnswer("", status, { ...headers, "content-length": "9" })
  for (const _ of ["first", "again"]) sendHeadersAhead(response, answer)
  expect([response.headersSent, response.headers, response.chunks]).toEqual([isSent, isSent ? headers : {}, []])
})

it("an error that follows the headers of a compressed answer is compressed too", () => {
  const response = new ModelResponse()
  sendHeadersAhead(response, heldAnswer("", 200, { "content-encoding": "gzip" }))
  sendRefusal(response, new Refusal(502, -32_002, "broken off"), 1)
  const { error } = JSON.parse(gunzipSync(Buffer.concat(response.chunks)))
  expect([response.status, error.message]).toEqual([200, "broken off"])
})
