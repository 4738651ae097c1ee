import { EventEmitter } from "node:events"
import { setImmediate } from "node:timers/promises"
import { expect, it } from "vitest"
import { NodeAnswer } from "../../../src/rollup/rpc/NodeAnswer.ts"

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
  writeHead = (status) => this.seen.status = status
  write = (bytes) => (this.seen.body += bytes, this.hasRoom)
  end = (bytes = "") => Object.assign(this.seen, { body: this.seen.body + bytes, state: "ended" })
  destroy = () => this.seen.state = "broken"
}

const begin = () => {
  const answer = new NodeAnswer()
  const controller = makeController()
  const client = new Client()
  answer.onRequestStart(controller)
  answer.onResponseStart(controller, 201, {})
  return { answer, client, controller, send: (text) => answer.onResponseData(controller, Buffer.from(text)) }
}

const complete = (answer) => answer.onResponseEnd()
const breakOff = (answer) => answer.onResponseError(undefined, new Error("reset"))
const plain = (answer, client) => answer.streamTo(client)
const checkedBy = (check) => (answer, client) => answer.streamChecked(client, check)
const checked = checkedBy(async () => true)

it.each([
  ["a whole answer", plain, complete, "abcd", "ended"],
  ["a broken connection if the node breaks off", plain, breakOff, "abcd", "broken"],
  ["the last byte after a passed check", checked, complete, "abcd", "ended"],
  ["no last byte after a failed check", checkedBy(async () => false), complete, "abc", "broken"],
  ["no last byte if the check throws", checkedBy(() => Promise.reject(new Error("down"))), complete, "abc", "broken"],
  ["no last byte if the node breaks off before the check", checked, breakOff, "abc", "broken"]
])("the client gets %s, whenever the streaming begins", async (_, stream, finish, body, state) => {
  for (const position of [0, 1, 2, 3]) {
    const { answer, client, send } = begin()
    const steps = [() => send("ab"), () => send("cd"), () => finish(answer)]
    for (const step of steps.toSpliced(position, 0, () => stream(answer, client))) step()
    await setImmediate()
    expect([client.seen, answer.isComplete]).toEqual([{ status: 201, body, state }, finish === complete])
  }
})

it.each([["plain", plain], ["checked", checked]])(
  "the node pauses beyond 64 KiB of a %s answer, and then follows the client's pace",
  (_, stream) => {
    const { answer, client, controller, send } = begin()
    const stateAfter = (step) => (step(), controller.state)
    expect(stateAfter(() => send("a".repeat(65_536)))).toBe("flowing")
    expect(stateAfter(() => send("a"))).toBe("paused")
    expect(stateAfter(() => stream(answer, client))).toBe("flowing")
    expect(stateAfter(() => send("a"))).toBe("flowing")
    client.hasRoom = false
    expect(stateAfter(() => send("a"))).toBe("paused")
    expect(stateAfter(() => client.emit("drain"))).toBe("flowing")
  }
)

it("skips an informational response, and passes on no redirect and no cookie", async () => {
  const names = ["content-type", "content-length", "content-encoding", "vary", "www-authenticate", "retry-after"]
  const passed = Object.fromEntries([...names, "access-control-allow-origin"].map((name) => [name, `a ${name}`]))
  const answer = new NodeAnswer()
  answer.onResponseStart(undefined, 199, { "access-control-max-age": "1" })
  answer.onResponseStart(undefined, 200, { ...passed, location: "/", "set-cookie": "a", "x-vary": "a", "vary-x": "a" })
  const { headers, status } = await answer.started
  expect({ headers, status }).toEqual({ headers: passed, status: 200 })
})

it("fails to start if the request fails", async () => {
  const answer = new NodeAnswer()
  breakOff(answer)
  await expect(answer.started).rejects.toThrow("reset")
})

it.each([
  ["of exactly the limit", 4, complete, ["abcd", "flowing"]],
  ["that exceeds the limit, and aborts the request", 3, complete, ["failed", "aborted"]],
  ["that breaks off", 4, breakOff, ["failed", "flowing"]]
])("reads a body %s", async (_, maxBytes, finish, [body, state]) => {
  const { answer, controller, send } = begin()
  controller.pause = () => controller.state = controller.state === "aborted" ? "aborted" : "paused"
  send("ab")
  const reading = answer.read(maxBytes).then(String, () => "failed")
  send("cd")
  finish(answer)
  expect([await reading, controller.state]).toEqual([body, state])
})

it.each([
  ["before it began", ["cancel", "onRequestStart"], "aborted"],
  ["while it runs", ["onRequestStart", "cancel"], "aborted"],
  ["only until its end", ["onRequestStart", "onResponseEnd", "cancel"], "flowing"]
])("a request can be cancelled %s", (_, calls, expected) => {
  const answer = new NodeAnswer()
  const controller = makeController()
  for (const name of calls) answer[name](controller)
  expect(controller.state).toBe(expected)
})
