// @module-tag realtime
/**
 * The download of a proving-key folder (LK-11), against a hostile server on loopback. An interruption stands in for a
 * kill, and a write that stops halfway with ENOSPC for a full disk.
 */
import { expect, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber, Logger, Random } from "effect"
import { TestClock } from "effect/testing"
import { hash } from "node:crypto"
import { once } from "node:events"
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs"
import { symlinkSync, truncateSync, writeFileSync } from "node:fs"
import { open } from "node:fs/promises"
import { createServer } from "node:http"
import { dirname, join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { onTestFinished, vi } from "vitest"
import { decodeIndex, downloadFolder, fetchIndex, isIntact } from "../../../src/cli/join/download.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"

const contents = {
  "bin/prove": Buffer.from("#!/bin/sh\n"),
  "empty": Buffer.alloc(0),
  "key": Buffer.from(Array.from({ length: 300_000 }, (_, i) => i % 251)),
  "manifest.json": Buffer.from("{}")
}
const files = Object.entries(contents).map(([name, bytes]) => {
  return { name, size: bytes.length, sha256: hash("sha256", bytes), isExecutable: name === "bin/prove" }
})
const entry = { system: "team", verifyingKeys: `0x${"01".repeat(32)}`, files }
const digest = hash("sha256", JSON.stringify({ folders: [entry] }))

/** Each gets the response, the honest rest of the file, and a function that sends the honest head. */
const answers = {
  honest: (response, rest, head) => head().end(rest),
  broken: (response, rest, head) => head().write(rest.subarray(0, rest.length / 2), () => response.destroy()),
  short: (response, rest, head) => head().end(rest.subarray(0, rest.length / 2)),
  stalled: (response, rest, head) => head().write(rest.subarray(0, 1)),
  silent: () => {},
  altered: (response, rest, head) => head().end(rest.map((byte, i) => i === 0 ? byte ^ 1 : byte)),
  endless: (response, rest, head) =>
    head().on("drain", () => response.write(Buffer.alloc(1e6))).write(Buffer.alloc(1e6)),
  withoutRanges: (response, rest, head, whole) => response.end(whole),
  otherRange: (response, rest) => response.writeHead(206, { "content-range": "bytes 1-2/3" }).end(rest),
  redirecting: (response) => response.writeHead(302, { location: "/elsewhere" }).end(),
  refusing: (response) => response.writeHead(404).end("\u001b[2J")
}

/** The answers that wait for the client to give up. */
const stalling = new Set()

/** Starts a server. For each request, `choose` returns the name of an answer, or an answer of its own. */
const serve = Effect.fnUntraced(function*(choose) {
  const requests = []
  const server = createServer(({ headers, url }, response) => {
    const whole = contents[files.find(({ sha256 }) => url.endsWith(sha256))?.name] ?? Buffer.from("{\"folders\":[]}")
    const start = Number(/\d+/.exec(headers.range ?? "0")[0])
    requests.push({ url, start, headers })
    const range = { "content-range": `bytes ${start}-${whole.length - 1}/${whole.length}` }
    const kind = choose()
    if (["stalled", "silent"].includes(kind)) stalling.add(response.on("close", () => stalling.delete(response)))
    const answer = answers[kind] ?? kind
    answer(response, whole.subarray(start), () => response.writeHead(start ? 206 : 200, range), whole)
  })
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  const root = yield* temporaryFolder
  const link = { server: `http://127.0.0.1:${server.address().port}`, digest }
  const paths = { folder: join(root, "keys"), draft: join(root, "drafts/keys") }
  return { download: { link, entry, ...paths, similar: [], onProgress: () => {} }, requests, root }
})

/** Starts a download, and collects its warnings. */
const startDownload = Effect.fnUntraced(function*(download) {
  const warnings: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => warnings.push(String(message)))])
  return { fiber: yield* Effect.forkChild(Effect.provide(downloadFolder(download), logger)), warnings }
})

/**
 * Runs a download until it ends or `isKilled` holds, and returns its warnings. Its clock skips each backoff, and the
 * longer wait for a server only while the server stalls.
 */
