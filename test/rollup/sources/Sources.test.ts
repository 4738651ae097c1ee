/**
 * Answers of sound nodes that are slow, long or unusual. The node is a stand-in behind an HTTP client without a socket.
 */
import { assert, it } from "@effect/vitest"
import { Clock, Duration, Effect, Stream } from "effect"
import { HttpClient, HttpClientError, HttpClientRequest } from "effect/http"
import { keccak256, sha256, toHex } from "viem/utils"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { inSeconds } from "../../../src/domain/source/SourceChain.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { cometBftSource } from "../../../src/rollup/sources/CometBft.ts"
import { evmSource } from "../../../src/rollup/sources/Evm.ts"
import { jsonRpc } from "../../../src/rollup/sources/JsonRpc.ts"
import { parseLargeJson } from "../../../src/rollup/sources/LargeJson.ts"
import { Overlap } from "../../../src/rollup/sources/Concurrency.ts"

const test = (name, body) => it(name, async () => Effect.runPromise(await runVirtual(Effect.gen(body), { seed: name })))

/** A method returns its result, or an `Error`, or an effect of either. */
const open = (kind, methods) => {
  const post = Effect.fnUntraced(function*(_, { body }) {
    const { method, params } = JSON.parse(Buffer.from(body.body))
    const given = methods[method]?.(Number(params.height ?? params[0])) ?? new Error("Method not found")
    const result = Effect.isEffect(given) ? yield* given : given
    const answer = result instanceof Error ? { error: { message: result.message } } : { result }
    return { status: 200, stream: Stream.make(Buffer.from(JSON.stringify(answer))) }
  })
  return jsonRpc("http://node").pipe(
    Effect.map((call) => kind(call, {})),
    Effect.provideService(HttpClient.HttpClient, { post })
  )
}

const header = (fields) => ({
  header: { time: "2026-01-01T00:00:00.5Z", last_block_id: { hash: "AB" }, app_hash: "", ...fields }
})
const comet = {
  status: () => ({ sync_info: { latest_block_height: "20", earliest_block_height: "10" } }),
  header: () => header(),
  block_results: () => ({ txs_results: [{ gas_used: "5" }] })
}

const longHash = "CD".repeat(64)
for (
  const [name, methods, wanted] of [
    [
      "an app hash of 64 bytes",
      { header: () => header({ app_hash: longHash }) },
      { stateRoot: keccak256(`0x${longHash}`) }
    ],
    ["a time before 1970", { header: () => header({ time: "0001-01-01T00:00:00Z" }) }, { timestamp: 0n }],
    [
      "gas in any form",
      { block_results: () => ({ txs_results: [{}, null, { gas_used: 3 }, { gas_used: "-1" }] }) },
      { gas: 3n }
    ],
    ["results without a list", { block_results: () => ({}) }, { gas: 0n }],
    [
      "an empty block without results",
      { header: () => header({ data_hash: sha256("0x").slice(2) }), block_results: null },
      { gas: 0n }
    ],
    ["a node without `header`", { header: null, commit: () => ({ signed_header: header() }) }, { hash: toHex32(0xabn) }]
  ]
) {
  test(`cometbft reads ${name}`, function*() {
    assert.include(yield* (yield* open(cometBftSource, { ...comet, ...methods })).block(12), wanted)
  })
}

test("cometbft tells a new genesis from a pruned node", function*() {
  for (const [hash, code] of [["", "SourceRestarted"], ["AB", "SourcePruned"]]) {
    const from10 = (height) => height < 10 ? new Error("lowest height is 10") : header({ last_block_id: { hash } })
    assert.strictEqual(
      (yield* Effect.flip((yield* open(cometBftSource, { ...comet, header: from10 })).block(8))).code,
      code
    )
  }
})

test("a block gets as long as it needs, and a silent node at most a minute", function*() {
  const slow = yield* open(cometBftSource, {
    ...comet,
    block_results: () => Effect.delay(Effect.sync(comet.block_results), "10 minutes")
  })
  assert.strictEqual((yield* Effect.retry(slow.block(12), { times: 3 })).gas, 5n)
  const silent = yield* open(cometBftSource, { status: () => Effect.never })
  // A signer asks in this way.
  const asking = Effect.uninterruptible(silent.finalHeight)
  assert.include((yield* Effect.flip(Effect.retry(asking, { times: 9 }))).reason, "no answer in 1m")
})

test("a closed connection and a rate limit are no fault", function*() {
  const reason = new HttpClientError.TransportError({
    request: HttpClientRequest.get("http://node"),
    cause: new Error("read ECONNRESET")
  })
  const answers = [Effect.fail(reason), new Error("Too many requests"), comet.status()]
  assert.strictEqual(yield* (yield* open(cometBftSource, { status: () => answers.shift() })).finalHeight, 19)
})

const evmBlock = (height) => {
  const hash = toHex32(BigInt(height))
  return { number: toHex(height), hash, parentHash: hash, stateRoot: hash, gasUsed: "0x0", timestamp: "0x0" }
}

const transientErrors = {
  "an error in unknown words": () => new Error("upstream is unhealthy"),
  "a rate limit that names the method": () => new Error("rate limit exceeded for this method"),
  "a refused connection": () => Effect.fail(new Error("connect ECONNREFUSED")),
  "a lost request": () => Effect.never
}

