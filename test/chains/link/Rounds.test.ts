/** The rounds of a link's follower. The servers and L1 are STAND-INS in memory. `Hostile.slow.test.ts` has real ones. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Logger, Queue, Schema } from "effect"
import { HttpClient, HttpClientResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { readFileSync, statSync, writeFileSync } from "node:fs"
import { concat } from "viem"
import { JoinFile, readJoinFile } from "../../../src/chains/JoinFile.ts"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { signAnnouncement } from "../../../src/chains/link/Announcement.ts"
import { AnnouncementBook, serversInTurn } from "../../../src/chains/link/AnnouncementBook.ts"
import { publicPart } from "../../../src/chains/link/Fields.ts"
import { followLink, makeRefresh } from "../../../src/chains/link/Follower.ts"
import { emptyListing, keyIdOf } from "../../../src/chains/link/Listing.ts"
import { LinkHttp } from "../../../src/chains/link/Requests.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { linkOf } from "../../../src/rollup/link/Link.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { joinWith, keys, whole } from "./whole.ts"

const minute = 60_000
const start = 100 * minute
const pairs = validatorKeys("link", 3)

/** The link's server has port 1. Its host needs no DNS. */
const at = (port) => `http://team.example:${port}`

const fileWith = (changes = {}) => {
  const validators = [{ publicKey: keys[0], url: at(1) }, { publicKey: keys[1], url: at(2) }]
  const file = joinWith({ validators, ledger: { url: at(1) }, bootstrap: [], l1: { confirmations: 8 }, ...changes })
  return Schema.encodeSync(JoinFile)(publicPart(file))
}

/** @param urls the port of each validator that the listing names, by its seat */
const announce = (seat, time, { ledgers = [], urls = {} }) => {
  const validators = Object.entries(urls).map(([index, port]) => ({ keyId: keyIdOf(keys[index]), url: at(port) }))
  const { payer, settleWithin } = joinWith()
  const listing = { ...emptyListing, payer, settleWithin, ledgers, validators }
  return signAnnouncement(whole, pairs[seat], { time, listing })
}
const ofTeam = announce(0, start, { ledgers: [at(7)] })

const test = (name, body) =>
  it.effect(name, () =>
    Effect.gen(function*() {
      yield* TestClock.setTime(start)
      const path = `${yield* temporaryFolder}/join.json`
      const origin = { link: linkOf(joinWith(), at(1)), zones: ["public"], isConfirmed: true }
      writeFileSync(path, JSON.stringify(fileWith()))
      writeFileSync(path.replace(/json$/, "link"), JSON.stringify(origin))
      const world = {
        path,
        /** The JSON of each route, such as `1/join.json`. */
        answers: { "1/join.json": fileWith() },
        /** The ports that were asked for `join.json`. */
        asked: [],
        onRequest: () => {},
        seated: keys.slice(0, 2),
        seatReads: 0,
        upgradeChecks: 0,
        restart: () => makeRefresh(path, origin),
        copyAfter: (refresh) => Effect.andThen(refresh, readJoinFile(path)),
        ledgersAfter: (refresh) => Effect.map(world.copyAfter(refresh), ({ ledger }) => ledger.url)
      }
      const http = HttpClient.make((request, { pathname, port }) =>
        Effect.sync(() => {
          if (pathname === "/join.json") world.asked.push(Number(port))
          world.onRequest()
          const answer = world.answers[port + pathname]
          return HttpClientResponse.fromWeb(request, Response.json(answer ?? {}, { status: answer ? 200 : 404 }))
        })
      )
      // This L1 has only the validators' keys. It confirms no upgrade, because it is of another chain.
      const reader = {
        getChainId: async () => void world.upgradeChecks++,
        readContract: async ({ functionName }) => {
          if (functionName !== "validatorKeys") throw new Error("no such contract")
          world.seatReads++
          return concat(world.seated)
        }
      }
      yield* Effect.gen(() => body(world)).pipe(
        Effect.provideService(LinkHttp, Layer.succeed(HttpClient.HttpClient, http)),
        Effect.provideService(L1Client, { chainId: whole.chainId, urls: [at(9)], reader })
      )
    }).pipe(Effect.provide(NodeServices.layer)))

it.each([[0, "abcd"], [1, "efab"], [2, "cdef"], [3, "abcd"]])("round %d asks the servers %s", (round, asked) => {
  expect(serversInTurn([..."abcdef"], round).join("")).toBe(asked)
})