const runFast = Effect.fnUntraced(function*(download, isKilled = () => false) {
  const real = yield* Clock.Clock
  let skipped = 0n
  let skips = 0
  const skip = Effect.fnUntraced(function*(duration) {
    do yield* Effect.promise(() => sleep(1))
    while (Duration.toSeconds(duration) > 20 && stalling.size === 0)
    skipped += Duration.toNanosUnsafe(duration)
    expect(++skips, "the download makes no progress").toBeLessThan(50)
  })
  const clock = Object.assign(Object.create(real), { sleep: skip, monotonicTimeNanosUnsafe: () => skipped })
  const { fiber, warnings } = yield* Effect.provideService(startDownload(download), Clock.Clock, clock)
  while (fiber.pollUnsafe() === undefined && !isKilled(warnings)) yield* Effect.promise(() => sleep(1))
  yield* fiber.pollUnsafe() === undefined ? Fiber.interrupt(fiber) : Fiber.join(fiber)
  return warnings
})

const expectWhole = (folder: string): void => {
  expect(readdirSync(folder, { recursive: true }).toSorted()).toEqual(["bin", ...Object.keys(contents)])
  for (const { isExecutable, name } of files) {
    expect(readFileSync(join(folder, name)).equals(contents[name]), name).toBe(true)
    expect(statSync(join(folder, name)).mode & 0o777).toBe(isExecutable ? 0o755 : 0o644)
  }
}

const writeWhole = (folder: string): void => {
  for (const { isExecutable, name } of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), contents[name], { mode: isExecutable ? 0o700 : 0o600 })
  }
}

/** Returns each request's file name and first byte. */
const fetched = (requests) =>
  requests.map(({ start, url }) => `${files.find(({ sha256 }) => url.endsWith(sha256)).name} ${start}`)

const keyWarning = (reason: string) => `cannot fetch key of the proving keys, and keeps trying: ${reason}`
const hasWarned = (warnings) => warnings.length > 0

it.effect("LK-11: from an honest server, each file with content is fetched once, and its bytes are reported", () =>
  Effect.gen(function*() {
    const { download, requests } = yield* serve(() => "honest")
    const progress: Array<number> = []
    expect(yield* runFast({ ...download, onProgress: (bytes) => progress.push(bytes) }, hasWarned)).toEqual([])
    expectWhole(download.folder)
    expect(fetched(requests)).toEqual(["bin/prove 0", "key 0", "manifest.json 0"])
    for (const { headers } of requests) expect([headers["user-agent"], headers.range]).toEqual(["lignum", undefined])
    expect(progress).toEqual(progress.toSorted((one, other) => one - other))
    expect([progress[0], progress.at(-1)]).toEqual([10, 300_012])
    expect(progress.some((bytes) => bytes > 10 && bytes < 300_010), "also within a file").toBe(true)
  }))

/** Replaces an entry of a folder by a link to the same content outside. */
const linkOut = (path: string, outside: string): void => {
  renameSync(path, outside)
  symlinkSync(outside, path)
}

it.effect.each([
  ["a missing folder", (at) => rmSync(at(""), { recursive: true }), ["bin/prove 0", "key 0", "manifest.json 0"]],
  ["a missing file", (at) => rmSync(at("empty")), []],
  ["a file that is too long", (at) => writeFileSync(at("manifest.json"), "{} "), ["manifest.json 0"]],
  ["a file that is cut off", (at) => truncateSync(at("key"), 299_999), ["key 299999"]],
  ["other bytes of the same length", (at) => writeFileSync(at("manifest.json"), "[]"), ["manifest.json 0"]],
  ["a program that its owner cannot run", (at) => chmodSync(at("bin/prove"), 0o655), []],
  ["a further file", (at) => writeFileSync(at("bin/other"), ""), []],
  ["a further folder", (at) => mkdirSync(at("bi")), []],
  ["a folder in a file's place", (at) => (rmSync(at("empty")), mkdirSync(at("empty/a"), { recursive: true })), []],
  ["a link in a file's place", (at) => linkOut(at("key"), at("../outside")), ["key 0"]],
  ["a link in a folder's place", (at) => linkOut(at("bin"), at("../outside")), ["bin/prove 0"]]
])("LK-11: a download repairs %s, and fetches only what is lacking", ([, damage, lacking]) =>
  Effect.gen(function*() {
    const { download, requests } = yield* serve(() => "honest")
    writeWhole(download.folder)
    expect(yield* isIntact(download.folder, entry)).toBe(true)
    damage((name) => join(download.folder, name))
    expect(yield* isIntact(download.folder, entry)).toBe(false)
    expect(yield* runFast(download, hasWarned)).toEqual([])
    expectWhole(download.folder)
    expect(fetched(requests)).toEqual(lacking)
  }))

