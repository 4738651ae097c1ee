import { EventEmitter } from "node:events"
import { afterEach, beforeEach, expect, it, vi } from "vitest"
import {
  answerBudgetBytes,
  Exchange,
  Load,
  maxWaitMillis,
  smallAnswerReserveBytes
} from "../../../src/rollup/rpc/Load.ts"
import {
  AnswerTooLarge,
  HeldAnswer,
  maxHeldBytes,
  NoRoomForAnswer,
  StreamedAnswer
} from "../../../src/rollup/rpc/NodeAnswer.ts"

beforeEach(() => void vi.useFakeTimers())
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

const holdFor = (load, response = new Client()) => {
  const exchange = new Exchange(load, response)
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

it("answers under 1 MiB pass a full budget, until their reserve is used", () => {
  const load = new Load()
  for (const _ of ["beside the budget", "waiting"]) holdFor(load).receive(bytes(answerBudgetBytes + 1e5))
  const count = Math.floor(smallAnswerReserveBytes / 1e6)
  const states = Array.from({ length: count + 1 }, () => holdFor(load).receive(bytes(1e6)))
  expect(states).toEqual([...Array(count).fill("flowing"), "paused"])
})

it("a wait ends only if the queue has not moved until the timeout", async () => {
  const load = new Load()
  const [first, second, third] = Array.from({ length: 3 }, () => holdFor(load))
  for (const { receive } of [first, second, third]) receive(bytes(answerBudgetBytes + 1e5))
  const states = () => [second, third].map(({ controller }) => controller.state)
  vi.advanceTimersByTime(maxWaitMillis - 1)
  first.end()
  vi.advanceTimersByTime(maxWaitMillis - 1)
  expect(states()).toEqual(["flowing", "paused"])
  vi.advanceTimersByTime(1)
  expect(states()).toEqual(["flowing", "aborted"])
  await expect(third.answer.ended).rejects.toBeInstanceOf(NoRoomForAnswer)
})

it("one client that does not read the largest answer makes no other answer wait", () => {
  const load = new Load()
  expect([maxHeldBytes, 1e6, 1e6].map((size) => holdFor(load).receive(bytes(size)))).toEqual(Array(3).fill("flowing"))
})

it("a pipelined answer does not make the one before it wait", () => {
  const load = new Load()
  const earlier = holdFor(load)
  const queued = holdFor(load, { socket: null })
  expect([queued.receive(bytes(2 * answerBudgetBytes)), earlier.receive(bytes(1e6))]).toEqual(["paused", "flowing"])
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
