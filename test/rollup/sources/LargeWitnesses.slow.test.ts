// @module-tag realtime
/** Witnesses that go through the disk. The node is a STAND-IN behind an HTTP client without a socket. */
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { HttpClient } from "effect/http"
import { createHash } from "node:crypto"
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from "node:fs"
import fs from "node:fs/promises"
import { syncBuiltinESMExports } from "node:module"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { vi } from "vitest"
import { isDiskFull, witnessFolder } from "../../../src/rollup/ledger/WitnessFolder.ts"
import { evmSource } from "../../../src/rollup/sources/Evm.ts"
import { jsonRpc } from "../../../src/rollup/sources/JsonRpc.ts"
import { wholeEntry } from "./wholeWitness.ts"

/** The descriptor that has listed the others is closed by then. */
const targetOf = (fd) => existsSync(`/proc/self/fd/${fd}`) ? readlinkSync(`/proc/self/fd/${fd}`) : ""
const openFiles = (folder) => readdirSync("/proc/self/fd").filter((fd) => targetOf(fd).includes(folder))

/** The disk is a STAND-IN until the scope closes. */
const leaveFree = (bytes) =>
  Effect.acquireRelease(
    Effect.sync(() => [vi.spyOn(fs, "statfs").mockResolvedValue({ bavail: bytes, bsize: 1 }), syncBuiltinESMExports()]),
    ([spy]) => Effect.sync(() => [spy.mockRestore(), syncBuiltinESMExports()])
  )

/** Each test must leave no temporary file, with a name or without. */
const test = (name, body) =>
  it.live(name, () => {
    const folder = mkdtempSync(join(tmpdir(), "lignum-test-"))
    const check = Effect.sync(() => assert.deepStrictEqual([readdirSync(folder), openFiles(folder)], [[], []]))
    return Effect.gen(() => body(folder)).pipe(
      Effect.andThen(check),
      Effect.ensuring(Effect.sync(() => rmSync(folder, { recursive: true })))
    )
  })

const inChunks = (text, size) => {
  const bytes = Buffer.from(text)
  return Stream.fromArray(
    Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size))
  )
}

const answerOf = (result) => inChunks(`${JSON.stringify({ jsonrpc: "2.0", id: 1, result })}\n`, 65_521)

const nodeWith = (witnessAt) => {
  const post = (_, { body }) => {
    const { method, params: [height] } = JSON.parse(Buffer.from(body.body))
    return Effect.sync(() => ({
      status: 200,
      stream: method === "debug_getRawBlock" ? answerOf(height) : witnessAt(Number(height))
    }))
  }
  return Effect.provideService(jsonRpc("http://node"), HttpClient.HttpClient, { post })
}

/** A node's answer for each block is too large for the memory, however short it is. */
const alwaysOnDisk = (call) => (result, method, params, options) => {
  return call(
    result,
    method,
    params,
    options?.overflow ? { ...options, overflow: { ...options.overflow, above: 0 } } : options
  )
}

const blocksAt = (heights) => heights.map((height) => ({ height, hash: `0x${height.toString(16)}` }))
const digest = (chunks) => chunks.reduce((hash, chunk) => hash.update(chunk), createHash("sha256")).digest("hex")
const fileOf = (call, folder, heights) => Stream.runCollect(evmSource(call, {}, folder).witness(blocksAt(heights)))

const expectSameBytes = Effect.fnUntraced(function*(call, folder, heights, change = (same) => same) {
  const entries = yield* Effect.forEach(heights, (height) => wholeEntry(call, height))
  const wanted = ["[", ...entries.flatMap((entry, i) => i === 0 ? [entry] : [",", entry]), "]"]
  assert.strictEqual(digest(yield* fileOf(change(call), folder, heights)), digest(wanted))
})

/** They come unsorted, each one twice, and differ only at their ends. */
const partsOf = (count, length) =>
  Array.from({ length: count }, (_, i) => `0x${String(i * 7_919 % (count / 2)).padStart(length, "5b")}`)
const headers = [{ parentHash: "0x01", number: "0x2", baseFeePerGas: null, nested: { list: [1.5, true] } }, "0xc0"]

test("a block of 60 MB between small ones has the bytes of version 0.7.0", function*(folder) {
  const large = { codes: partsOf(300, 131_072), state: partsOf(20_000, 1_000), headers, keys: null }
  const call = yield* nodeWith((height) => answerOf(height === 3 ? large : { headers, state: partsOf(10, 4) }))
  yield* expectSameBytes(call, folder, [1, 2, 3, 4, 5])
})

