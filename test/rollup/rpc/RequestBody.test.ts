/** The reading and the parsing of a request. The client is a STAND-IN. */
import { expect, it } from "vitest"
import { Load } from "../../../src/rollup/rpc/Load.ts"
import { parseLossless, parseRequest, readBody } from "../../../src/rollup/rpc/RequestBody.ts"
import { openExchange, receiveBody } from "./modelClient.ts"

const mebibyte = 2 ** 20
const refusal = (status, code, message) => expect.objectContaining({ status, code, message })
const tooLarge = refusal(413, -32_005, "the request has more than 5 MiB. Split the batch")
const noRoom = refusal(429, -32_005, "too many large requests already wait for the L2 node. Try again later")

const read = (exchange, ...chunks) => {
  const body = readBody(exchange)
  receiveBody(exchange, ...chunks)
  return body
}

const parse = (text, reserveRequestBytes = () => true) => parseRequest(Buffer.from(text), { reserveRequestBytes })

it("a body is its chunks in order", async () => {
  expect(`${await read(openExchange(), "ab", "c")}`).toBe("abc")
  expect(await read(openExchange())).toHaveLength(0)
})

it("a body may have 5 MiB, and one byte more is refused", async () => {
  const chunks = Array(5).fill(Buffer.alloc(mebibyte))
  expect((await read(openExchange(), ...chunks)).length).toBe(5 * mebibyte)
  expect(await read(openExchange(), ...chunks, " ").then(() => "read", (error) => error)).toEqual(tooLarge)
})

it("a body that is announced as too large is refused at its first byte", async () => {
  const announcing = (size) => openExchange({ headers: { "content-length": `${size}` } })
  expect(`${await read(announcing(5 * mebibyte), "{")}`).toBe("{")
  await expect(read(announcing(5 * mebibyte + 1), "{")).rejects.toEqual(tooLarge)
})

it("a body that exceeds the shared budget is refused, and its rest is not counted", async () => {
  const load = Object.assign(new Load(), { requestBytes: 64 * mebibyte - 10 })
  const body = read(openExchange({}, load), Buffer.alloc(2 ** 14 + 4), "7 bytes", "1")
  expect(await body.then(() => "read", (error) => error)).toEqual(noRoom)
  expect(load.requestBytes).toBe(64 * mebibyte - 6)
})

it("reading fails if the client's connection does", async () => {
  const exchange = openExchange()
  const body = readBody(exchange)
  exchange.request.emit("error", new Error("aborted"))
  receiveBody(exchange)
  await expect(body).rejects.toThrow("aborted")
})

it("a call and a batch of one call are told apart", () => {
  expect(parse(`{"id":1}`)).toEqual({ isBatch: false, calls: [{ id: 1 }] })
  expect(parse(`[{"id":1}]`)).toEqual({ isBatch: true, calls: [{ id: 1 }] })
})

it("parsing reserves twice the text and 64 bytes for each value, and is refused without that room", () => {
  const reserved = []
  parse(`[{"a":[1,2]},{}]`, (bytes) => reserved.push(bytes))
  expect(reserved).toEqual([2 * 16 + 7 * 64])
  expect(() => parse("{}", () => false)).toThrow(noRoom)
})

it("a request may have 500,000 values", () => {
  const withValues = (count) => `{"a":"${",".repeat(count - 2)}"}`
  expect(parse(withValues(500_000)).calls).toHaveLength(1)
  const message = "the request has more than 500000 JSON values. Split the batch"
  expect(() => parse(withValues(500_001))).toThrow(refusal(413, -32_005, message))
})

it.each([["lists", "[0,", "]"], ["objects", `{"a":0,"b":`, "}"]])("%s may be nested 64 levels deep", (_, open, end) => {
  const nested = (depth) => `{"a":0,"b":${open.repeat(depth - 1)}0${end.repeat(depth - 1)}}`
  expect(parse(nested(64)).calls).toHaveLength(1)
  expect(() => parse(nested(65))).toThrow(refusal(400, -32_600, "the request is nested more than 64 levels deep"))
})

it("a text that is no JSON, no call and no batch of calls is refused", () => {
  for (const text of ["", "{", "{} {}"]) {
    expect(() => parse(text)).toThrow(refusal(400, -32_700, "the request is no JSON in UTF-8"))
  }
  const noCall = refusal(400, -32_600, "the request is neither a JSON object nor a list of objects")
  for (const text of ["[]", "null", "1.5", `"safe"`, "[{},1]", "[{},1.5]", "[[{}]]"]) {
    expect(() => parse(text), text).toThrow(noCall)
  }
})

it("a number that is no safe integer keeps its digits at every position", () => {
  for (const number of ["9007199254740993", "-9007199254740993", "1.50", "10.50", "1E400"]) {
    for (const text of [number, `[${number}]`, `[0,${number}]`, `{"a":${number}}`, `{"a": \n${number}}`]) {
      expect(JSON.stringify(parseLossless(text))).toBe(text.replace(/\s/g, ""))
    }
  }
  expect(parseLossless(`[1.5,9007199254740991,"a",null]`).slice(1)).toEqual([9_007_199_254_740_991, "a", null])
})
