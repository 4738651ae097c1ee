import { expect, it } from "vitest"
import { L1Pulse } from "../../src/domain/L1Pulse.ts"

/** Each poll is the second of this machine's clock, the head's number, and its timestamp in seconds. */
const frozenAtAfter = (isDevelopment, polls) => {
  const pulse = new L1Pulse(isDevelopment)
  for (const [now, number, time] of polls) pulse.record({ number, time: 1_000 * time }, 1_000 * now)
  return pulse.frozenAt / 1_000
}

const every = (seconds) => [0, 1, 2, 3, 4, 5].map((number) => [number * seconds, number, 9_000 + number * seconds])

it.for([
  ["a public chain after its first poll", false, [[0, 7, 9_000]], 60],
  ["the same head again", false, [[0, 7, 9_000], [50, 7, 9_000]], 60],
  ["a block that a slow poll finds late", false, [[0, 7, 9_000], [60, 8, 9_012]], 72],
  ["a provider that has fallen back", false, [[0, 7, 9_000], [50, 6, 8_988], [55, 7, 9_000]], 60],
  ["a development chain with blocks of 4 seconds", true, every(4), 40],
  ["one with blocks of a second", true, every(1), 20],
  ["one that mines on demand", true, [[0, 1, 0], [2, 3, 2], [9, 4, 9], [11, 9, 11], [40, 10, 40]], Infinity]
])("says when L1 counts as frozen: %s", ([, isDevelopment, polls, expected]) => {
  expect(frozenAtAfter(isDevelopment, polls)).toBe(expected)
})
