import { expect, it } from "vitest"
import { race } from "../../../bench/RaceModel.ts"

it("OC-3, OC-8: a slow prover does not take the blocks of a fast one that is busy with earlier merges", () => {
  const blocks = Array.from({ length: 128 }, (_, i) => ({ arrivesAt: 12_000 * i, work: 16_000, proverGas: 100n }))
  const { wastedBy } = race({
    seed: "merges",
    strategy: "rendezvous",
    blocks,
    mergeUpTo: 8,
    capacities: [1, 16],
    speeds: [1, 0.16]
  })
  // The slow one needs 100 seconds for a block.
  expect(wastedBy[1]).toBeLessThan(300)
})