it.effect("LK-11: a file or a link in the folder's place is replaced, and the link's target stays", () =>
  Effect.gen(function*() {
    const { download, requests, root } = yield* serve(() => "honest")
    const [other, altered] = ["other", "altered"].map((name) => join(root, name))
    for (const folder of [other, altered]) writeWhole(folder)
    writeFileSync(join(altered, "manifest.json"), "[]")
    for (const place of [(path) => writeFileSync(path, ""), (path) => symlinkSync(altered, path)]) {
      rmSync(download.folder, { recursive: true, force: true })
      place(download.folder)
      expect(yield* isIntact(download.folder, entry)).toBe(false)
      expect(yield* runFast({ ...download, similar: [join(root, "none"), altered, other] }, hasWarned)).toEqual([])
      expectWhole(download.folder)
    }
    expect([requests, readFileSync(join(altered, "manifest.json"), "utf8")]).toEqual([[], "[]"])
  }))

it.effect("LK-11: a download waits for room for the bytes that the folder lacks, plus 200 MB", () =>
  Effect.gen(function*() {
    const { download, requests } = yield* serve(() => "refusing")
    const first = { ...files[1], name: "first", size: 2e6, sha256: hash("sha256", Buffer.alloc(2e6)) }
    mkdirSync(download.draft, { recursive: true })
    for (const [name, size] of [["first", 2e6], ["key", 7e6]]) {
      writeFileSync(join(download.draft, name), "")
      truncateSync(join(download.draft, name), size)
    }
    const huge = { ...entry, files: [first, { ...files[2], size: 1e17 }] }
    expect(yield* runFast({ ...download, entry: huge }, hasWarned)).toEqual([
      keyWarning(`cannot write ${download.draft}: the disk is nearly full, with less than 100000000193 MB free`)
    ])
    expect(requests).toEqual([])
  }))

it.effect("a download says so if it cannot make its draft", () =>
  Effect.gen(function*() {
    const { download } = yield* serve(() => "honest")
    writeFileSync(dirname(download.draft), "")
    expect(yield* runFast(download, hasWarned)).toEqual([
      expect.stringContaining(`cannot store the proving keys, and keeps trying: cannot write ${download.folder}`)
    ])
  }))

it.effect.each([
  ["short", "the server has ended its answer early", 150_000],
  ["altered", "the server's bytes do not match the link's digest, so they are deleted", undefined],
  ["otherRange", "it answered with status 206", 0],
  ["redirecting", "it answered with status 302", 0],
  ["refusing", "it answered with status 404", 0],
  [(response) => response.writeHead(206).end("a"), "it answered with status 206", 0],
  [
    (response) => response.writeHead(416, { "content-range": "bytes 0-1/2" }).end("a"),
    "it answered with status 416",
    0
  ],
  [(response) => response.destroy(), "socket hang up", 0]
])(
  "LK-11: a bad answer is named in a warning, and the draft keeps only usable bytes (%#)",
  ([fault, reason, size]) =>
    Effect.gen(function*() {
      const script = ["honest", fault]
      const { download } = yield* serve(() => script.shift() ?? "honest")
      // The test's clock stands still, so the download stays in its first backoff.
      const { fiber, warnings } = yield* startDownload(download)
      while (!hasWarned(warnings) && fiber.pollUnsafe() === undefined) yield* Effect.promise(() => sleep(1))
      expect(warnings).toEqual([expect.stringContaining(keyWarning(reason))])
      const stats = statSync(join(download.draft, "key"), { throwIfNoEntry: false })
      expect([stats?.size, existsSync(download.folder)]).toEqual([size, false])
      if (stats !== undefined) expect(stats.mode & 0o777).toBe(0o600)
    })
)

