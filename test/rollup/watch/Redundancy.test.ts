import { expect, it } from "vitest"
import { watchLines } from "../../../src/cli/support/watchLines.ts"
import { lastRedundantProofAt } from "../../../src/rollup/watch/Redundancy.ts"
import { watchFamilies } from "../../../src/rollup/watch/WatchMetrics.ts"
import { alice, hour, start, statusOf, summaryOf } from "./readings.ts"

const at = (hours) => ({ timestamp: BigInt((start + hours * hour) / 1_000) })
const update = (number, hours) => {
  return {
    _tag: "StateUpdated",
    at: at(hours),
    from: { number: number - 1 },
    to: { number, hash: `0x${number}` },
    submitter: alice
  }
}
const proof = (number, hours) => ({ _tag: "RedundancyProven", at: at(hours), to: `0x${number}` })

/** The first proof is of an update before the window. */
const shown = [proof(0, -8), update(1, -8), update(2, -6), proof(2, -5.5), update(3, -4), update(4, -2)]

const metricsOf = (status) =>
  ["share_ratio", "proof_age_seconds"].map((name) =>
    watchFamilies[`lignum_rollup_redundant_${name}`].read(status, start)
  )
const lineOf = (status) => watchLines(status, 200).find((line) => line.includes("redundant proofs"))

it("RW-4: watch shows the share of updates with a redundant proof, and the age of the newest", () => {
  const status = statusOf({ shown })
  expect(status.rollup.redundancy).toEqual({ updates: 4, proven: 1, share: 0.25, lastProofAt: start - 5.5 * hour })
  expect(lineOf(status)).toMatch(/25 %.*for 1 of 4 updates in the last 8 h; the newest came 5 h 30 min ago/)
  expect(metricsOf(status)).toEqual([0.25, 5.5 * 3_600])
})

it("tells no redundant proof from no knowledge", () => {
  const without = statusOf({ shown: [update(1, -8)] })
  const unknown = statusOf({ shown: [] })
  expect([metricsOf(without), metricsOf(unknown)]).toEqual([[0, null], [null, null]])
  expect(lineOf(without)).toMatch(/0 %.*for 0 of 1 update in the last 8 h$/)
  expect(lineOf(unknown)).toMatch(/unknown/)
})

it("remembers a proof that has left the window, but none that a reorganisation took back", () => {
  const before = summaryOf({ shown }).redundancy.lastProofAt
  expect(lastRedundantProofAt(shown.slice(4), before)).toBe(before)
  expect(lastRedundantProofAt([update(1, -8), update(2, -6)], before)).toBe(null)
})
