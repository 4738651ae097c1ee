import { EventEmitter } from "node:events"
import { setImmediate } from "node:timers/promises"
import { afterEach, beforeEach, expect, it, vi } from "vitest"
import { answerBudgetBytes, Exchange, Load } from "../../../src/rollup/rpc/Load.ts"
import {
  AnswerTooLarge,
  HeldAnswer,
  maxHeldBytes,
  NoRoomForAnswer,
  StreamedAnswer
} from "../../../src/rollup/rpc/NodeAnswer.ts"

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }))
afterEach(() => void vi.useRealTimers())

/** A STAND-IN for undici's controller of a request. */
const makeController = () => ({
  state: "flowing",
  pause() {
    this.state = "paused"
  },
  resume() {
    this.state = "flowing"
  },
  abort() {
    this.state = "aborted"
  }
})

/** A STAND-IN for the response to a client. */
class Client extends EventEmitter {
  seen = { status: 0, body: "", state: "open" }
  hasRoom = true
  writeHead = (status) => (this.seen.status = status, this.headersSent = true, this)
  write = (bytes) => (this.seen.body += bytes, this.hasRoom)
  end = () => this.seen.state = "ended"
}

const begin = (answer) => {
  const controller = makeController()
  answer.onRequestStart(controller)
  answer.onResponseStart(controller, 201, {})
  /** Receives a chunk, and returns the state of the node's response. */
  const receive = (chunk) => (answer.onResponseData(controller, chunk), controller.state)
  return { answer, controller, receive }
}

const bytes = (length) => Buffer.alloc(length)

const holdFor = (load) => {
  const exchange = new Exchange(load, new Client())
  return { ...begin(new HeldAnswer(exchange)), end: () => (exchange.onProcessed(), exchange.onClosed()) }
}

it("a streamed answer follows the client's pace", async () => {
  const client = new Client()
  const { answer, controller, receive } = begin(new StreamedAnswer(client))
  expect(receive("ab")).toBe("flowing")
  client.hasRoom = false
  expect(receive("cd")).toBe("paused")
  client.emit("drain")
  expect(controller.state).toBe("flowing")
  answer.onResponseEnd()
  await answer.ended
  expect(client.seen).toEqual({ status: 201, body: "abcd", state: "ended" })
})

it("skips an informational response, and passes on no redirect and no cookie", () => {
  const names = ["content-type", "content-length", "content-encoding", "vary", "www-authenticate", "retry-after"]
  const passed = Object.fromEntries([...names, "access-control-allow-origin"].map((name) => [name, `a ${name}`]))
  const answer = new HeldAnswer()
  answer.onResponseStart(undefined, 199, { "access-control-max-age": "1" })
  answer.onResponseStart(undefined, 200, { ...passed, location: "/", "set-cookie": "a", "x-vary": "a", "vary-x": "a" })
  expect([answer.status, answer.headers]).toEqual([200, passed])
})

it("a held answer fails one byte beyond its limit", async () => {
  const { answer, receive } = holdFor(new Load())
  expect([receive(bytes(maxHeldBytes)), receive(bytes(1))]).toEqual(["flowing", "aborted"])
  await expect(answer.ended).rejects.toBeInstanceOf(AnswerTooLarge)
})

it("beyond the budget, one large answer goes on, the others wait in turn, and small ones pass", () => {
  const load = new Load()
  const [first, second, third, small] = Array.from({ length: 4 }, () => holdFor(load))
  const states = () => [second, third].map(({ controller }) => controller.state)
  expect([first, second, third].map(({ receive }) => receive(bytes(answerBudgetBytes)))).toEqual([
    "flowing",
    "flowing",
    "paused"
  ])
  expect([first.receive(bytes(1)), small.receive(bytes(10_000))]).toEqual(["paused", "flowing"])
  second.end()
  expect([first.controller.state, ...states()]).toEqual(["flowing", "flowing", "flowing"])
  for (const { end } of [first, third, small]) end()
  expect(load).toEqual(new Load())
})

