/** One server's relay in virtual time, with real signatures. L1 and the other servers are STAND-INS in memory. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Logger } from "effect"
import { HttpClient, HttpClientResponse, HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { decodeAnnouncement } from "../../../src/chains/link/Announcement.ts"
import { emptyListing } from "../../../src/chains/link/Listing.ts"
import { LinkHttp } from "../../../src/chains/link/Requests.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { startRelay } from "../../../src/rollup/link/Relay.ts"
import { seatsReader } from "../../chains/link/seats.ts"
import { announce, at as urlAt } from "../../chains/link/linkedCopy.ts"
import { joinWith, keys } from "../../chains/link/whole.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const [ownKey] = validatorKeys("link", 3)
const validators = keys.map((publicKey, seat) => ({ publicKey, url: urlAt(seat + 1) }))
const join = joinWith({ validators, ledger: { url: urlAt(1) } })

const test = (name, body) =>
  it.effect(name, () => Effect.provide(Effect.gen(body), [NodeServices.layer, Alarms.layer, Logger.layer([])]))

/** Moves the clock in steps of a second, and lets the promises of the stand-ins resolve. */
const waitSeconds = (seconds) =>
  Effect.replicateEffect(
    Effect.andThen(TestClock.adjust("1 second"), Effect.promise(() => new Promise(setImmediate))),
    seconds
  )

/** Starts a relay. `served` has the announcements of the other servers, by port. */
const start = Effect.fnUntraced(function*({ key, seated = keys, served = {} }) {
  const l1 = { seated }
  const posted = []
  const http = HttpClient.make((request, { port }) =>
    Effect.sync(() => {
      if (request.method === "POST") posted.push(Number(port))
      return HttpClientResponse.fromWeb(request, Response.json(served[port] ?? []))
    })
  )
  const reader = seatsReader(l1)
  const running = { join, stated: join }
  const routes = yield* startRelay({ path: at("join.json"), running, l1: urlAt(9), key }).pipe(
    Effect.provideService(LinkHttp, Layer.succeed(HttpClient.HttpClient, http)),
    Effect.provideService(L1Client, { chainId: join.chainId, urls: [urlAt(9)], reader })
  )
  const handle = yield* HttpRouter.toHttpEffect(routes)
  const send = (init) => {
    const request = HttpServerRequest.fromWeb(new Request(`${urlAt(1)}/announcements`, init))
    return Effect.provideService(handle, HttpServerRequest.HttpServerRequest, request)
  }
  const post = (json) =>
    Effect.match(send({ method: "POST", body: JSON.stringify(json) }), {
      onSuccess: ({ status }) => status,
      onFailure: () => "no route"
    })
  const held = Effect.flatMap(send(), (answer) => Effect.promise(() => HttpServerResponse.toWeb(answer).json()))
  const own = Effect.map(held, ([signed]) => decodeAnnouncement(signed))
  yield* Effect.promise(() => new Promise(setImmediate))
  return { held, l1, own, post, posted, running }
})

test("a validator signs every two minutes, and within 3 seconds of a change, and sends to the others", function*() {
  const { own, posted, running } = yield* start({ key: ownKey })
  yield* waitSeconds(119)
  expect(yield* own).toMatchObject({ publicKey: keys[0], time: 0, listing: { ledgers: [urlAt(1)] } })
  expect(posted.toSorted()).toEqual([2, 3])
  yield* waitSeconds(1)
  expect((yield* own).time).toBe(120_000)
  running.stated = joinWith({ validators, ledger: { url: urlAt(8) } })
  yield* waitSeconds(3)
  expect(yield* own).toMatchObject({ time: 123_000, listing: { ledgers: [urlAt(8)] } })
  expect(posted.toSorted()).toEqual([2, 2, 2, 3, 3, 3])
})

test("a validator stops announcing once a hand-over has unseated its key", function*() {
  const { held, l1, posted } = yield* start({ key: ownKey })
  l1.seated = keys.slice(1)
  yield* waitSeconds(125)
  posted.length = 0
  yield* waitSeconds(125)
  expect([yield* held, posted]).toEqual([[], []])
})

test("a validator with an unreadable join.link signs no address, and sends nothing", function*() {
  write("join.link", "{")
  const { own, posted } = yield* start({ key: ownKey })
  yield* waitSeconds(1)
  expect([(yield* own).listing, posted]).toEqual([emptyListing, []])
})

test("a mirror passes on what the validators serve, and neither signs nor takes announcements", function*() {
  const signed = announce(2, 5, {})
  const { held, post, posted } = yield* start({ served: { 3: [signed] } })
  yield* waitSeconds(16)
  expect([yield* held, posted, yield* post(signed)]).toEqual([[signed], [], "no route"])
})

test("a validator takes a posted announcement at once, and pauses after a forged or an early one", function*() {
  const { held, post } = yield* start({ key: ownKey })
  const signed = announce(1, 5, {})
  expect([yield* post(signed), yield* post([signed])]).toEqual([204, 400])
  for (const refused of [{ ...signed, publicKey: keys[2] }, announce(2, 3_600_000, {})]) {
    const posting = yield* Effect.forkChild(post(refused))
    yield* Effect.replicateEffect(Effect.promise(() => new Promise(setImmediate)), 20)
    yield* TestClock.adjust(499)
    expect(posting.pollUnsafe()).toBeUndefined()
    yield* TestClock.adjust(1)
    expect(yield* Fiber.join(posting)).toBe(204)
  }
  expect((yield* held).slice(1)).toEqual([signed])
})
