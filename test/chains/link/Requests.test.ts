import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema } from "effect"
import { HttpClient, HttpClientResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { askAnnouncements, askJoin, askServer, LinkHttp } from "../../../src/chains/link/Requests.ts"
import { whole } from "./whole.ts"

const server = "http://team.example:4600"

/** Answers each request in memory with a text, after a delay in milliseconds. */
const answerWith = (text, delay = 0) => {
  const respond = (request) => Effect.sync(() => HttpClientResponse.fromWeb(request, new Response(text)))
  const http = HttpClient.make((request) => delay ? Effect.delay(respond(request), delay) : respond(request))
  return Effect.provideService(LinkHttp, Layer.succeed(HttpClient.HttpClient, http))
}

it.effect.each([
  ["join.json", "256 KiB", askJoin, whole, 262_144],
  ["announcements", "4 MiB", askAnnouncements, [], 4_194_304]
])("a served %s may have %s, and no byte more", ([, , ask, json, maxBytes]) =>
  Effect.gen(function*() {
    const isAccepted = (bytes) => Effect.isSuccess(answerWith(JSON.stringify(json).padEnd(bytes))(ask(server)))
    expect([yield* isAccepted(maxBytes), yield* isAccepted(maxBytes + 1)]).toEqual([true, false])
  }))

it.effect("a served join.json sets no L1 provider, and no path but the default key folder", () =>
  Effect.gen(function*() {
    const join = yield* answerWith(JSON.stringify(whole))(askJoin(server))
    expect(join.registry).toBe(whole.registry)
    expect([join.l1.url, join.proving?.keys, join.proving?.setup]).toEqual([undefined, ["keys"], undefined])
  }))

it.effect.each([
  [9_999, 7],
  [10_001, "it took over 10 seconds"]
])("a request that takes %i ms gives %j", ([delay, expected]) =>
  Effect.gen(function*() {
    const asking = answerWith("7", delay)(askServer(server, "number", Schema.Int))
    const fiber = yield* Effect.forkChild(Effect.catch(asking, ({ reason }) => Effect.succeed(reason)))
    yield* TestClock.adjust(delay)
    expect(yield* Fiber.join(fiber)).toBe(expected)
  }))
