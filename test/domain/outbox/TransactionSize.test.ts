import { describe, expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { estimateBehind, gasLimit } from "../../../src/domain/outbox/TransactionSize.ts"

/** The highest gas limit of EIP-7825. */
const cap = 16_777_216n

describe("the gas limit", () => {
  it.each([
    ["is a fifth above the estimate", 1_000_000n, undefined, 1_200_000n],
    ["is rounded down", 21_004n, undefined, 25_204n],
    ["has the margin that the caller names", 100_000n, undefined, 360_000n, 360],
    ["is never below the estimate", 100_000n, undefined, 100_000n, 90],
    ["keeps its margin just below the cap", 13_981_013n, undefined, cap - 1n],
    ["ends at the cap", 13_981_015n, 60_000_000n, cap],
    ["has no margin for an estimate at the cap", cap, undefined, cap],
    ["passes the cap if the estimate does", cap + 1n, 60_000_000n, 20_132_660n],
    ["leaves a hundredth of a block free", 10_000_000n, 11_500_000n, 11_385_000n],
    ["ends at a block that is smaller than the cap", 15_000_000n, 16_000_000n, 15_840_000n],
    ["uses the last hundredth of a block if the estimate does", 29_800_000n, 30_000_000n, 29_800_000n]
  ])("%s", (_, estimate, blockGasLimit, limit, margin = undefined) => {
    expect(gasLimit(estimate, blockGasLimit, margin)).toBe(limit)
  })

  const Gas = Schema.BigInt.check(Schema.isBetweenBigInt({ minimum: 1n, maximum: 100_000_000n }))
  it.prop("is enough for the estimate, and fits wherever the estimate does", [Gas, Gas], ([estimate, block]) => {
    const limit = gasLimit(estimate, block)
    expect(limit >= estimate && (estimate > cap || limit <= cap) && (estimate > block || limit <= block)).toBe(true)
  })

  it("gives its estimate back", () => {
    const estimates = Array.from({ length: 12 }, (_, index) => 21_000n + BigInt(index))
    expect(estimates.map((estimate) => estimateBehind(gasLimit(estimate)))).toEqual(estimates)
  })
})
