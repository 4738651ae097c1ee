import { expect, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber } from "effect"
import { HttpClient } from "effect/http"
import { TestClock } from "effect/testing"
import { DueTime } from "../../../src/rollup/watch/DueTime.ts"

const join = { rollup: { blockTime: Duration.seconds(11), checkpointInterval: 3 }, settling: { blocksPerUpdate: 6 } }
const now = 1_000_000

/** The batches up to 9 took seven seconds each, and not the planned eleven. */
const batches = Array.from({ length: 10 }, (_, number) => {
  return { header: { number, timestamp: 7n * BigInt(number) }, height: number }
})

/** L1 has settled batch 6, so the next update ends at batch 12. An update settles 50 seconds after its checkpoint. */
const summaryWith = (changes = {}) => ({
  l1: { time: now },
  progress: { oldest: {}, quietFor: 0, wait: 0, plannedWait: 60_000, ...changes },
  settling: {
    phase: "race",
    settledBlock: 6,
    checkpointedBlock: 6,
    lastCheckpointAt: now,
    lastUpdateAt: now,
    usualDelay: 50_000,
    growth: null,
    ...changes
  }
})

const reporting = (newestBatch, isSilent = false) => ({ isSilent, report: { newestBatch } })
const stopped = (age) => ({ phase: "off", checkpointedBlock: 12, lastCheckpointAt: now - age })

it.effect.each([
  ["follows the newest batch of any validator, at the measured pace", {}, [reporting(8), reporting(9)], 71_000],
  ["ignores a silent validator", {}, [reporting(8), reporting(9, true)], 78_000],
  ["follows the planned pace if no validator answers", {}, [reporting(9, true), { isSilent: false }], 116_000],
  ["follows L1's checkpoint if the validators lag", { checkpointedBlock: 9 }, [reporting(7)], 71_000],
  ["is that of the next update, however long the backlog", { ...stopped(30_000), phase: "race" }, [], 20_000],
  ["ends one update after the settled batch", { settledBlock: 0, lastCheckpointAt: now - 9_000 }, [], 41_000],
  [
    "stays overdue while the backlog grows",
    {
      ...stopped(90_000),
      phase: "race",
      growth: { blocks: 9, since: now - 110_000 }
    },
    [],
    -40_000
  ],
  ["is unknown if no batch waits", { oldest: null }, [reporting(9)], undefined],
  ["is unknown before the first update", { usualDelay: null }, [reporting(9)], undefined],
  ["is unknown if updates have stopped", stopped(50_000), [], undefined],
  ["is negative if updates have stopped, and the batch is overdue", stopped(50_001), [], -1]
])("the due time %s", ([, changes, validators, expected]) =>
  Effect.gen(function*() {
    const dueTime = new DueTime(() => Effect.succeed(batches))
    expect(yield* dueTime.estimate(summaryWith(changes), join, validators)).toBe(expected)
  }))

it.effect("the batches are fetched once for each newest batch, and their pace outlasts a timeout of 3 seconds", () =>
  Effect.gen(function*() {
    let requests = 0
    const dueTime = new DueTime(() => ++requests === 1 ? Effect.succeed(batches) : Effect.never)
    const estimate = (newest) => dueTime.estimate(summaryWith(), join, [reporting(newest)])
    const estimates = yield* Effect.forkChild(Effect.forEach([9, 9, 10], estimate))
    yield* TestClock.adjust("3 seconds")
    expect(requests).toBe(2)
    expect(yield* Fiber.join(estimates)).toEqual([71_000, 71_000, 64_000])
  }))

it.effect("a program without batches asks silent servers a second apart, and then uses the planned pace", () =>
  Effect.gen(function*() {
    const asked = []
    const client = HttpClient.make((_, { host }) =>
      Effect.flatMap(Clock.currentTimeMillis, (time) => (asked.push([host, time]), Effect.never))
    )
    const withServers = { ...join, ledger: { url: "http://a.example,http://b.example,http://c.example" } }
    const estimating = new DueTime(undefined).estimate(summaryWith(), withServers, [reporting(9)])
    const estimate = yield* Effect.forkChild(Effect.provideService(estimating, HttpClient.HttpClient, client))
    yield* TestClock.adjust("3 seconds")
    expect(asked).toEqual([["a.example", 0], ["b.example", 1_000], ["c.example", 2_000]])
    expect(yield* Fiber.join(estimate)).toBe(83_000)
  }))
