/** The rounds of a link's follower, and its book of announcements. */
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger, Queue, Struct } from "effect"
import { TestClock } from "effect/testing"
import dns from "node:dns"
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { afterEach, vi } from "vitest"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { AnnouncementBook, serversInTurn } from "../../../src/chains/link/AnnouncementBook.ts"
import { readHeard } from "../../../src/chains/link/CopyFiles.ts"
import { followLink } from "../../../src/chains/link/Follower.ts"
import { unknownUrl } from "../../../src/chains/link/AddressForms.ts"
import { mayConnect } from "../../../src/platform/net/Confined.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { announce, at, fileWith, minute, start, test } from "./linkedCopy.ts"
import { joinWith, keys, whole } from "./whole.ts"

const ofTeam = announce(0, start, { ledgers: [at(7)] })

/** Replaces DNS with a STAND-IN that gives every name these IP addresses. None of them is dialled. */
const resolveAllTo = (...ips) =>
  vi.spyOn(dns, "lookup").mockImplementation((_host, _options, done) => done(null, ips.map((address) => ({ address }))))

afterEach(() => vi.restoreAllMocks())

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

test("CP-8: a book takes no announcement while L1 has an unknown scheme", function*(world) {
  const book = new AnnouncementBook(yield* readJoinFile(world.path))
  const logged = []
  const logger = Logger.layer([Logger.make(({ message }) => void logged.push(String(message)))])
  yield* book.add([ofTeam])
  world.scheme = whole.vault
  yield* Effect.provide(Effect.replicateEffect(book.updateSeats([]), 2), logger)
  expect([yield* book.add([ofTeam]), book.announcements]).toEqual([new Set(), []])
  expect(logged).toEqual([expect.stringContaining("upgrade lignum")])

  world.scheme = undefined
  yield* book.updateSeats([])
  expect(yield* book.add([ofTeam])).toEqual(new Set(["newest"]))
})

test("CP-8: a follower stores an unknown scheme, also over a restart without L1, until it is gone", function*(world) {
  const storedAfter = (refresh) => Effect.map(Effect.andThen(refresh, readHeard(world.path)), (it) => it.unknownScheme)
  world.scheme = whole.vault
  expect(yield* storedAfter(yield* world.restart())).toBe(whole.vault)

  const { getBlockNumber } = world.reader
  world.reader.getBlockNumber = () => Promise.reject(new Error("down"))
  const refresh = yield* world.restart()
  expect(yield* storedAfter(refresh)).toBe(whole.vault)

  Object.assign(world.reader, { getBlockNumber })
  world.scheme = undefined
  expect(yield* storedAfter(refresh)).toBeUndefined()
})

test("a book checks only a key's last announcement in an answer, and keeps no early one", function*(world) {
  const book = new AnnouncementBook(yield* readJoinFile(world.path))
  const verdicts = yield* book.add([ofTeam, announce(0, start + 60 * minute, {})])
  expect([verdicts, book.announcements]).toEqual([new Set(["early"]), []])
})

