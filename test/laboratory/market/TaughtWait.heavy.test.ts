import { Duration, Effect, Latch } from "effect"
import { expect, it } from "vitest"
import { thrifty } from "../../../bench/market/configured.ts"
import { thinned, upgraded } from "../../../bench/market/heldRun.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { rulesOf } from "../../../src/domain/contracts/MarketRules.ts"
import { idleClock } from "../../../src/domain/contracts/Turns.ts"
import { provers, varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { runNodes } from "../../../src/laboratory/market/NodeEngine.ts"

/** The operator leads the second run of four batches, and is its own deputy. */
const heldFrom = 4
const heldTo = 8

/**
 * The operator settles three batches one by one. Twice it comes just before the rival's update, so that the rival
 * yields. Then it overtakes the rival's final proof, which teaches a long head start. It never settles the fourth.
 */
const teaching = (rival) => {
  const moves = [true, true, false].map((outbids) => ({ outbids, isDue: Latch.makeUnsafe() }))
  let teacher
  return (account) => (model) => ({
    ...model,
    proveForL1: (proof, ...rest) => {
      const { number } = (proof.statement ?? proof.proof.statement).from
      const move = moves[number - heldFrom]
      const proving = model.proveForL1(proof, ...rest)
      if (account === rival) {
        if (move === undefined) return proving
        return move.outbids
          ? Effect.tap(proving, Effect.andThen(move.isDue.open, Effect.sleep("1 second")))
          : Effect.andThen(move.isDue.open, proving)
      }
      if (number < heldFrom) return proving
      teacher ??= account
      return move !== undefined && account === teacher ? Effect.tap(proving, move.isDue.await) : Effect.never
    }
  })
}

it("FM-7: two bonds cannot teach a whole node to wait until flags count, even with the shortened lead time", async () => {
  const setting = thinned(upgraded(usualSetting(1)))
  const settling = { ...setting.scenario.provers[0].settling, redundancy: false }
  const oneByOne = { ...settling, blocksPerUpdate: 1, maxBlocks: 1, profitableOnly: false }
  const groups = [
    provers(setting, 2, { ...thrifty, workers: 4, name: "operator", settling: oneByOne }),
    provers(setting, 1, { ...thrifty, workers: 4, settling, startsAt: Duration.minutes(2) })
  ]
  const market = marketOf(varied(setting, { hours: 1.9, baseFee: 1, provers: groups }))
  const rival = market.groups[1].accounts[0].address
  const { blocks } = await Effect.runPromise(runNodes(market, undefined, teaching(rival)))

  const held = blocks.filter(({ state }) => state.tip.number < heldTo)
  const waits = held.map(({ state, timestamp }) => Number(timestamp - (idleClock(state).since || timestamp)))
  expect(new Set(held.map(({ state }) => state.tip.number)), "the operator made its moves").toEqual(
    new Set([0, 1, 2, 3, 4, 5, 6, 7])
  )
  expect(blocks.at(-1).state.tip.number).toBeGreaterThanOrEqual(heldTo)
  expect(Math.max(...waits)).toBeLessThan(rulesOf(market.rollup.parameters).signalIdle)
})