test("every form of a witness has those bytes when it is parsed from the disk", function*(folder) {
  const forms = [
    { headers: null, state: null },
    { headers, state: [], codes: {}, keys: ["0x02", "0x01", "0x", "0x02"], unknown: { state: ["0xff"] } },
    {
      state: { b: "0x02", a: "0x0A", c: "0x02", 7: "0x0a" },
      codes: ["", "\"\\\n", "\uff5e", "😀", "ä", "\ud800"],
      headers
    }
  ]
  const call = yield* nodeWith((height) => inChunks(JSON.stringify({ result: forms[height % 3] }, null, height % 2), 7))
  yield* expectSameBytes(call, folder, [0, 1, 2, 3, 4, 5], alwaysOnDisk)
})

for (const [name, end] of [["breaks off", Stream.fail(new Error("aborted"))], ["a proxy ends early", Stream.empty]]) {
  test(`an answer that ${name} is asked for again, and leaves no part behind`, function*(folder) {
    const whole = () => answerOf({ headers, state: partsOf(2_000, 1_000) })
    let asked = 0
    const call = yield* nodeWith(() => ++asked === 2 ? Stream.concat(Stream.take(whole(), 20), end) : whole())
    yield* expectSameBytes(call, folder, [1], alwaysOnDisk)
    assert.strictEqual(asked, 3)
  })
}

for (
  const [name, text, words] of [
    ["a part of 18 MB", () => `{"result":{"headers":[],"state":["${"5b".repeat(9e6)}"]}}`, "the limit of 16 MiB"],
    ["no end", () => `{"result":{"headers":[],"state":["0x01"`, "has no end"],
    ["no end after an object", () => `{"result":{"state":[],"headers":[{}`, "has no end"],
    ["a second value", () => `{"result":{"headers":[],"state":[]}}{}`, "a wrong answer"],
    ["an error", () => `{"error":{"message":"busy"}}`, "a wrong answer"],
    ["a list as a part", () => `{"result":{"headers":[],"state":[["0x01"]]}}`, "a wrong answer"],
    ["a number as a part", () => `{"result":{"headers":[],"state":[1]}}`, "a wrong answer"],
    ["no state", () => `{"result":{"headers":[]}}`, "a wrong answer"],
    ["no JSON", () => "<html>", "a wrong answer"]
  ]
) {
  test(`an answer with ${name} is a fault`, function*(folder) {
    const call = alwaysOnDisk(yield* nodeWith(() => inChunks(text(), 2 ** 16)))
    assert.include((yield* Effect.flip(fileOf(call, folder, [1]))).reason, words)
  })
}

test("headers that are nested without bounds are a fault, in memory and on the disk", function*(folder) {
  const nested = "[".repeat(1e5) + "]".repeat(1e5)
  const call = yield* nodeWith(() => inChunks(`{"result":{"state":[],"headers":[${nested}]}}`, 2 ** 16))
  for (const each of [call, alwaysOnDisk(call)])
    assert.include((yield* Effect.flip(fileOf(each, folder, [1]))).reason, "a wrong answer")
})

test("a disk that is nearly full is named, and the node is not asked again", function*(folder) {
  let asked = 0
  const call = alwaysOnDisk(yield* nodeWith(() => (asked++, answerOf({ headers, state: [] }))))
  yield* leaveFree(1e8)
  const failure = yield* Effect.flip(
    witnessFolder(folder).put(1, evmSource(call, {}, folder).witness(blocksAt([1])), { gzip: true })
  )
  assert.isTrue(isDiskFull(failure))
  assert.deepStrictEqual([asked, failure.reason.endsWith("less than 200 MB free")], [1, true])
})

test("a temporary file has no name while it is in use, and goes when its reader is interrupted", function*(folder) {
  const { promise: isStored, resolve } = Promise.withResolvers()
  const endless = Stream.concat(
    Stream.rechunk(answerOf({}), 1),
    Stream.fromEffect(Effect.andThen(Effect.sync(resolve), Effect.never))
  )
  const look = Effect.map(Effect.promise(() => isStored), () => [readdirSync(folder).length, openFiles(folder).length])
  assert.deepStrictEqual(
    yield* Effect.raceFirst(fileOf(alwaysOnDisk(yield* nodeWith(() => endless)), folder, [1]), look),
    [0, 1]
  )
})