for (const [name, failure] of Object.entries(transientErrors)) {
  test(`a long run of requests repeats only the one that meets ${name}`, function*() {
    const asked = { blocks: 0, witnesses: 0, raw: 0 }
    const flaky = (kind, answer) => (height) =>
      Number.isNaN(height) ? evmBlock(1) : ++asked[kind] % 7 === 0 ? failure() : answer(height)
    const source = yield* open(evmSource, {
      eth_getBlockByNumber: flaky("blocks", evmBlock),
      debug_executionWitness: flaky("witnesses", () => ({ headers: [], state: [] })),
      debug_getRawBlock: flaky("raw", toHex)
    })
    const read = Effect.gen(function*() {
      const blocks = yield* Effect.forEach(Array(30).keys(), source.block)
      return JSON.parse(Buffer.concat(yield* Stream.runCollect(source.witness(blocks))))
    })
    const entries = yield* Effect.raceFirst(read, Effect.forever(Effect.delay(source.finalHeight, "4 seconds")))
    assert.deepStrictEqual(entries.map(({ block }) => Number(block)), [...Array(30).keys()])
    assert.deepStrictEqual(asked, { blocks: 34, witnesses: 34, raw: 34 })
  })
}

for (
  const [name, failure, requests, millis] of [
    ["is down fails within three seconds", () => new Error("bad gateway"), 6, 3_100],
    ["falls silent fails at its time limit", () => Effect.never, 1, 15_000],
    ["lacks the block is not asked again", () => new Error("pruned history unavailable"), 1, 0],
    ["lacks the method is not asked again", () => new Error("the method does not exist/is not available"), 1, 0]
  ]
) {
  test(`a node that ${name}`, function*() {
    let asked = 0
    const source = yield* open(evmSource, {
      eth_getBlockByNumber: (height) => height === 1 ? evmBlock(1) : (asked++, failure())
    })
    yield* source.block(1)
    const [took] = yield* Effect.timed(Effect.flip(source.block(2)))
    assert.deepStrictEqual([asked, Duration.toMillis(took)], [requests, millis])
  })
}

test("evm reads any gas, capital digits, and a time in nanoseconds", function*() {
  const hash = `0x${"AB".repeat(32)}`
  const block = {
    number: "0x1",
    hash,
    parentHash: hash,
    stateRoot: "0x",
    gasUsed: toHex(2n ** 70n),
    timestamp: toHex(18n * 10n ** 17n)
  }
  const read = yield* (yield* open(evmSource, { eth_getBlockByNumber: () => block })).block(1)
  assert.include(inSeconds(read), { hash: hash.toLowerCase(), gas: 2n ** 64n - 1n, timestamp: 1_800_000_000n })
})

for (
  const [name, capacity, millis] of [["eight at once", Infinity, 400], ["a node that takes one at a time", 1, 2_000]]
) {
  test(`evm makes the same witness file with ${name}`, function*() {
    const stateAt = (height) => Array.from({ length: height === 3 ? 5_000 : height }, (_, i) => toHex(i, { size: 2 }))
    let busy = 0
    const execute = (height) => {
      const answer = ++busy > capacity
        ? new Error("busy")
        : { headers: [{ height }], codes: null, state: stateAt(height).toReversed() }
      return Effect.ensuring(Effect.delay(Effect.succeed(answer), 50 - height), Effect.sync(() => busy--))
    }
    const source = yield* open(evmSource, { debug_executionWitness: execute, debug_getRawBlock: () => "0x01" })
    const blocks = Array.from({ length: 24 }, (_, height) => ({ height, hash: toHex(height) }))
    const wanted = blocks.map(({ height }) => ({
      block: "0x01",
      witness: { headers: [{ height }], codes: [], state: stateAt(height), keys: [] }
    }))
    assert.strictEqual(
      Buffer.concat(yield* Stream.runCollect(source.witness(blocks))).toString(),
      JSON.stringify(wanted)
    )
    assert.isBelow(yield* Clock.currentTimeMillis, millis)
  })
}

it("large answers overlap less", () => {
  const overlap = new Overlap({ most: 4, bytes: 32 })
  assert.deepStrictEqual([0, 1, 1, 1, 10, 100, 1].map((bytes) => (overlap.succeed(bytes), overlap.width)), [
    2,
    3,
    4,
    4,
    3,
    1,
    1
  ])
})

it("JSON that is too long for a string is read in pieces", () => {
  const value = { "a:,": [1, [], {}, null, "]}\\\",ä", [[true, "\\"]]], b: { c: -1.5 } }
  for (const indent of [0, 1])
    assert.deepStrictEqual(parseLargeJson(Buffer.from(JSON.stringify(value, null, indent)), 8), value)
  assert.throws(() => parseLargeJson(Buffer.from("[1, [2, 3], \"4]"), 8), "has no end")
})

test("cometbft anchors its blocks in the hash that `status` names", function*() {
  const status = () => ({ sync_info: { latest_block_height: "20", latest_block_hash: "CD" } })
  const late = [new Error("height 20 must be less than or equal to the current blockchain height 19")]
  const serving = (hash) => {
    return open(cometBftSource, {
      status,
      commit: () => late.pop() ?? { signed_header: { ...header(), commit: { block_id: { hash } } } }
    })
  }
  assert.deepStrictEqual(yield* (yield* serving("CD")).final, {
    height: 19,
    anchor: { height: 19, hash: toHex32(0xabn) }
  })
  assert.strictEqual((yield* Effect.flip((yield* serving("EF")).final)).code, "SourceBehind")
})
