/** The budgets of memory, counted without the bytes themselves. The clients are STAND-INS. */
import { afterEach, beforeEach, expect, it, vi } from "vitest"
import { Exchange, Load } from "../../../src/rollup/rpc/Load.ts"

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }))
afterEach(() => void vi.useRealTimers())

const mebibyte = 2 ** 20
/** The bytes of each request and answer that no budget counts. */
const free = 2 ** 14
const budget = 32 * mebibyte

const open = () => {
  const load = new Load()
  const events = []
  const begin = (name, socket = {}) => {
    const exchange = new Exchange(load, { socket })
    const note = (event) => () => events.push(`${name} ${event}`)
    const hold = (bytes) => exchange.holdAnswerBytes(bytes, note("resumed"), note("timed out"))
    return Object.assign(exchange, { hold, end: () => (exchange.onClosed(), exchange.onProcessed()) })
  }
  /** Fills the budget to the last byte, and the place beside it. */
  const fill = () => {
    const within = begin("within")
    const beside = begin("beside")
    expect([within.hold(budget + free), beside.hold(2 * mebibyte)]).toEqual([true, true])
    return { beside, within }
  }
  return { begin, events, fill, load }
}

it("requests share 64 MiB, and the first 16 KiB of each are free", () => {
  const { begin, load } = open()
  const large = begin()
  const small = begin()
  const sizes = [free + 1, 64 * mebibyte, 64 * mebibyte - 1, 1]
  expect(sizes.map((bytes) => large.reserveRequestBytes(bytes))).toEqual([true, false, true, false])
  expect([free - 1, 2, 1, 1].map((bytes) => small.reserveRequestBytes(bytes))).toEqual([true, false, true, false])
  expect([load.requests, load.requestBytes]).toEqual([2, 64 * mebibyte])
  large.end()
  expect([load.requests, load.requestBytes, small.reserveRequestBytes(1)]).toEqual([1, 0, true])
})

it.each([["onClosed", "onProcessed"], ["onProcessed", "onClosed"]])(
  "an exchange keeps its share after %s, and returns it after %s",
  (first, second) => {
    const { begin, load } = open()
    const exchange = begin()
    exchange.reserveRequestBytes(free + 3)
    for (const bytes of [free + 1, 4]) exchange.hold(bytes)
    const buffer = exchange.allocate(8)
    buffer.resize(8)
    const use = () => [load.requests, load.requestBytes, load.answerBytes, buffer.byteLength]
    exchange[first]()
    expect([use(), exchange.answerBytes]).toEqual([[1, 3, 5, 8], free + 5])
    exchange[second]()
    expect(use()).toEqual([0, 0, 0, 0])
  }
)

it("a client's hang-up cancels the current step, and each later one at once", () => {
  const exchange = open().begin()
  const cancelled = []
  for (const step of ["earlier", "current"]) exchange.cancelOnClose(() => cancelled.push(step))
  expect(cancelled).toEqual([])
  exchange.onClosed()
  exchange.cancelOnClose(() => cancelled.push("later"))
  expect(cancelled).toEqual(["current", "later"])
})

it("answers share 32 MiB, beside one that may have any size", () => {
  const { beside, within } = open().fill()
  expect([beside.hold(2 * budget), within.hold(0), within.hold(1)]).toEqual([true, true, false])
})

it("only answers under 1 MiB may use 8 MiB more, and those of up to 16 KiB never wait", () => {
  const full = open()
  const other = open()
  for (const { fill } of [full, other]) fill()
  const growing = other.begin()
  expect([growing.hold(mebibyte - 1), growing.hold(1)]).toEqual([true, false])
  const sizes = [...Array(16).fill(mebibyte / 2 + free), free + 1, free]
  expect(sizes.map((bytes) => full.begin().hold(bytes))).toEqual([...Array(16).fill(true), false, true])
})

it("one client that does not read the largest answer makes no other answer wait", () => {
  const { begin } = open()
  expect([2 * budget, mebibyte, mebibyte].map((bytes) => begin().hold(bytes))).toEqual([true, true, true])
})

it("a pipelined answer waits, and leaves the place beside the budget to another one", () => {
  const { begin } = open()
  expect([begin("pipelined", null).hold(2 * budget), begin().hold(2 * budget)]).toEqual([false, true])
})

it("all waiting answers resume once they have room, and do not time out then", () => {
  const { begin, events, fill, load } = open()
  const { within } = fill()
  expect(["first", "second"].map((name) => begin(name).hold(mebibyte))).toEqual([false, false])
  begin("unrelated").end()
  expect(events).toEqual([])
  within.end()
  vi.runAllTimers()
  expect([events, load.waiting.size]).toEqual([["first resumed", "second resumed"], 0])
})

it("the oldest waiting answer gets the place beside the budget, and the others wait 10 seconds anew", () => {
  const { begin, events, fill } = open()
  const { beside } = fill()
  for (const name of ["first", "second"]) begin(name).hold(mebibyte)
  vi.advanceTimersByTime(9_999)
  beside.end()
  vi.advanceTimersByTime(9_999)
  begin("unrelated").end()
  expect(events).toEqual(["first resumed"])
  vi.advanceTimersByTime(1)
  expect(events).toEqual(["first resumed", "second timed out"])
})

it("a waiting answer has one timeout, and none after its exchange has ended", () => {
  const { begin, events, fill, load } = open()
  fill()
  const twice = begin("twice")
  const ended = begin("ended")
  for (const exchange of [twice, twice, ended]) exchange.hold(mebibyte)
  ended.end()
  vi.runAllTimers()
  expect([events, load.waiting.size]).toEqual([["twice timed out"], 1])
})
