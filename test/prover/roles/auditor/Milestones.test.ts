/** Which proven tallies the auditor caches, and which one it finds for a block. */
import { expect, it } from "vitest"
import { Milestones } from "../../../../src/prover/roles/auditor/Milestones.ts"

const recordAll = (proofs) => {
  const milestones = new Milestones()
  for (const [from, final, ends] of proofs) {
    const record = milestones.recorder(from, final)
    for (const block of ends) record(block, { credited: BigInt(block) })
  }
  return milestones
}

const listFrom = (milestones, from) => {
  const found = milestones.firstFrom(from)
  return found === undefined ? [] : [found.block, ...listFrom(milestones, found.block + 1)]
}

it.each([
  ["begin 10,000 blocks after a proof's start", [[500, 90_000, [10_499, 10_500]]], [10_500]],
  ["are 10,000 blocks apart", [[0, 90_000, [12_000, 21_999, 22_000]]], [12_000, 22_000]],
  ["include the last final block", [[0, 15_000, [15_000]]], [15_000]],
  ["exclude a block that a reorg can remove", [[0, 15_000, [15_001]]], []],
  ["keep their distance from a later one", [[0, 90_000, [30_000]], [0, 90_000, [20_001]]], [30_000]],
  ["keep their distance from an earlier one", [[0, 90_000, [30_000]], [0, 90_000, [39_999]]], [30_000]],
  ["are sorted across proofs", [[0, 90_000, [30_000]], [0, 90_000, [20_000]]], [20_000, 30_000]]
])("milestones %s", (_, proofs, blocks) => {
  expect(listFrom(recordAll(proofs), 0)).toEqual(blocks)
})

it("a milestone is found at its own block with its tally, until all are cleared", () => {
  const milestones = recordAll([[0, 90_000, [10_000, 20_000]]])
  expect(milestones.firstFrom(20_000)).toEqual({ block: 20_000, tally: { credited: 20_000n } })
  milestones.clear()
  expect(milestones.firstFrom(0)).toBeUndefined()
})