it.effect("LK-11: a file starts anew in the same request if the server ignores the range", () =>
  Effect.gen(function*() {
    const { download, requests } = yield* serve(() => "withoutRanges")
    writeWhole(download.draft)
    truncateSync(join(download.draft, "key"), 7)
    expect([yield* runFast(download, hasWarned), fetched(requests)]).toEqual([[], ["key 7"]])
    expectWhole(download.folder)
  }))

it.effect.each([[[65_535], 30], [[65_536], 40], [[65_536, 65_535], 40], [[65_535, 1], 50]])(
  "LK-11: a request must bring 64 KiB in 30 seconds, also if it resumes a file (%j)",
  ([chunks, stalledAt]) =>
    Effect.gen(function*() {
      let open
      const { download } = yield* serve(() => (response, rest, head) => open = head())
      writeWhole(download.draft)
      truncateSync(join(download.draft, "key"), 100_000)
      let received = 0
      const { warnings } = yield* startDownload({ ...download, onProgress: (bytes) => received = bytes })
      const until = (isDone) => Effect.promise(() => vi.waitUntil(isDone, { interval: 1, timeout: 20_000 }))
      yield* until(() => open !== undefined)
      let sent = 100_010
      for (const bytes of chunks) {
        yield* TestClock.adjust("10 seconds")
        open.write(Buffer.alloc(bytes))
        sent += bytes
        yield* until(() => received === sent || hasWarned(warnings))
      }
      yield* TestClock.setTime(stalledAt * 1_000 - 1)
      expect(warnings).toEqual([])
      yield* TestClock.adjust(1)
      yield* until(() => hasWarned(warnings))
      expect(warnings).toEqual([keyWarning("the server has stalled")])
    })
)

it.effect.each([1, 2, 3, 4])(
  "through a hostile server, kills and a full disk, a folder appears whole or not at all (seed %i)",
  (seed) =>
    Effect.gen(function*() {
      const script = yield* Random.shuffle([...Object.keys(answers), "broken", "altered", "short"])
      const draws = yield* Effect.replicateEffect(Random.next, 1_000)
      const { download, requests, root } = yield* serve(() => script.pop() ?? "honest")
      const handle = yield* Effect.promise(() => open(root).then((it) => it.close().then(() => it)))
      const { appendFile } = Object.getPrototypeOf(handle)
      let fullDisks = 0
      const spy = vi.spyOn(Object.getPrototypeOf(handle), "appendFile").mockImplementation(async function(bytes) {
        if (fullDisks > 0 && draws.pop() > 0.15) return appendFile.call(this, bytes)
        fullDisks++
        await appendFile.call(this, bytes.subarray(0, bytes.length / 2))
        throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" })
      })
      onTestFinished(() => spy.mockRestore())
      const check = (): void => {
        if (existsSync(download.folder)) return expectWhole(download.folder)
        for (const { name, size } of files) {
          const stats = statSync(join(download.draft, name), { throwIfNoEntry: false })
          expect(stats?.size ?? 0).toBeLessThanOrEqual(size)
          if (stats?.mode & 0o111) expect(readFileSync(join(download.draft, name))).toEqual(contents[name])
        }
      }
      let kills = -1
      for (; script.length > 0 || !existsSync(download.folder); kills++) {
        // Damage keeps the download going until the server has tried every answer.
        if (existsSync(download.folder)) writeFileSync(join(download.folder, "key"), "damaged")
        const killAt = requests.length + 1 + Math.floor(3 * draws.pop())
        yield* runFast(download, () => script.length > 0 && requests.length >= killAt)
        check()
      }
      expect([kills > 0, fullDisks > 0, existsSync(download.draft)]).toEqual([true, true, false])
      expect(requests.filter(({ url }) => !url.startsWith(`/keys/${digest}/`))).toEqual([])
    }).pipe(Random.withSeed(seed))
)

