import { Effect } from "effect"
import { expect, it } from "vitest"
import { chainsOf, errorOf, redundantShares } from "../../../bench/market/redundancy.ts"
import { usualSetting } from "../../../bench/market/usual.ts"

const chains = chainsOf(usualSetting(1))
const cases = ["led runs", "the open race"].flatMap((chain) => [0.1, 1, 10].map((baseFee) => [chain, baseFee]))

it.each(cases)(
  "RW-12: with %s at %d gwei, the forecast share of redundant proofs is the simulated one",
  async (chain, baseFee) => {
    const shares = await Effect.runPromise(redundantShares(chains[chain], baseFee))
    expect(shares.simulated).toBeGreaterThan(0)
    expect(errorOf(shares), JSON.stringify(shares)).toBeLessThanOrEqual(1)
  }
)
