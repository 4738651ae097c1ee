/**
 * Events are read in ranges, and at a pace, that the provider accepts, with few more requests than the least possible.
 */
import { assert, describe, it } from "@effect/vitest"
import { type Provider, readThrough } from "../../../../bench/growth/provider.ts"

const l1Blocks = 200_000
const any = { mostLogs: 10_000, mostBlocks: 100_000 }

const providers: ReadonlyArray<readonly [name: string, provider: Provider, density: number, atMost: number]> = [
  ["takes any range of 2,000 blocks", any, 5, 1.1],
  ["takes 10,000 logs an answer, and a range of 2,000 blocks has a few more", any, 5.1, 1.5],
  [
    "takes 1,000 blocks a range and 10,000 logs an answer, and refuses one request in 100",
    { mostLogs: 10_000, mostBlocks: 1_000, failing: 100 },
    10.1,
    1.5
  ],
  ["takes 50 blocks a range", { mostLogs: 10_000, mostBlocks: 50 }, 1, 1.5],
  ["takes 5 requests a second", { ...any, perSecond: 5 }, 22, 1.5],
  ["takes one request a second", { ...any, perSecond: 1 }, 22, 1.5],
  ["refuses one request in five", { ...any, failing: 5 }, 22, 3],
  ["is away for ten minutes", { ...any, away: [2, 602] }, 1, 1.8]
]

describe("reading events from a provider that", () => {
  for (const [name, provider, density, atMost] of providers) {
    it(name, async () => {
      const { events, ratio } = await readThrough({ provider, density, l1Blocks }, 1)
      assert.strictEqual(events, Math.floor(l1Blocks * density), "every event, once")
      assert.isAtMost(ratio, atMost)
    })
  }
})