it.effect.each(Object.keys(answers))(
  "one run goes on by itself after a server's answer is %s",
  (fault) =>
    Effect.gen(function*() {
      const script = ["honest", "short", fault]
      const { download, requests } = yield* serve(() => script.shift() ?? "honest")
      yield* runFast(download)
      expectWhole(download.folder)
      expect(requests.map(({ start }) => start), "the download resumes").toContain(150_000)
    })
)

it.effect("LK-11: a damaged folder is restored, and only what no folder here has is fetched", () =>
  Effect.gen(function*() {
    const { download, requests, root } = yield* serve(() => "honest")
    yield* runFast(download)
    expect(yield* isIntact(download.folder, entry)).toBe(true)
    mkdirSync(join(root, "private"))
    writeFileSync(join(root, "private/l1.key"), "key")
    symlinkSync(join(root, "private"), join(download.folder, "stray"))
    expect(yield* isIntact(download.folder, entry)).toBe(false)
    writeFileSync(join(download.folder, "manifest.json"), "[]")
    requests.length = 0
    yield* runFast(download)
    yield* runFast({ ...download, folder: join(root, "second"), similar: [download.folder] })
    for (const name of ["keys", "second"]) expectWhole(join(root, name))
    expect(new Set(requests.map(({ url }) => url))).toEqual(new Set([`/keys/${digest}/${files[3].sha256}`]))
    expect(existsSync(join(root, "private/l1.key"))).toBe(true)
  }))

it.effect("another index than the digest's is an outage, and a missing one is a refusal", () =>
  Effect.gen(function*() {
    const script = ["honest", "refusing"]
    const { download: { link } } = yield* serve(() => script.shift())
    expect(yield* Effect.flip(fetchIndex(link))).toMatchObject({
      isTransient: true,
      reason: expect.stringContaining("not match")
    })
    expect((yield* Effect.flip(fetchIndex(link))).message).toMatch(/status 404.*--keys/)
  }))

it.effect("LK-9: an index is fetched by its digest, but not beyond 16 MiB, and a server's fault is an outage", () =>
  Effect.gen(function*() {
    const text = JSON.stringify({ folders: [entry] })
    const script = [[200, text], [200, Buffer.alloc(16 * 2 ** 20 + 1)], [503, ""]]
    const { download: { link }, requests } = yield* serve(() => (response) => {
      const [status, body] = script.shift()
      response.writeHead(status).end(body)
    })
    expect(yield* fetchIndex(link)).toBe(text)
    expect(requests[0].url).toBe(`/keys/${digest}`)
    expect((yield* Effect.flip(fetchIndex(link))).message).toMatch(
      /^cannot fetch the link's list of proving keys: its answer has more than 16777216 bytes/
    )
    expect(yield* Effect.flip(fetchIndex(link))).toMatchObject({
      _tag: "Unavailable",
      reason: expect.stringMatching(/^cannot fetch the link's list of proving keys: .*status 503/)
    })
  }))

it.effect.each([
  ...["../a", "/a", "a/../../b", "a//b", "", "a\\b", "a\u202eb", ".ssh/config", "KEY", "key/a", "bin"].map((name) => ({
    name
  })),
  { size: 8 * 2 ** 30 },
  { size: -1 },
  { sha256: "../join.json" }
])("an index with %j is refused, even under its own digest", (change) =>
  Effect.gen(function*() {
    const indexWith = (file) =>
      JSON.stringify({ folders: [{ ...entry, files: [...files, { ...files[0], name: "a", ...file }] }] })
    yield* decodeIndex(indexWith({ size: 2 ** 31 }))
    expect(yield* Effect.flip(decodeIndex(indexWith(change)))).toMatchObject({
      _tag: "KeysRefused",
      message: expect.stringMatching(/^cannot use the link's list.*Update lignum, or tell the rollup's team$/s)
    })
  }))
