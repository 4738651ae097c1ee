/** Whole nodes in virtual time, whose final proof takes a minute. */
import { expect, it } from "vitest"
import { proofsInSpike, slotsBeyondProofs, spikes } from "../../../../bench/busy/races.ts"

it.each(["beyond the budget", "with short dips"])("a spike %s costs at most two final proofs", async (name) => {
  expect(await proofsInSpike(1, spikes[name])).toBeLessThanOrEqual(2)
})

it("ST-5: absent provers get no head start", async () => {
  expect(await slotsBeyondProofs(1, 28)).toBeLessThanOrEqual(3)
})