test("LK-2: a book keeps each seated key's newest announcement, and nothing after a forgery", function*(world) {
  const book = new AnnouncementBook(yield* readJoinFile(world.path))
  const times = () => book.announcements.map(({ time }) => time)
  const older = announce(0, 5, {})
  const ofSecond = announce(1, 6, {})
  const forged = { ...ofTeam, signature: older.signature }
  expect([yield* book.add([forged, ofSecond]), times()]).toEqual([new Set(["forged"]), []])
  expect([yield* book.add([ofSecond, ofTeam]), times()]).toEqual([new Set(["newest"]), [start, 6]])
  expect([yield* book.add([older]), times()]).toEqual([new Set(["ignored"]), [start, 6]])

  for (const seated of [[keys[1]], keys]) yield* book.updateSeats([world.seated = seated])
  expect([book.seated, times()]).toEqual([keys, [6]])
})

test("L1's set is read every two minutes, or when a file names another one, and stays if L1 fails", function*(world) {
  const copy = yield* readJoinFile(world.path)
  const book = new AnnouncementBook(copy)
  const { seated } = world
  const readsAfter = (millis, stated = [seated]) =>
    Effect.map(Effect.andThen(TestClock.adjust(millis), book.updateSeats(stated)), () => world.seatReads)
  expect([yield* readsAfter(0), yield* readsAfter(2 * minute - 1), yield* readsAfter(1)]).toEqual([1, 1, 2])
  world.seated = undefined
  expect([yield* readsAfter(0, [seated, keys]), book.seated]).toEqual([3, seated])

  const ofSequencer = new AnnouncementBook({ ...copy, source: undefined, validators: undefined })
  yield* ofSequencer.updateSeats([keys])
  expect([world.seatReads, ofSequencer.seated]).toEqual([3, []])
})

test("a hand-over that a server names reaches the copy in the same round", function*(world) {
  const refresh = yield* world.restart()
  yield* refresh
  world.seated = [keys[2]]
  world.answers["1/join.json"] = fileWith({ validators: [{ publicKey: keys[2], url: at(3) }] })
  expect((yield* world.copyAfter(refresh)).validators).toEqual([{ publicKey: keys[2], url: at(3) }])
})

test(
  "LK-4: once the link's server has passed on a signed listing, no unsigned one counts, also after a restart",
  function*(world) {
    const refresh = yield* world.restart()
    world.answers["2/announcements"] = [ofTeam]
    expect(yield* world.ledgersAfter(refresh)).toBe(`${at(1)},${at(7)}`)
    world.answers["1/announcements"] = [announce(1, start, {})]
    expect(yield* world.ledgersAfter(refresh)).toBe(`${at(1)},${at(7)}`)
    world.answers["1/announcements"].push(ofTeam)
    expect(yield* world.ledgersAfter(refresh)).toBe(at(7))

    world.answers = { "1/join.json": fileWith(), "1/announcements": [announce(0, start - 1, { ledgers: [at(6)] })] }
    expect(yield* world.ledgersAfter(yield* world.restart())).toBe(at(7))
  }
)

test("a round tells the time of the newest listing, and whether the clock is behind", function*(world) {
  const refresh = yield* world.restart()
  world.answers["2/announcements"] = [announce(0, 5, { ledgers: [at(7)] })]
  expect(yield* refresh).toEqual({ newestListingAt: start, isClockBehind: false })
  world.answers = { "2/announcements": [announce(0, start + 60 * minute, {})] }
  yield* TestClock.adjust(10 * minute - 1)
  expect(yield* refresh).toEqual({ newestListingAt: start, isClockBehind: true })
  yield* TestClock.adjust(1)
  expect(yield* refresh).toEqual({ newestListingAt: 5, isClockBehind: true })
})

test("a round fails only if no server answers, with the reason of the link's server", function*(world) {
  const refresh = yield* world.restart()
  world.answers = { "2/join.json": fileWith() }
  yield* refresh
  world.answers = { "1/join.json": fileWith({ registry: whole.vault }) }
  expect(yield* Effect.flip(refresh)).toEqual({ reason: "it has another rollup" })
})

