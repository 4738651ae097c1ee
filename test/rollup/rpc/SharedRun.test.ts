import { setImmediate } from "node:timers/promises"
import { expect, it, vi } from "vitest"
import { shareRuns } from "../../../src/rollup/rpc/SharedRun.ts"

it("callers who arrive during a run share the next one, also after a failure", async () => {
  const runs = []
  const shared = shareRuns(() => runs[runs.push(Promise.withResolvers()) - 1].promise)
  const early = [shared(), shared()]
  await vi.waitUntil(() => runs.length === 1)
  const late = [shared(), shared()]
  runs[0].reject("first")
  expect((await Promise.allSettled(early)).map(({ reason }) => reason)).toEqual(["first", "first"])
  await vi.waitUntil(() => runs.length === 2)
  runs[1].resolve("second")
  expect([await Promise.all(late), runs.length]).toEqual([["second", "second"], 2])
})

it("a run waits for callers that keep arriving, but not for ever", async () => {
  let runs = 0
  const shared = shareRuns(async () => ++runs)
  const results = []
  for (let round = 0; round < 40; round++) {
    results.push(shared())
    await setImmediate()
  }
  expect((await Promise.all(results)).slice(0, 10)).toEqual(Array(10).fill(1))
  expect(runs).toBe(3)
})

it("a run begins after one round without a further caller, and never while another one is under way", async () => {
  const runs = []
  const shared = shareRuns(() => runs[runs.push(Promise.withResolvers()) - 1].promise)
  const runsAfter = async (rounds) => {
    for (let round = 0; round < rounds; round++) await setImmediate()
    return runs.length
  }
  shared()
  expect(await runsAfter(2)).toBe(1)
  shared()
  expect(await runsAfter(20)).toBe(1)
  runs[0].resolve()
  expect(await runsAfter(2)).toBe(2)
})
