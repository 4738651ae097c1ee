/**
 * The download of a proving-key folder (LK-11), against a hostile server on loopback. An interruption stands in for a
 * kill, and a write that stops halfway with ENOSPC for a full disk.
 */
import { expect, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber, Logger, Random } from "effect"
import { hash } from "node:crypto"
import { once } from "node:events"
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs"
import { open } from "node:fs/promises"
import { createServer } from "node:http"
import { join } from "node:path"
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

const serve = Effect.fnUntraced(function*(choose: () => string) {
  const requests: Array<{ url: string; start: number }> = []
  const server = createServer(({ headers, url }, response) => {
    const whole = contents[files.find(({ sha256 }) => url.endsWith(sha256))?.name] ?? Buffer.from("{\"folders\":[]}")
    const start = Number(/\d+/.exec(headers.range ?? "0")[0])
    requests.push({ url, start })
    const range = { "content-range": `bytes ${start}-${whole.length - 1}/${whole.length}` }
    const kind = choose()
    if (["stalled", "silent"].includes(kind)) stalling.add(response.on("close", () => stalling.delete(response)))
    answers[kind](response, whole.subarray(start), () => response.writeHead(start ? 206 : 200, range), whole)
  })
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  const root = yield* temporaryFolder
  const link = { server: `http://127.0.0.1:${server.address().port}`, digest }
  const paths = { folder: join(root, "keys"), draft: join(root, "drafts/keys") }
  return { download: { link, entry, ...paths, similar: [], onProgress: () => {} }, requests, root }
})

/**
 * Runs a download until it ends or `isKilled` holds. Its clock skips each backoff, and the longer wait for a server
 * only while the server stalls.
 */
const runFast = Effect.fnUntraced(function*(download, isKilled = () => false) {
  const real = yield* Clock.Clock
  let skipped = 0n
  const skip = Effect.fnUntraced(function*(duration) {
    do yield* Effect.promise(() => sleep(1))
    while (Duration.toSeconds(duration) > 20 && stalling.size === 0)
    skipped += Duration.toNanosUnsafe(duration)
  })
  const clock = Object.assign(Object.create(real), { sleep: skip, monotonicTimeNanosUnsafe: () => skipped })
  const running = Effect.provideService(downloadFolder(download), Clock.Clock, clock)
  const fiber = yield* Effect.forkChild(Effect.provide(running, Logger.layer([])))
  while (fiber.pollUnsafe() === undefined && !isKilled()) yield* Effect.promise(() => sleep(1))
  yield* fiber.pollUnsafe() === undefined ? Fiber.interrupt(fiber) : Fiber.join(fiber)
})

const expectWhole = (folder: string): void => {
  expect(readdirSync(folder, { recursive: true }).toSorted()).toEqual(["bin", ...Object.keys(contents)])
  for (const { isExecutable, name } of files) {
    expect(readFileSync(join(folder, name)).equals(contents[name]), name).toBe(true)
    expect(statSync(join(folder, name)).mode & 0o777).toBe(isExecutable ? 0o755 : 0o644)
  }
}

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
    expect((yield* Effect.flip(decodeIndex(indexWith(change)))).message).toContain("cannot use the link's list")
  }))
