import { expect, it } from "vitest"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { builtInSystems } from "../../../src/laboratory/market/Study.ts"
import { settingOf } from "./markets.ts"

it.each([
  ["Amsterdam", false, 400_000n],
  ["Amsterdam", true, 465_000n],
  ["Osaka", true, 448_000n]
])(
  "with stated gas, an update pays for the booking that its refund includes (%s, led runs: %s)",
  (fork, ledRuns, expected) => {
    const market = { highestBaseFee: "100 gwei", gas: { update: 400_000, block: 20_000 }, ledRuns }
    const { gas, rollup } = marketOf(
      settingOf(1, { l1: { fork } }, { market }, { ...builtInSystems.groth16, id: "own" })
    )
    const { block, blocksPerUpdate, update } = rollup.settlementGas
    const refunded = update + (block - 20_000n) * BigInt(blocksPerUpdate)
    expect([gas.update, update]).toEqual([expected, 400_000n])
    // Each block's share of the booking is rounded.
    expect(Math.abs(Number(refunded - expected))).toBeLessThanOrEqual(blocksPerUpdate)
  }
)
