/** Counts the bulk work that a server does while one urgent request waits. */
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { connect } from "node:net"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { answer, answerBytes, answerLines, streamLimits } from "../../../src/platform/net/JsonAnswers.ts"

const readers = 200
const page = Array.from({ length: 64 }, () => "x".repeat(100))

it.live.each([
  ["pages", (pull) => answerLines(Stream.fromIterableEffectRepeat(Effect.as(pull, page)), String), readers],
  ["parts of files", (pull) => answerBytes(Stream.fromEffectRepeat(Effect.as(pull, new Uint8Array(100)))), 2 * readers]
])("an urgent request waits for fewer %s than there are readers", ([, bulk, most]) =>
  Effect.gen(function*() {
    let pulled = 0
    const routes = Layer.merge(
      HttpRouter.add("GET", "/bulk", bulk(Effect.sync(() => pulled++))),
      HttpRouter.add("GET", "/urgent", answer(Effect.sync(() => pulled), Number))
    )
    // The readers fill the server.
    const url = yield* listenHttp(routes, { host: "127.0.0.1", port: 0 }, { ...streamLimits, connections: readers })
    let served = 0
    const sockets = Array.from({ length: readers }, () => connect(new URL(url).port, "127.0.0.1").on("error", () => {}))
    yield* Effect.addFinalizer(() => Effect.sync(() => sockets.forEach((socket) => socket.destroy())))
    for (const socket of sockets)
      socket.once("data", () => served++).resume().write("GET /bulk HTTP/1.1\r\nHost: a\r\n\r\n")
    yield* Effect.promise(() => expect.poll(() => served, { timeout: 20_000 }).toBe(readers))

    const before = pulled
    const atAnswer = yield* Effect.promise(async () => (await fetch(`${url}/urgent`)).json())
    expect(atAnswer - before).toBeLessThan(most / 2)
  }))
