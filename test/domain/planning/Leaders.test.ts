import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { Assignees } from "../../../src/domain/planning/sharing/Assignees.ts"
import { Leaders } from "../../../src/domain/planning/sharing/Leaders.ts"
import { prover } from "../builders.ts"

const [leader, deputy, other] = [1, 2, 3].map(prover)
const minute = 60_000
const work = { number: 1, seenAt: 0, readyAt: 0 }

const seenBy = (me, rules = {}) => {
  const leaders = new Leaders(me, { ...noMarketRules, updateBlocks: 64, leadTime: 24 * 60, ...rules }, 1_800)
  leaders.rota = {
    assignment: { order: [leader, deputy, other], among: 3 },
    bookings: [{ leader, deputy, lastBlock: 64 }]
  }
  return leaders
}

describe("OC-6", () => {
  it.each([[49, false], [48, true]])(
    "a deputy that is paid for %i of 64 proofs shuns the leader: %s",
    (paid, shuns) => {
      const leaders = seenBy(deputy)
      leaders.judge(work, { proofs: 64, paid }, minute)
      expect(leaders.shuns(leader, 65)).toBe(shuns)
    }
  )

  it("a short lead leaves the helpers' waits as they are, and still ends a leader's blame", () => {
    const short = { leadTime: 8 * 60, updateInterval: 16 * 60 }
    const waitsOf = (leaders) => [leaders.beginsAt(work), leaders.endsAt(work), leaders.prefersUntil(deputy, work)]
    expect(waitsOf(seenBy(other, short))).toEqual(waitsOf(seenBy(other)))
    const blames = (at) => {
      const leaders = seenBy(deputy, short)
      leaders.judge(work, { proofs: 64, paid: 0 }, at)
      return leaders.shuns(leader, 65)
    }
    expect([9 * minute - 1, 9 * minute].map(blames)).toEqual([true, false])
  })

  it("redundant proofs wait only for the node's own run", () => {
    expect([leader, deputy].map((me) => seenBy(me).isBusy(0, 8))).toEqual([true, false])
  })

  it("only the leader may overtake the deputy", () => {
    expect([leader, other].map((me) => seenBy(me).prefersUntil(deputy, work))).toEqual([-Infinity, 6 * minute])
  })

  it("a rival cannot take the pay for a proof that the deputy is making", () => {
    const offer = { ...work, provers: [other], rival: "running", isTaken: false }
    expect(seenBy(deputy).usesAt(offer)).toBe(6 * minute)
  })
})

it("RW-13: an assignee whose proofs take long is not taken for silent", () => {
  const opensAt = (proofTime) => {
    const assignees = new Assignees(1_800)
    assignees.assign({ order: [other], among: 1 })
    assignees.pace(proofTime)
    assignees.settle([work], 5 * minute)
    return assignees.opensAt({ number: 2, seenAt: 0 })
  }
  expect([minute, 5 * minute].map(opensAt)).toEqual([0, 30 * minute])
})
