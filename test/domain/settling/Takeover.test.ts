import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import {
  fitsTakeover,
  fittingWait,
  startsOfLast,
  takeoverRoom,
  takeoverTime
} from "../../../src/domain/settling/Takeover.ts"

const second = 1_000

/** The leader has 24 minutes, and the deputy 3. Patience lasts 16 minutes, and flags count after 41. */
const parametersWith = (change) => ({
  targetLag: 2_000,
  market: { ...noMarketRules, refundMaxBaseFee: 1n, leadTime: 1_440, updateInterval: 960, signalIdle: 2_460, ...change }
})

it.each([[0, 0], [1, 0], [2, 1], [8, 3]])(
  "ST-5: the last of %i provers waits %i head starts, and two more in a led run",
  (provers, starts) => expect([startsOfLast(provers, false), startsOfLast(provers, true)]).toEqual([starts, starts + 2])
)

describe("FM-7: a takeover lasts the reserved time, five head starts, the final proof and four slots", () => {
  it.each([
    ["a head start has two slots and twice the proof's time", {}, 60, 1_620 + 5 * 144 + 60 + 48],
    ["a head start has 3 seconds in place of the slots without a fund", { refundMaxBaseFee: 0n }, 60, 2_343],
    ["patience bounds the head start's growth", {}, 500, 1_620 + 5 * 984 + 500 + 48],
    ["a head start always outlasts the proof", {}, 1_000, 1_620 + 5 * 1_024 + 1_000 + 48],
    ["the deputy's whole time counts, although early flags shorten it", { signalIdle: 1_480 }, 60, 2_448],
    ["the priority time counts in place of a short lead", { leadTime: 480 }, 60, 1_440 + 60 + 5 * 144 + 60 + 48]
  ])("%s", (_, rules, proofSeconds, seconds) => {
    expect(takeoverTime(parametersWith(rules), proofSeconds * second)).toBe(seconds * second)
  })
})

describe("FM-7: a rival's time until flags count", () => {
  it.each([
    ["begins after the leader and the deputy", {}, true, 14 * 60],
    ["begins with a full update in an open race", {}, false, 25 * 60],
    ["is a quarter of what early flags leave after the lead", { signalIdle: 1_480 }, true, 10],
    ["has no limit if flags always count", { signalIdle: 0 }, true, Infinity]
  ])("%s", (_, rules, hasLeader, seconds) => {
    expect(takeoverRoom(parametersWith(rules), hasLeader)).toBe(seconds * second)
  })

  it.each([
    ["with a fund", {}, 116 * second],
    ["without a fund", { refundMaxBaseFee: 0n }, 137 * second]
  ])("must hold six of the shortest head starts %s", (_, rules, longestProof) => {
    expect([longestProof, longestProof + 1].map((time) => fitsTakeover(parametersWith(rules), time)))
      .toEqual([true, false])
  })
})

describe("FM-7: a node's wait, in seconds", () => {
  const usual = { room: 600, drawn: 2, yielded: 0, last: 5, learned: 70, shortest: 10 }

  it.each([
    ["uses the learned head start if that fits", {}, 140],
    ["includes the yielded head starts", { yielded: 1 }, 210],
    ["shrinks until the last prover has a head start left for its update", { learned: 200 }, 200],
    ["shrinks further if the node yields beyond the last place", { learned: 200, yielded: 5 }, 525],
    ["does not shrink without a limit", { learned: 200, yielded: 5, room: Infinity }, 1_400],
    ["keeps the shortest head start", { shortest: 120, yielded: 1 }, 360],
    ["leaves time for the update", { room: 540, drawn: 3.6, yielded: 3, learned: 600, shortest: 84 }, 408],
    ["keeps the drawn place if the room is too small", { room: 5, yielded: 1, shortest: 30 }, 60],
    ["yields two slots even then", { room: 5, drawn: 0, yielded: 3, shortest: 30 }, 24],
    ["yields no more than its head starts even then", { room: 5, drawn: 0, yielded: 3, shortest: 5 }, 15],
    ["is zero for the first prover, even if flags count already", { room: -100, drawn: 0 }, 0]
  ])("%s", (_, change, seconds) => {
    const { learned, room, shortest, ...place } = { ...usual, ...change }
    expect(fittingWait(room * second, place, { learned: learned * second, shortest: shortest * second }))
      .toBe(seconds * second)
  })
})
