import { assert, describe, it } from "@effect/vitest"
import { blockAtom } from "../../../src/domain/planning/Atom.ts"
import { Forecast } from "../../../src/domain/planning/peers/EarliestFinish.ts"
import { Rendezvous } from "../../../src/domain/planning/peers/Rendezvous.ts"
import { prover } from "../builders.ts"

/**
 * Each prover is its pace and its workers' waits, and each job the rest of its begun work, in seconds. Returns the
 * provers' places.
 */
const deal = (provers, rests, first = 1) => {
  const all = provers.map(([pace, ...waits], i) => {
    return {
      prover: prover(i + 1),
      capacity: waits.length,
      pace: 1_000 * pace,
      waits: waits.map((wait) => 1_000 * wait)
    }
  })
  const forecast = new Forecast(all, new Rendezvous(all), 2_000)
  return rests.map((rest, i) =>
    all.indexOf(forecast.assignNext({ atom: blockAtom(first + i), size: 1, rest: rest && 1_000 * rest })?.workers)
  )
}

const open = (count) => Array(count).fill(undefined)
const rig = [16, 0]
const farm = [128, ...Array(8).fill(0)]
const stays = -1

describe("OC-3: who proves a task", () => {
  it("a slow prover gets only the blocks that a fast one would finish no sooner", () => {
    const dealt = deal([rig, farm], open(12))
    assert.deepStrictEqual(
      [dealt.slice(0, 7), dealt.slice(7).filter((place) => place === 0).length < 2],
      [Array(7).fill(0), true]
    )
  })

  it("near equals share, unless one would begin later", () => {
    const takers = (provers) => new Set(Array.from({ length: 30 }, (_, i) => deal(provers, open(1), i + 1)[0]))
    assert.sameMembers([...takers([rig, [23, 0], [40, 0]])], [0, 1])
    assert.sameMembers([...takers([rig, [16, 5]])], [0])
  })

  it("begun work is overtaken only by a prover that needs less than half of its rest", () => {
    assert.deepStrictEqual([30, 40].map((rest) => deal([rig], [rest])[0]), [stays, 0])
    assert.deepStrictEqual(deal([[16, 10]], [40]), [stays])
  })

  it("a block that waits for an earlier one anyway is not overtaken", () => {
    const all = [{ prover: prover(1), capacity: 1, pace: 16_000, waits: [0] }]
    const forecast = new Forecast(all, new Rendezvous(all), 2_000)
    assert.isUndefined(forecast.assignNext({ atom: blockAtom(1), size: 10, rest: 150_000 }))
    assert.isUndefined(forecast.assignNext({ atom: blockAtom(2), size: 1, rest: 120_000 }))
  })
})

it("OC-3: a merge goes to a prover of unknown pace only if a known one is late", () => {
  const takerWith = (delayOf?) => {
    const all = [0, 9_000].map((wait, i) => ({
      prover: prover(i + 1),
      capacity: 1,
      pace: 16_000,
      isTimed: i === 1,
      waits: [wait]
    }))
    const job = { atom: { kind: "merge", from: 0, to: 2 }, size: 1, delayOf }
    return all.indexOf(new Forecast(all, new Rendezvous(all), 2_000).assignNext(job).workers)
  }
  assert.deepStrictEqual([takerWith(), takerWith((who) => who === prover(2) ? 2_000 : 0)], [1, 0])
})