test("asks each listed URL of a validator, and prefers one that answers", function*(world) {
  const refresh = yield* world.restart()
  world.seated = keys
  world.answers["1/announcements"] = [announce(0, start, { urls: { 2: 3 } }), announce(1, start, { urls: { 2: 4 } })]
  const round = Effect.gen(function*() {
    world.asked = []
    const { validators } = yield* world.copyAfter(refresh)
    return [world.asked.toSorted(), validators[2].url]
  })
  world.answers["4/join.json"] = fileWith()
  expect(yield* round).toEqual([[1, 2], at(3)])
  expect(yield* round).toEqual([[1, 2, 3, 4], at(4)])
  world.answers["3/announcements"] = []
  expect(yield* round).toEqual([[1, 2, 3, 4], at(3)])
})

test("an address that the dialling rule refuses is neither stored nor asked", function*(world) {
  const refresh = yield* world.restart()
  const validators = [{ publicKey: keys[0], url: at(1) }, { publicKey: keys[1], url: "http://10.0.0.1:5" }]
  world.answers["1/join.json"] = fileWith({ validators })
  yield* refresh
  expect((yield* world.copyAfter(refresh)).validators.map(({ url }) => url)).toEqual([at(1), at(2)])
  expect(world.asked).toEqual([1, 2, 1, 2])
})

test("keeps the confirmations that the file had before it followed the link", function*(world) {
  const after = (confirmations) => {
    world.answers["1/join.json"] = fileWith({ l1: { confirmations } })
    return Effect.map(Effect.flatMap(world.restart(), world.copyAfter), ({ l1 }) => l1.confirmations)
  }
  expect([yield* after(32), yield* after(5)]).toEqual([32, 8])
})

test("LK-8: asks L1 once about a served upgrade, and takes none that L1 does not confirm", function*(world) {
  const refresh = yield* world.restart()
  const before = yield* world.copyAfter(refresh)
  const checksAfter = (changes) => {
    world.answers["1/join.json"] = fileWith(changes)
    return Effect.map(world.copyAfter(refresh), (copy) => expect(copy).toEqual(before) && world.upgradeChecks)
  }
  const verifier = { proofSystems: { "stand-in": { verifier: whole.vault } } }
  expect(yield* checksAfter({ proofSystems: { "stand-in": { id: 2 } } })).toBe(0)
  expect([yield* checksAfter(verifier), yield* checksAfter(verifier)]).toEqual([1, 1])
  expect(yield* checksAfter({ rollup: { parameters: { market: { minPot: "2" } } } })).toBe(2)
  yield* TestClock.adjust("2 minutes")
  expect(yield* checksAfter(verifier)).toBe(3)
})

test("writes nothing if nothing has changed, or if another program has replaced the copy meanwhile", function*(world) {
  const refresh = yield* world.restart()
  const inode = Effect.map(refresh, () => statSync(world.path).ino)
  expect(yield* inode).toBe(yield* inode)

  const replaced = JSON.stringify(fileWith({ ledger: { url: at(8) } }))
  world.onRequest = () => writeFileSync(world.path, replaced)
  yield* refresh
  expect(readFileSync(world.path, "utf8")).toBe(replaced)
})

test("raises LinkSilent after ten minutes without a recent listing, and logs each change once", function*(world) {
  const reports = yield* Queue.unbounded()
  const lines = []
  yield* followLink(world.path, joinWith(), at(9)).pipe(
    Effect.provideService(Alarms, { observe: (_, condition) => Queue.offer(reports, condition) }),
    Effect.provide(Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))]))
  )
  const after = (millis, answers) => {
    world.answers = answers
    return Effect.andThen(TestClock.adjust(millis), Queue.take(reports))
  }
  const silent = (reason) => ({ _tag: "LinkSilent", reason: expect.stringMatching(reason) })
  expect(yield* Queue.take(reports)).toBeUndefined()
  expect(yield* after(10 * minute - 15_000, {})).toBeUndefined()
  expect(yield* after(15_000, {})).toEqual(silent(/404/))
  expect(yield* after(15_000, { "2/announcements": [] })).toEqual(silent(/no recent announcement/))
  expect(yield* after(15_000, { "2/announcements": [announce(0, 10 * start, {})] })).toEqual(silent(/clock/))
  expect(yield* after(15_000, { "1/join.json": fileWith() })).toBeUndefined()
  expect(lines).toEqual([expect.stringMatching(/^keeps its addresses.*404/), "follows the rollup's link again"])
})
