import { describe, expect, it } from "vitest"
import { defaultParameters, scaleTime } from "../../../src/domain/contracts/ProtocolParameters.ts"
import {
  afterUpdate,
  longestWaitOf,
  proving,
  standsBackUntil
} from "../../../src/domain/planning/sharing/StandingBack.ts"

const minute = 60_000
const longestWait = longestWaitOf(defaultParameters)

const update = (proofs, paid, more = {}) => ({ proofs, paid, waited: minute, isShared: false, ...more })
const times = (count, one) => Array.from({ length: count }, () => one)
const after = (updates, participation = proving, now = 0) =>
  updates.reduce((each, one) => afterUpdate(each, one, now), participation)
const back = after(times(32, update(2, 0)))
/** The minute at which the node proves again, if the oldest block came at a minute. */
const resumes = (participation, at) =>
  (standsBackUntil(participation, at * minute, longestWait, at * minute) ?? at * minute) / minute

describe("a node stands back", () => {
  it.each([
    ["64 proofs in 32 updates were replaced", times(32, update(2, 0)), "StandingBack"],
    ["12 large updates had none of its proofs", times(12, update(32, 0)), "StandingBack"],
    [
      "a racer pays for one proof in 32",
      times(2, [...times(15, update(2, 0)), update(2, 1)]).flat().concat(update(2, 0)),
      "StandingBack"
    ],
    ["not just when an update pays", [...times(11, update(64, 0)), update(2, 2)], "Proving"],
    ["not after 63 proofs", times(63, update(1, 0)), "Proving"],
    ["not after 11 lost races", times(11, update(64, 0)), "Proving"],
    ["not if half of its proofs are duplicates", times(500, update(2, 1)), "Proving"],
    ["not if it wins one race in ten", times(50, [...times(9, update(64, 0)), update(64, 64)]).flat(), "Proving"],
    ["not for updates without its work", times(500, update(0, 0)), "Proving"]
  ])("%s", (_, updates, expected) => expect(after(updates)._tag).toBe(expected))
})

describe("a node that stands back", () => {
  it("proves when a block has waited clearly longer than usual", () => {
    expect(resumes(back, 0)).toBe(3.5)
    expect(resumes(after([update(0, 0, { waited: 6 * minute })], back), 0)).toBe(11)
    expect(standsBackUntil(back, 0, longestWait, 3.5 * minute)).toBeUndefined()
  })

  it("proves before blocks are late or turns begin, however slow updates are", () => {
    const slow = after(times(8, update(8, 0, { waited: 600 * minute })), back, 60 * minute)
    expect(resumes(slow, 60)).toBe(80)
    for (
      const parameters of [defaultParameters, scaleTime(defaultParameters, 600), { targetLag: 3_600, idleFallback: 60 }]
    ) {
      expect(longestWaitOf(parameters)).toBeLessThan(1_000 * Math.min(parameters.targetLag, parameters.idleFallback))
    }
  })

  it("proves if its clock was set back", () => {
    expect(standsBackUntil(back, minute, longestWait, 0)).toBeUndefined()
  })

  it("comes back for good with a paid update", () => {
    expect(after([update(3, 1)], back)).toBe(proving)
  })

  it("tries again after pauses that double up to eight hours", () => {
    const pauses = []
    for (let participation = back, now = 0; pauses.length < 7;) {
      pauses.push((participation.retest.at - now) / minute)
      now = participation.retest.at
      participation = afterUpdate(participation, update(7, 0), now)
      expect(standsBackUntil(participation, now, longestWait, now), "seven proofs do not end a retest").toBeUndefined()
      participation = afterUpdate(participation, update(1, 0), now)
    }
    expect(pauses).toEqual([15, 30, 60, 120, 240, 480, 480])
  })

  it("tries at once when others begin to share, but not again while they go on", () => {
    const failed = after([update(8, 0)], back, 15 * minute)
    const shared = after([update(0, 0, { isShared: true })], failed, 31 * minute)
    expect([resumes(failed, 31), resumes(shared, 31)]).toEqual([34.5, 31])
    const again = after([update(8, 0, { isShared: true }), update(0, 0, { isShared: true })], shared, 32 * minute)
    expect(resumes(again, 50)).toBe(53.5)
  })
})