test("a book lets other work run after each signature check, but not after an ignored announcement", function*(world) {
  const book = new AnnouncementBook(yield* readJoinFile(world.path))
  const offered = [ofTeam, announce(1, 6, {})]
  const first = yield* Effect.forkChild(book.add(offered), { startImmediately: true })
  expect(book.announcements).toHaveLength(1)
  yield* Fiber.join(first)
  const repeated = yield* Effect.forkChild(book.add(offered), { startImmediately: true })
  expect(repeated.pollUnsafe()?.value).toEqual(new Set(["ignored"]))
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

test("a book waits 30 seconds for L1's set, and then keeps the known one", function*(world) {
  const book = new AnnouncementBook(yield* readJoinFile(world.path))
  world.reader.readContract = () => new Promise(() => {})
  const reading = yield* Effect.forkChild(book.updateSeats([]))
  yield* TestClock.adjust(29_999)
  expect(reading.pollUnsafe()).toBeUndefined()
  yield* TestClock.adjust(1)
  yield* Fiber.join(reading)
  expect(book.seated).toEqual(world.seated)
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

test("a signed listing from an earlier link's server does not end the unsigned ones of a new link", function*(world) {
  const heard = { announcements: [], signingServer: at(5), ownConfirmations: 8 }
  const heardPath = world.path.replace(/json$/, "announcements")
  writeFileSync(heardPath, JSON.stringify(heard))
  world.answers["1/join.json"] = fileWith({ ledger: { url: at(6) } })
  expect(yield* world.ledgersAfter(yield* world.restart())).toBe(at(6))
  expect(JSON.parse(readFileSync(heardPath, "utf8"))).toEqual(heard)
})

test("a round tells the time of the newest listing, and whether the clock is behind", function*(world) {
  const refresh = yield* world.restart()
  world.answers["2/announcements"] = [announce(0, 5, { ledgers: [at(7)] })]
  expect(yield* refresh).toMatchObject({ newestListingAt: start, isClockBehind: false })
  world.answers = { "2/announcements": [announce(0, start + 60 * minute, {})] }
  yield* TestClock.adjust(10 * minute - 1)
  expect(yield* refresh).toMatchObject({ newestListingAt: start, isClockBehind: true })
  yield* TestClock.adjust(1)
  expect(yield* refresh).toMatchObject({ newestListingAt: 5, isClockBehind: true })
})

test("a round fails only if no server answers, with the reason of the link's server", function*(world) {
  const refresh = yield* world.restart()
  world.answers = { "2/join.json": fileWith() }
  yield* refresh
  world.answers = { "1/join.json": fileWith({ registry: whole.vault }) }
  expect(yield* Effect.flip(refresh)).toEqual({ reason: "it has another rollup" })
})

test("asks the link's server in each round, and the other validators and ledgers in turn", function*(world) {
  const validators = [{ publicKey: keys[0], url: at(2) }, { publicKey: keys[1], url: unknownUrl }]
  const file = fileWith({ validators, ledger: { url: [1, 3, 4, 5, 6, 7].map(at) } })
  writeFileSync(world.path, JSON.stringify(world.answers["1/join.json"] = file))
  const refresh = yield* world.restart()
  const round = Effect.map(refresh, () => world.asked.splice(0).toSorted())
  expect([yield* round, yield* round]).toEqual([[1, 2, 3, 4, 5], [1, 2, 3, 6, 7]])
})

test("sends all requests of a round at once, so silent servers cost one timeout", function*(world) {
  const requests = yield* Queue.unbounded()
  world.onRequest = (route) => Effect.andThen(Queue.offer(requests, route), Effect.never)
  const round = yield* Effect.forkChild(Effect.flip(yield* world.restart()))
  yield* Queue.peek(requests)
  yield* TestClock.adjust("1 second")
  expect((yield* Queue.takeAll(requests)).toSorted())
    .toEqual(["1/announcements", "1/join.json", "2/announcements", "2/join.json"])
  yield* TestClock.adjust("9 seconds")
  expect(yield* Fiber.join(round)).toEqual({ reason: "it took over 10 seconds", isTransient: true })
})

test("a sequencer's copy without a ledger follows its peers, and asks for no announcements", function*(world) {
  const file = Struct.omit(fileWith(), ["source", "validators", "ledger"])
  const bootstrap = ["/dns4/team.example/tcp/9000"]
  writeFileSync(world.path, JSON.stringify(file))
  world.answers["1/join.json"] = { ...file, bootstrap }
  const requests = []
  world.onRequest = (route) => void requests.push(route)
  yield* yield* world.restart()
  expect(JSON.parse(readFileSync(world.path, "utf8"))).toEqual({ ...file, bootstrap })
  expect(requests).toEqual(["1/join.json"])
})

test("addresses in the copy outlast an outage of DNS, and new ones wait for its end", function*(world) {
  const refresh = yield* world.restart()
  const addressesAfter = (hosts) => {
    const url = hosts.map((host) => `http://${host}.example:3`)
    const bootstrap = hosts.map((host) => `/dns4/${host}.example/tcp/9000`)
    world.answers["1/join.json"] = fileWith({ ledger: { url }, bootstrap })
    return Effect.map(world.copyAfter(refresh), (copy) => [copy.ledger.url, ...copy.bootstrap])
  }
  const known = ["http://known.example:3", "/dns4/known.example/tcp/9000"]
  resolveAllTo("1.1.1.1")
  expect(yield* addressesAfter(["known"])).toEqual(known)
  resolveAllTo()
  expect(yield* addressesAfter(["new", "known"])).toEqual(known)
})

test("a listed server that is not in the copy is confined to public addresses when it is asked", function*(world) {
  resolveAllTo("1.1.1.1")
  const refresh = yield* world.restart()
  world.answers["1/announcements"] = [announce(0, start, { urls: { 2: "http://candidate.example:3" } })]
  yield* Effect.andThen(refresh, refresh)
  expect(world.asked).toContain(3)
  expect(["1.1.1.1", "10.0.0.1"].map((ip) => mayConnect("candidate.example", ip))).toEqual([true, false])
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

test("writes nothing if nothing has changed, or if another program has replaced the copy meanwhile", function*(world) {
  const refresh = yield* world.restart()
  const inode = Effect.map(refresh, () => statSync(world.path).ino)
  expect(yield* inode).toBe(yield* inode)

  const replaced = JSON.stringify(fileWith({ ledger: { url: at(8) } }))
  world.onRequest = () => writeFileSync(world.path, replaced)
  yield* refresh
  expect(readFileSync(world.path, "utf8")).toBe(replaced)
})

test("a file that has not come from a link is not followed", function*(world) {
  rmSync(world.path.replace(/json$/, "link"))
  yield* followLink(world.path, joinWith(), at(9))
  yield* TestClock.adjust("1 minute")
  expect(world.asked).toEqual([])
})

test("raises LinkSilent after ten minutes without a recent listing, and logs each change once", function*(world) {
  const reports = yield* Queue.unbounded()
  const lines = []
  yield* followLink(world.path, joinWith(), at(9)).pipe(
    Effect.provideService(Alarms, { observe: (subject, cause) => Queue.offer(reports, cause && [subject, cause]) }),
    Effect.provide(Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))]))
  )
  const after = (millis, answers) => {
    world.answers = answers
    return Effect.andThen(TestClock.adjust(millis), Queue.take(reports))
  }
  const silent = (reason) => ["the rollup's link", { _tag: "LinkSilent", reason: expect.stringMatching(reason) }]
  expect(yield* Queue.take(reports)).toBeUndefined()
  expect(yield* after(10 * minute - 15_000, {})).toBeUndefined()
  expect(yield* after(15_000, {})).toEqual(silent(/404/))
  expect(yield* after(15_000, { "2/announcements": [] })).toEqual(silent(/no recent announcement/))
  expect(yield* after(15_000, { "2/announcements": [announce(0, 10 * start, {})] })).toEqual(silent(/clock/))
  expect(yield* after(15_000, { "1/join.json": fileWith() })).toBeUndefined()
  expect(lines).toEqual([expect.stringMatching(/^keeps its addresses.*404/), "follows the rollup's link again"])
})

test("asks for announcements every two minutes, and at once when the link's file changes", function*(world) {
  const reports = yield* Queue.unbounded()
  const observe = () => Queue.offer(reports, undefined)
  yield* Effect.provideService(followLink(world.path, joinWith(), at(9)), Alarms, { observe })
  yield* Queue.take(reports)
  const nextRound = Effect.andThen(TestClock.adjust("15 seconds"), Queue.take(reports))
  world.asked.length = 0
  yield* TestClock.adjust("105 seconds")
  expect(world.asked).toEqual(Array(7).fill(1))
  yield* nextRound
  expect(world.asked).toContain(2)
  world.answers["1/join.json"] = fileWith({ ledger: { url: at(8) } })
  yield* nextRound
  expect((yield* readJoinFile(world.path)).ledger.url).toBe(at(8))
})
