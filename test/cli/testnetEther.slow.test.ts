// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { createTestClient, http, parseEther } from "viem"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { forkGas } from "../../src/domain/fees/ForkGas.ts"
import { checkpointGas, keptCheckpoints } from "../../src/domain/fees/FundDeposit.ts"
import { usersPay } from "../../src/laboratory/market/Books.ts"
import { pureEngine } from "../../src/laboratory/market/PureEngine.ts"
import { textOf } from "../e2e/documents/pages.ts"
import { amountIn, configured, expectCreationGas, gwei } from "./testnetEther.ts"

it.live("the page's amounts are at most 0.6 ETH, and cover what `configure` prints up to the page's tip", () =>
  Effect.gen(function*() {
    const page = textOf("docs/rollup/testnet.md")
    const [rollup, prover] = ["\\| the rollup", "\\| each prover"].map((name) => amountIn(page, name))
    expect(rollup + 2n * prover).toBeLessThanOrEqual(parseEther("0.6"))
    expect(page).toContain("a priority fee of up to 0.3 gwei")
    const printed = yield* configured(3n * gwei / 10n)
    expect([printed.json.settleWithin, printed.json.market.highestBaseFee]).toEqual(["1 hour", "20 gwei"])
    expect(printed.rollup).toBeLessThanOrEqual(rollup)
    expect(printed.prover).toBeLessThanOrEqual(prover)
  }))

it.live.each([gwei / 10n, gwei])(
  "at a priority fee of %s wei, the printed ether pays for a simulated day",
  (tip) =>
    Effect.gen(function*() {
      const { forGas, market, rollup } = yield* configured(tip)
      const outcome = yield* pureEngine(market)
      expect(outcome.longestWait).toBeLessThan(3_600)
      expect([outcome.missedRuns, outcome.shortRefunds]).toEqual([0, 0])

      // The model's poster has no account of its own, so its needs are added up.
      const deployment = forkGas.Amsterdam.creation.contracts * (gwei + tip) + market.reserve
      const day = usersPay(outcome.perBlock) * BigInt(outcome.blocks)
      const needed = deployment + day + outcome.fundPeak + keptCheckpoints * checkpointGas * gwei
      expect(needed).toBeLessThan(rollup)
      expect(needed).toBeGreaterThan(rollup * 8n / 10n)
      const [{ earned, gas }] = outcome.provers
      expect(gas - earned).toBeLessThan(forGas / 2n)
    })
)

it.live("a deployment takes the table's gas under Osaka", () =>
  Effect.flatMap(Anvil.start({ port: 0, chainId: 31_337 }), ({ url }) => {
    const anvil = createTestClient({ mode: "anvil", transport: http(url) })
    return expectCreationGas(
      "Osaka",
      url,
      (address) => Effect.promise(() => anvil.setBalance({ address, value: parseEther("100") }))
    )
  }))
