import { Duration, Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { once } from "node:events"
import { createServer } from "node:http"
import { describe, expect, it, onTestFinished } from "vitest"
import { layerHttp } from "../../../src/chains/ledger/RemoteLedger.ts"
import { watchLines } from "../../../src/cli/support/watchLines.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { followLag, measureLag } from "../../../src/rollup/validator/SourceLag.ts"
import { conditionsOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { findLaggards } from "../../../src/rollup/watch/Laggards.ts"
import { locateBlock } from "../../../src/rollup/watch/Locate.ts"
import { alice, config, start, statusOf, summaryOf } from "./readings.ts"

const minute = 60_000

/**
 * A batch comes each minute, and a checkpoint each fourth. The update with the nth comes at the minute `settles(n)`.
 */
const summaryAt = (now, settles) => {
  const at = (minutes) => ({ timestamp: BigInt(Math.round((start + minutes * minute) / 1_000)) })
  const all = Array.from({ length: Math.floor(now / 4) + 1 }, (_, n) => n)
  const settled = all.filter((n) => n > 0 && settles(n) <= now)
  const sums = { totals: { fees: 0n, gas: 0n }, totalProverFees: 0n, totalProverGas: 0n }
  const shown = [
    ...all.map((n) => ({
      _tag: "CheckpointRegistered",
      at: at(4 * n),
      checkpoint: { id: n, parent: n - 1, number: 4 * n, ...sums }
    })),
    ...settled.map((n) => ({
      _tag: "StateUpdated",
      at: at(settles(n)),
      from: { number: 4 * n - 4 },
      to: { number: 4 * n },
      submitter: alice
    }))
  ].sort((one, other) => Number(one.at.timestamp - other.at.timestamp))
  const head = { number: 4 * all.at(-1), registeredAt: start + 4 * all.at(-1) * minute }
  const idleSince = start + Math.max(settled.length && settles(settled.length), 4 * settled.length + 4) * minute
  return summaryOf({ after: now * minute, shown, head, headId: all.at(-1), tip: 4 * settled.length, idleSince })
}

describe("the alarm of a growing backlog", () => {
  /** The minutes at which it begins and ends. */
  const changesOf = (settles, from = 0) => {
    const changes = []
    for (let now = from, codes = []; now < 420; now += 3) {
      codes = conditionsOf(summaryAt(now, settles), config, codes).map(({ _tag }) => _tag)
      if (codes.includes("BacklogGrowing") !== (changes.length % 2 === 1)) changes.push(now)
    }
    return changes
  }

  it("stays off with quick proofs, and with slow ones that keep up", () => {
    expect(changesOf((n) => 4 * n + 2)).toEqual([])
    expect(changesOf((n) => 4 * n + 50 + n % 3, 60)).toEqual([])
  })

  it.for([[2, 70], [1.1, 370]])("begins once if updates take %d times too long", ([factor, latest]) => {
    expect(changesOf((n) => 4 * n * factor)).toEqual([expect.toSatisfy((at) => at > 30 && at < latest)])
  })

  it("begins in an outage, and ends long before the provers have caught up", () => {
    const changes = changesOf((n) => n < 10 ? 4 * n + 2 : Math.max(120 + 2 * n, 4 * n + 2))
    expect(changes).toEqual([72, expect.toSatisfy((at) => at > 140 && at < 160)])
  })
})

describe("a block's place", () => {
  const join = { rollup: config, settling: { blocksPerUpdate: 4 }, source: { start: { height: 100 } } }
  const batches = Array.from({ length: 403 }, (_, number) => ({
    header: { number, timestamp: 60n * BigInt(number) },
    height: 100 + 30 * number
  }))
  const locate = (block, settles = (n) => 4 * n + 5, oldest = 0) => {
    const ask = (from) => Effect.succeed(batches.slice(Math.max(from, oldest)).slice(0, 64))
    const summary = summaryAt(402, settles)
    const batch = summary.settling.settledBlock
    return Effect.runSync(locateBlock(block, join, summary, ask, { batch, height: batches[batch].height }))
  }

  it.for([
    [100, "start", null, null],
    [101, "settled", 1, null],
    [11_980, "settled", 396, null],
    [11_981, "checkpointed", 397, 3 * minute],
    [12_160, "batched", 402, 7 * minute],
    [12_161, "unbatched", null, 7 * minute],
    [12_221, "unbatched", null, 11 * minute]
  ])(
    "block %d is %s",
    ([block, stage, batch, settledIn]) => expect(locate(block)).toMatchObject({ stage, batch, settledIn })
  )

  it("gives no time once a growing backlog has made the oldest batch late", () => {
    expect(locate(12_100, (n) => 8 * n)).toMatchObject({ settledIn: null, lateFor: expect.any(Number) })
  })

  it("repeats no estimate that has passed", () => {
    const ask = (from) => Effect.succeed(batches.slice(from, from + 64))
    const summary = summaryAt(402, (n) => 4 * n + 5)
    const after = (progress) => Effect.runSync(locateBlock(12_160, join, { ...summary, progress }, ask))
    expect(after({ quietFor: 15 * minute })).toMatchObject({ checkpointIn: -13 * minute, settledIn: -8 * minute })
    expect(after({ wait: 1_500 * minute, plannedWait: 60 * minute }).settledIn).toBeNull()
  })

  it("claims no time without updates, and no batch that the validator lacks", () => {
    expect(locate(12_160, () => Infinity)).toMatchObject({ checkpointIn: null, settledIn: null })
    expect(locate(500, undefined, 200)).toMatchObject({ stage: "settled", batch: null })
  })
})

it("with a source, only the chain and L1 have blocks", () => {
  const text = watchLines(statusOf({ settledHeight: 217 }), Infinity).join("\n")
  expect(text).toContain("settled up to batch 4, which ends with the chain's block 217")
  expect(text.match(/\S+ block/g)).toEqual(["chain's block", "Last block", "final block"])
})

it.for([
  ["has an open batch", 950n, [], 0],
  ["reads too slowly", 700n, [], 240_000],
  ["lacks witnesses", 990n, [3, 4], 700_000]
])("the lag of a validator that %s", ([, timestamp, missing, lag]) => {
  const source = {
    finalHeight: Effect.succeed(9),
    block: () => Effect.succeed({ timestamp: 1_000n }),
    witness: () => {}
  }
  const store = {
    syncStatus: { oldest: 0, newest: { header: { timestamp } } },
    withoutFileAfter: () => Effect.succeed(missing),
    at: (number) => Effect.succeed([{ header: { timestamp: 100n * BigInt(number) } }])
  }
  expect(
    Effect.runSync(measureLag({ source, store, tip: Effect.succeed(0), blockTimeAfter: () => Duration.minutes(1) }))
  ).toBe(lag)
})

it("only a validator that says so is behind", async () => {
  const answers = {
    "/late/status": { alarms: [{ code: "BatchesLate" }], sourceLag: 5 },
    "/well/status": { alarms: [], sourceLag: 0 }
  }
  const server = createServer(({ url }, response) => response.end(JSON.stringify(answers[url] ?? { alarms: [] })))
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close())
  const validator = `127.0.0.1:${server.address().port}`
  const urls = ["late", "well", "older"].map((name) => `http://${validator}/${name}`)
  const found = await Effect.runPromise(Effect.provide(findLaggards(urls), layerHttp))
  expect(found).toEqual([{ _tag: "ValidatorBehind", validator, lag: 5 }])
  const again = (url) => Effect.runPromise(Effect.provide(findLaggards([url], found), layerHttp))
  expect([await again(urls[2]), await again(urls[1])], "only an answer ends the alarm").toEqual([found, []])
})

it.for([[500_000, 500_000], [0, null]])(
  "when its node fails, a validator with a lag of %d tells %s",
  ([lag, told]) =>
    Effect.gen(function*() {
      const readings = [Effect.succeed(lag)]
      const newest = yield* followLag(Effect.suspend(() => readings.pop() ?? Effect.fail("down")))
      yield* TestClock.adjust("30 seconds")
      expect(newest()).toBe(told)
    }).pipe(
      Effect.provideService(Alarms, { observe: () => Effect.void }),
      Effect.scoped,
      Effect.provide(TestClock.layer()),
      Effect.runPromise
    )
)

it("a defect does not end the watch of the lag", () =>
  Effect.gen(function*() {
    const readings = [Effect.die("a bug")]
    const newest = yield* followLag(Effect.suspend(() => readings.pop() ?? Effect.succeed(7)))
    yield* TestClock.adjust("30 seconds")
    expect(newest()).toBe(7)
  }).pipe(Effect.scoped, Effect.provide([Alarms.layer, TestClock.layer(), Logger.layer([])]), Effect.runPromise))
