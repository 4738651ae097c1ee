/**
 * The price in a rollup that counts only late flags, in the pure engine (FM-7).
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { costShock, provers, run, varied } from "../../../src/laboratory/market/Experiments.ts"
import { hour, settingOf } from "./markets.ts"

const market = { highestBaseFee: "100 gwei" }
const setting = settingOf(0.001, {}, { market })

const playing = (hours, ...groups) =>
  run(varied(setting, {
    hours,
    demand: { targets: 0.8 },
    provers: groups.map(([count, player, flags = false]) => provers(setting, count, { player, flags }))
  }))

describe("FM-7: where only late flags count", () => {
  it.effect("the price follows a cost that grows fivefold, and stays near it", () =>
    Effect.gen(function*() {
      const shock = yield* costShock(setting, { targets: 1, flags: true, skipsLosses: false })
      assert.isAtMost(shock.coveredAfter, 1.5)
      assert.isAtMost(shock.peak, 1.3)
      assert.isTrue(shock.prices.every(({ hours, price }) => hours < 1.5 || price >= 0.9))
      assert.isBelow(shock.outcome.longestWait, 1.5 * hour)
    }))

  it.effect("provers cannot flag while they settle, or while a rival with a stated cost does", () =>
    Effect.gen(function*() {
      for (const groups of [[[3, "always-flags"]], [[2, "strikes"], [1, "honest", true]]]) {
        const { flags, longestWait } = yield* playing(4, ...groups)
        assert.strictEqual(flags, 0)
        assert.isBelow(longestWait, hour / 2)
      }
    }))

  it.effect("FM-8: nodes without a cost follow two of three provers, and not half of them", () =>
    Effect.gen(function*() {
      assert.isAbove((yield* playing(4, [2, "strikes"], [1, "honest"])).highestPrice, 2)
      assert.strictEqual((yield* playing(4, [2, "strikes"], [2, "honest"])).flags, 0)
    }))

  it.effect("a strike of all provers raises the price, and ends before turns begin", () =>
    Effect.gen(function*() {
      const { highestPrice, longestWait } = yield* playing(8, [3, "strikes"])
      assert.isAbove(highestPrice, 2)
      assert.isBelow(longestWait, 2.25 * hour)
    }))
})