it.each([
  ["before it began", ["cancel", "onRequestStart"], "aborted"],
  ["while it runs", ["onRequestStart", "cancel"], "aborted"],
  ["only until its end", ["onRequestStart", "onResponseEnd", "cancel"], "flowing"]
])("a request can be cancelled %s", (_, calls, expected) => {
  const answer = new HeldAnswer()
  answer.ended.catch(() => {})
  const controller = makeController()
  for (const name of calls) answer[name](name === "cancel" ? undefined : controller)
  expect(controller.state).toBe(expected)
})

/** Says how an answer has ended so far. */
const endOf = (answer) => Promise.race([answer.ended.then(() => "complete", (error) => error), setImmediate("open")])

/** Holds an answer for a STAND-IN for an exchange that has `hasRoom`, and that has held `answerBytes` before. */
const holdIn = (changes) => {
  const exchange = {
    answerBytes: 0,
    hasRoom: true,
    buffers: [],
    allocate: (maxByteLength) => exchange.buffers[exchange.buffers.push(new ArrayBuffer(0, { maxByteLength })) - 1],
    holdAnswerBytes: (_, resume, onTimeout) => Object.assign(exchange, { resume, onTimeout }).hasRoom,
    ...changes
  }
  return { ...begin(new HeldAnswer(exchange)), exchange }
}

it("a streamed answer without a body still has its status", async () => {
  const client = new Client()
  const { answer } = begin(new StreamedAnswer(client))
  answer.onResponseEnd()
  expect([await endOf(answer), client.seen]).toEqual(["complete", { status: 201, body: "", state: "ended" }])
})

it.each([[[]], [["a"]], [["a", "bc", "d"]]])("the body of the chunks %j can be read repeatedly", (chunks) => {
  const { answer, receive } = begin(new HeldAnswer())
  for (const chunk of chunks) expect(receive(Buffer.from(chunk))).toBe("flowing")
  expect([`${answer.body}`, answer.body === answer.body]).toEqual([chunks.join(""), true])
})

it("from 1 MiB on, a client's answer is held in one buffer of its exchange", () => {
  const { answer, exchange, receive } = holdIn()
  const chunks = [Buffer.from("a"), Buffer.alloc(2 ** 20 - 2, "b"), Buffer.from("c"), Buffer.from("de")]
  expect(chunks.map((chunk) => (receive(chunk), exchange.buffers.length))).toEqual([0, 0, 1, 1])
  expect([answer.body.equals(Buffer.concat(chunks)), answer.body.buffer === exchange.buffers[0]]).toEqual([true, true])
})

it("the limit of 64 MiB covers all answers of an exchange, and one answer of lignum's own", async () => {
  const forClient = holdIn({ answerBytes: 64 * 2 ** 20 - 1, hasRoom: false })
  expect([forClient.receive(bytes(1)), forClient.receive(bytes(2))]).toEqual(["paused", "aborted"])
  const own = begin(new HeldAnswer())
  const states = [...Array(64).fill(bytes(2 ** 20)), bytes(1)].map(own.receive)
  expect(states).toEqual([...Array(64).fill("flowing"), "aborted"])
  const errors = await Promise.all([forClient.answer, own.answer].map(endOf))
  expect(errors).toStrictEqual(Array(2).fill(new AnswerTooLarge("the answer exceeds the limit of 64 MiB")))
})

it.each([
  ["the node's error", true, Error],
  ["the lack of room after a pause", false, NoRoomForAnswer]
])("an answer that breaks off fails with %s", async (_, hasRoom, kind) => {
  const { answer, controller, exchange, receive } = holdIn({ hasRoom })
  receive(bytes(1))
  exchange.resume()
  answer.onResponseError(controller, new Error("reset"))
  answer.cancel()
  expect([(await endOf(answer)).constructor, controller.state]).toEqual([kind, "flowing"])
})

it("an answer whose wait times out is aborted for the lack of room", async () => {
  const { answer, controller, exchange, receive } = holdIn({ hasRoom: false })
  receive(bytes(1))
  exchange.onTimeout()
  expect([(await endOf(answer)).constructor, controller.state]).toEqual([NoRoomForAnswer, "aborted"])
})

it("a cancelled answer fails at once, and says why", async () => {
  const answer = new HeldAnswer()
  answer.cancel()
  expect(await endOf(answer)).toEqual(new Error("the answer is no longer needed"))
})
