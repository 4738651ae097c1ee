/** The proven totals with which the stream of settlements catches up in linear time. */
import { expect, it } from "vitest"
import { Milestones } from "../../../../src/prover/roles/auditor/Milestones.ts"

/** Records each proof, which has a first block, a final block and the ends of its pages. */
const record = (...proofs) => {
  const milestones = new Milestones()
  for (const { ends, final = 90_000, from } of proofs) {
    const recorder = milestones.recorder(from, final)
    for (const block of ends) recorder(block, `totals at ${block}`)
  }
  return milestones
}

const blocksOf = (milestones, from = 0) => {
  const next = milestones.firstFrom(from)
  return next === undefined ? [] : [next.block, ...blocksOf(milestones, next.block + 1)]
}

const earlier = { from: 0, ends: [40_000] }

it.each([
  ["begin 10,000 blocks after a proof's start", [{ from: 500, ends: [10_499, 10_500] }], [10_500]],
  ["are 10,000 blocks apart", [{ from: 0, ends: [12_000, 21_999, 22_000] }], [12_000, 22_000]],
  ["include the final block", [{ from: 0, final: 15_000, ends: [15_000] }], [15_000]],
  ["exclude a block that a reorg can replace", [{ from: 0, final: 15_000, ends: [15_001] }], []],
  ["keep their distance from those of an earlier proof", [earlier, { from: 0, ends: [30_001, 49_999] }], [40_000]],
  ["of several proofs are sorted", [earlier, { from: 0, ends: [30_000, 50_000] }], [30_000, 40_000, 50_000]]
])("milestones %s", (_, proofs, expected) => {
  expect(blocksOf(record(...proofs))).toEqual(expected)
})

it("a page that begins at a milestone gets its totals, until the milestones are cleared", () => {
  const milestones = record({ from: 0, ends: [10_000, 20_000] })
  expect(milestones.firstFrom(10_000)).toEqual({ block: 10_000, tally: "totals at 10000" })
  expect(milestones.firstFrom(10_001)).toEqual({ block: 20_000, tally: "totals at 20000" })
  milestones.clear()
  expect(blocksOf(milestones)).toEqual([])
})
