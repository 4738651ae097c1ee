/** The terms of a new devnet. */
import { Duration } from "effect"
import { expect, it } from "vitest"
import { defaultDevnet, devnetParameters } from "../../src/devnet/DevnetConfig.ts"
import { withDefaultRollup } from "../../src/devnet/DevnetMarket.ts"
import { DevnetLedgerConfig } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { deputyTimeOf } from "../../src/domain/contracts/Lead.ts"

const gwei = 10n ** 9n

it("a new devnet has the resolver's defaults, on its own clock", () => {
  const { ledger, parameters, patience } = withDefaultRollup(defaultDevnet, false)
  expect({ ...parameters }).toEqual({
    ...defaultDevnet.parameters,
    submissionGas: 0,
    bonusCap: 44_000n * gwei,
    minUpdates: 1,
    signalStep: 1_600_000,
    signalDecay: 990_000,
    market: expect.objectContaining({ refundMaxBaseFee: 100n * gwei, leadTime: 24, updateInterval: 48, signalIdle: 36 })
  })
  expect([ledger.price.ceiling, Duration.toSeconds(patience), deputyTimeOf(parameters)]).toEqual([80n * gwei, 48, 3])
})

it("it has the open race only on request, and a refund for each proof system", () => {
  const { market } = withDefaultRollup({ ...defaultDevnet, proofSystems: ["ultrahonk", "groth16"] }, true).parameters
  expect([market.leadTime, market.updateInterval, market.signalIdle, market.refunds.length]).toEqual([
    undefined,
    120,
    24,
    2
  ])
})

it.each([[Duration.millis(100), 1, 16], [Duration.hours(1), 1_000_000, 43_200]])(
  "its lead suits any pace: %#",
  (blockTime, checkpointInterval, leadTime) => {
    const pace = { blocksPerUpdate: 3, ledger: new DevnetLedgerConfig({ blockTime, checkpointInterval }) }
    const parameters = checkpointInterval === 1 ? devnetParameters(pace) : defaultDevnet.parameters
    expect(withDefaultRollup({ ...defaultDevnet, ...pace, parameters }, false).parameters.market.leadTime).toBe(
      leadTime
    )
  }
)
