import { expect, it } from "vitest"
import { L1Pulse } from "../../src/domain/L1Pulse.ts"

/** Each poll is the second of this machine's clock, the head's number, and its timestamp in seconds. */
const pulseAfter = (isDevelopment, polls) => {
  const pulse = new L1Pulse(isDevelopment)
  for (const [now, number, time] of polls) pulse.record({ number, time: 1_000 * time }, 1_000 * now)
  return pulse
}

const every = (seconds) => [0, 1, 2, 3, 4, 5].map((number) => [number * seconds, number, 9_000 + number * seconds])

/** Polls that find each block at once. The blocks are so many seconds apart, and the last one comes at second 0. */
const apart = (...gaps) =>
  [...gaps, 0].map((_, number) => {
    const time = -gaps.slice(number).reduce((sum, gap) => sum + gap, 0)
    return [time, number, 9_000 + time]
  })

it.for([
  ["a public chain before its first poll", false, [], Infinity],
  ["a public chain after its first poll", false, [[0, 7, 9_000]], 60],
  ["the same head again", false, [[0, 7, 9_000], [50, 7, 9_000]], 60],
  ["a block that a slow poll finds late", false, [[0, 7, 9_000], [60, 8, 9_012]], 72],
  ["a provider that has fallen back", false, [[0, 7, 9_000], [50, 6, 8_988], [55, 7, 9_000]], 60],
  ["a block that came after the previous poll", false, [[0, 7, 9_000], [30, 7, 9_000], [60, 8, 9_012]], 90],
  ["a first block that was already old", false, [[0, 7, 9_000], [2, 8, 9_012], [40, 9, 9_024]], 74],
  ["a reorg to a later block of the same number", false, [[0, 7, 9_000], [12, 7, 9_012]], 72],
  ["a new block with the same timestamp", false, [[0, 7, 9_000], [20, 7, 9_000], [30, 8, 9_000]], 80],
  ["a public chain with blocks of 20 seconds", false, apart(20, 20, 20, 20), 100],
  ["a public chain with irregular blocks", false, apart(1, 9, 20, 40), 60],
  ["three regular intervals, which are too few", true, apart(8, 8, 8), Infinity],
  ["three regular intervals and a reorg", true, [...apart(8, 8, 8), [8, 3, 9_008]], Infinity],
  ["three of four intervals within a quarter of the median", true, apart(90, 8, 6, 8), 40],
  ["an interval just beyond that quarter", true, apart(90, 8, 5.9, 8), Infinity],
  ["five regular intervals of seven", true, apart(90, 90, 8, 8, 8, 8, 8), Infinity],
  ["six regular intervals of the last eight", true, apart(90, 90, 90, 8, 8, 8, 8, 8, 8), 40],
  ["five regular intervals of the last eight", true, apart(90, 90, 8, 8, 8, 8, 8, 90), Infinity],
  ["blocks that all have one timestamp", true, apart(0, 0, 0, 0), Infinity],
  ["polls that find every third block", true, every(12).map(([now, number, time]) => [now, 3 * number, time]), 80],
  ["a development chain with blocks of 4 seconds", true, every(4), 40],
  ["one with blocks of a second", true, every(1), 20],
  ["one that mines on demand", true, [[0, 1, 0], [2, 3, 2], [9, 4, 9], [11, 9, 11], [40, 10, 40]], Infinity]
])("says when L1 counts as frozen: %s", ([, isDevelopment, polls, expected]) => {
  expect(pulseAfter(isDevelopment, polls).frozenAt / 1_000).toBe(expected)
})

it("tells when the newest block came only if L1 has a block time", () => {
  const polls = [[0, 7, 9_000], [60, 8, 9_012]]
  expect([false, true].map((isDevelopment) => pulseAfter(isDevelopment, polls).newBlockAt)).toEqual([12_000, undefined])
})
