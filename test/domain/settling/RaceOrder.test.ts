import { assert, describe, expect, it } from "@effect/vitest"
import { keccak256 } from "viem/utils"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { BlockHash, toHex32 } from "../../../src/domain/Hash.ts"
import {
  clearGasBlocked,
  endsWithCheaperGas,
  isDrawnBefore,
  leastHeadStart,
  markGasBlocked,
  scaledHeadStart,
  startsBehind,
  startsInRun,
  waitForFaster
} from "../../../src/domain/settling/RaceOrder.ts"
import { prover } from "../builders.ts"

const tips = Array.from({ length: 48 }, (_, i) => BlockHash.make(toHex32(BigInt(i))))
const provers = Array.from({ length: 8 }, (_, i) => prover(i + 1))
const registered = new Set(provers)

describe("the order of provers in a race", () => {
  it("ST-5: all nodes draw the same order, each is first as often as others, and the fourth waits twice as long as the second", () => {
    const firsts = new Map(provers.map((one) => [one, 0]))
    for (const tip of tips) {
      const places = provers.map((one) => startsBehind(one, tip, registered))
      assert.deepStrictEqual([...places].sort((a, b) => a - b), provers.map((_, i) => Math.log2(1 + i)))
      assert.deepStrictEqual(provers.map((one) => startsBehind(one, tip, new Set([...provers].reverse()))), places)
      const first = provers[places.indexOf(0)]!
      firsts.set(first, firsts.get(first)! + 1)
    }
    // Each is first 6 times on average, with a standard deviation of 2.3.
    for (const [one, times] of firsts)
      assert.isTrue(times >= 1 && times <= 15, `${one} is first ${times} times of ${tips.length}`)
  })

  it("ST-5: an unregistered prover waits for all registered ones, and does not wait if there are none", () => {
    const stranger = prover(99)
    assert.strictEqual(startsBehind(stranger, tips[0]!, new Set(provers.slice(0, 3))), 2)
    assert.strictEqual(startsBehind(stranger, tips[0]!, registered), Math.log2(9))
    assert.strictEqual(startsBehind(stranger, tips[0]!, new Set()), 0)
  })

  it("ST-5: three that race among hundreds that do not are a head start apart, as three alone are", () => {
    const many = new Set(Array.from({ length: 200 }, (_, i) => prover(i + 1)))
    const gaps = tips.slice(0, 15).map((tip) => {
      const [first, second] = [...many].slice(0, 3).map((one) => startsBehind(one, tip, many)).sort((a, b) => a - b)
      return second! - first!
    }).sort((a, b) => a - b)
    assert.isAbove(gaps[7]!, 0.6, "in the median; of a draw, it is one")
  })
})

it("a price that keeps crossing the limit restarts the head starts only three times", () => {
  let ready = { of: "tip", at: 0 }
  const begins = [1, 2, 3, 4, 5].map((now) => (ready = clearGasBlocked(markGasBlocked(ready), now)).at)
  assert.deepStrictEqual(begins, [1, 2, 3, 3, 3])
})

it("ST-5: the lowest hash of the tip and the address goes first, so that all releases draw the same order", () => {
  const tip = tips[7]
  const lot = (account) => BigInt(keccak256(tip + account.slice(2)))
  const [first, second] = provers.toSorted((one, other) => lot(one) < lot(other) ? -1 : 1)
  expect([first, second].map((one) => startsBehind(one, tip, registered))).toEqual([0, 1])
  expect([[first, second], [second, first], [first, first]].map((pair) => isDrawnBefore(tip, ...pair)))
    .toEqual([true, false, false])
})

describe("ST-12: the head starts of the leader, the deputy and a rival that are each drawn 5 behind", () => {
  const [leader, deputy, rival] = provers
  const lead = { leader, deputy: { prover: deputy } }

  it.each([
    ["without led runs", undefined, undefined, [5, 5, 5]],
    ["in a run without a leader", { leader: undefined }, undefined, [5, 5, 5]],
    ["in a run without a deputy", { leader }, undefined, [0, 6, 6]],
    ["in a run with both", lead, undefined, [0, 1, 7]],
    ["while the leader is absent", lead, new Set([leader]), [6, 0, 6]],
    ["while the deputy is absent", lead, new Set([deputy]), [0, 6, 6]]
  ])("%s", (_, lead, absent, starts) => {
    expect([leader, deputy, rival].map((one) => startsInRun(lead, one, 5, absent))).toEqual(starts)
  })
})

it.each([
  ["3 seconds by default, and ends with the patience", 0n, undefined, [3_000, 0]],
  ["two slots with a fund, and outlasts the patience", 1n, undefined, [24_000, 24_000]],
  ["the operator's setting", 0n, 700, [700, 0]],
  ["the operator's setting with a fund, too", 1n, 700, [700, 0]],
  ["zero if the operator says so", 1n, 0, [0, 0]]
])("ST-5: the shortest head start is %s", (_, refundMaxBaseFee, given, expected) => {
  const market = { ...noMarketRules, refundMaxBaseFee }
  expect([false, true].map((isImpatient) => leastHeadStart({ market }, given, isImpatient))).toEqual(expected)
})

it("ST-5: a head start grows by twice the final proof's time, and at most by the patience", () => {
  expect([0, 40, 51].map((proofTime) => scaledHeadStart(7, proofTime, 100))).toEqual([7, 87, 107])
})

it("OC-8: a buyer waits for its patience and four proofs of a faster rival", () => {
  expect(waitForFaster(30, 1_000)).toBe(1_120)
})

it("only the holds for lack of money end with cheaper gas", () => {
  const holds = ["GasTooDear", "AnotherFirst", "BudgetSpent", "RepeatedReverts", "AccountEmpty", "Done"]
  expect(holds.filter((_tag) => endsWithCheaperGas({ _tag }))).toEqual(["GasTooDear", "BudgetSpent", "AccountEmpty"])
})

it("the head starts restart once after a hold, and never without one", () => {
  const ready = { of: "tip", at: 40, restarts: 1 }
  expect(markGasBlocked(ready)).toEqual({ ...ready, isHeld: true })
  expect(clearGasBlocked(markGasBlocked(ready), 90)).toEqual({ of: "tip", at: 90, restarts: 2 })
  expect(clearGasBlocked(ready, 90)).toEqual(ready)
})
