/** The sockets and the responses are STAND-INS. */
import { EventEmitter } from "node:events"
import { setImmediate } from "node:timers/promises"
import { expect, it } from "vitest"
import { Connections } from "../../../src/rollup/rpc/Connections.ts"

const open = (max) => {
  const connections = new Connections(max)
  const sockets = []
  const closed = []
  const connect = () => {
    const socket = Object.assign(new EventEmitter(), {
      state: "open",
      destroy: () => Object.assign(socket, { state: "cut" }),
      destroySoon: () => socket.state = "ending"
    })
    sockets.push(socket)
    connections.onConnection(socket)
    return socket
  }
  /** Begins a response. If it has a name, `closed` gets that name at its end. */
  const respond = (socket, name) => {
    const response = Object.assign(new EventEmitter(), { req: { socket }, shouldKeepAlive: true })
    connections.track(response, name && (() => closed.push(name)))
    return response
  }
  /** Begins the stop, and returns a function that says whether it has ended. */
  const drain = () => {
    const drained = connections.drain().then(() => true)
    return () => Promise.race([drained, setImmediate(false)])
  }
  return { closed, connect, drain, respond, states: () => sockets.map(({ state }) => state) }
}

it("a connection too many closes the one that has been idle for longest, and never a busy one", () => {
  const { connect, respond, states } = open(3)
  const [busy, done] = Array.from({ length: 3 }, connect)
  respond(busy)
  respond(done).emit("close")
  expect(states()).toEqual(["open", "open", "open"])
  connect()
  expect(states()).toEqual(["open", "open", "cut", "open"])
  connect()
  expect(states()).toEqual(["open", "cut", "cut", "open", "open"])
})

it("a new connection is closed if all others are busy, also with the rest of a pipeline", () => {
  const { connect, respond, states } = open(1)
  const pipelining = connect()
  const first = respond(pipelining)
  const second = respond(pipelining)
  first.emit("close")
  connect()
  expect(states()).toEqual(["open", "cut"])
  second.emit("close")
  connect()
  expect(states()).toEqual(["cut", "cut", "open"])
})

it("a closed connection frees its place, and may report its end after it was cut", () => {
  const { connect, states } = open(1)
  connect().emit("close")
  const second = connect()
  expect(states()).toEqual(["open", "open"])
  connect()
  second.emit("close")
  connect()
  expect(states()).toEqual(["open", "cut", "cut", "open"])
})

it("each response is reported once, when it is sent or when its connection closes", () => {
  const { closed, connect, respond } = open(1)
  const socket = connect()
  const [sent, cut] = ["sent", "cut", undefined, "queued"].map((name) => respond(socket, name))
  sent.emit("close")
  expect(closed).toEqual(["sent"])
  socket.emit("close")
  cut.emit("close")
  for (const name of [undefined, "too late"]) respond(socket, name)
  expect(closed).toEqual(["sent", "cut", "queued", "too late"])
})

it("a stop without connections ends at once", async () => expect(await open(1).drain()()).toBe(true))

it("a stop cuts the idle connections, and ends the others after their last response", async () => {
  const { connect, drain, respond, states } = open(2)
  const idle = connect()
  const busy = connect()
  const responses = [respond(busy), respond(busy), respond(busy)]
  const isDrained = drain()
  expect(responses.map(({ shouldKeepAlive }) => shouldKeepAlive)).toEqual([true, true, false])
  idle.emit("close")
  for (const response of responses) {
    expect(states()).toEqual(["cut", "open"])
    response.emit("close")
  }
  expect([states(), await isDrained()]).toEqual([["cut", "ending"], false])
  busy.emit("close")
  expect(await isDrained()).toBe(true)
})
