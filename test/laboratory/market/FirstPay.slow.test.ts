/** The first update of a new rollup creates storage for each of its provers, which no fund refunds (RW-11). */
import { Duration, Effect } from "effect"
import { describe, expect, it } from "vitest"
import { configured, sampleSpeed } from "../../../bench/market/configured.ts"
import { chains } from "../../../bench/market/longRuns.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { firstPayOf } from "../../../src/domain/fees/StorageGas.ts"
import { defaultMaxLoss } from "../../../src/domain/outbox/GasPolicy.ts"
import { provers, varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"

/** An open race, in which each prover has blocks in the first update. Little patience keeps the run short. */
const newRollup = (limits) => {
  const setting = configured(usualSetting(8_501), false, sampleSpeed, chains["quiet, 1 h"].chain)
  const group = provers(setting, 4, { settling: { patience: Duration.minutes(2), ...limits } })
  return marketOf(varied(setting, { baseFee: 100, hours: 1, provers: [group] }))
}

describe("four provers that L1 has never paid, at 100 gwei", () => {
  it.each([["pure engine", pureEngine], ["whole nodes", nodeEngine]])("settle: %s", async (_, engine) => {
    const { helpedBlocks, settledBlocks } = await Effect.runPromise(engine(newRollup({})))
    expect(settledBlocks).toBeGreaterThanOrEqual(16)
    expect(helpedBlocks).toBeGreaterThan(8)
  })

  it("keep to a limit of loss that their operators state", async () => {
    const { settledBlocks } = await Effect.runPromise(pureEngine(newRollup({ maxLoss: defaultMaxLoss })))
    expect(settledBlocks).toBe(0)
  })
})

it("counts each new payee once, at most 16, and none without a refund", () => {
  const leaves = (count) => Array.from({ length: 2 * count }, (_, i) => ({ account: `${i % count}`, kind: "leaf" }))
  const refund = { account: "known", kind: "refund" }
  const gasOf = (credits) => firstPayOf(credits, (payee) => payee !== "known", 1n)
  expect(gasOf([refund, ...leaves(3)])).toBe(3n * 97_200n)
  expect(gasOf([refund, ...leaves(40)])).toBe(16n * 97_200n)
  expect(gasOf(leaves(3))).toBe(0n)
})
