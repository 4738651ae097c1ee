// @module-tag realtime
/**
 * Whole nodes settle the largest update of the SP1 example's proving-key folders on real geth. The proofs are STAND-INS
 * that merge.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { startRig } from "../../../bench/rig/Rig.ts"
import { decodeEvents } from "../../../src/chains/l1/logs/EventDecoder.ts"
import { gasCap } from "../../../src/domain/outbox/TransactionSize.ts"
import { hasGo } from "../../support/go.ts"
import { startGeth } from "./Geth.ts"

const maxBlocks = 128

/** What SP1's verifier takes beyond the stand-in's. */
const verifierGas = 280_000n

const rollup = {
  blockTime: "1 second",
  checkpointInterval: maxBlocks,
  settling: { blocksPerUpdate: maxBlocks, maxBlocks },
  market: {
    highestBaseFee: "100 gwei",
    verifierGas: { update: Number(verifierGas) },
    ledRuns: true,
    leadTime: "20 minutes"
  }
}

const settleLargest = Effect.fnUntraced(function*(fork, { config, l1 } = {}) {
  const geth = yield* startGeth(fork)
  const rig = yield* startRig({
    l1: geth,
    prover: { merges: true, manifest: { maxBlocks } },
    rollup: { ...rollup, ...l1 && { l1 } }
  })
  yield* rig.startNodes(2, {
    config: { ...config, settling: { ...config?.settling, patience: "20 minutes", redundancy: false } }
  })
  yield* rig.addBlocks(maxBlocks)
  yield* rig.settled(maxBlocks, "15 minutes")
  const updates = yield* rig.updates
  expect(updates.map(({ from, to }) => [from, to])).toEqual([[0, maxBlocks]])
  const { gasUsed } = yield* Effect.promise(() => geth.client.getTransactionReceipt({ hash: updates[0].transaction }))
  console.log(`under ${fork}, the update took ${gasUsed} gas`)
  const logs = yield* Effect.promise(() => geth.client.getLogs({ address: rig.deployment.vault, fromBlock: 0n }))
  const debts = decodeEvents(logs.map((log) => ({ blockTimestamp: 0n, ...log }))).filter(({ _tag }) =>
    _tag === "PotShort"
  )
  return { gasUsed, debts: debts.reduce((sum, { blocks = 1 }) => sum + blocks, 0) }
})

for (const fork of ["Osaka", "Amsterdam"]) {
  it.live.skipIf(!hasGo)(
    `a funded update of ${maxBlocks} batches fits one transaction under ${fork}`,
    () =>
      Effect.gen(function*() {
        const { debts, gasUsed } = yield* settleLargest(fork)
        expect(debts).toBe(0)
        expect(gasUsed + verifierGas).toBeLessThan(gasCap / 4n)
      })
  )
}

it.live.skipIf(!hasGo)(
  "with an empty vault, a node that accepts the loss settles it under Amsterdam, too",
  () =>
    Effect.gen(function*() {
      const { debts } = yield* settleLargest("Amsterdam", {
        l1: { dailyPayments: "1 wei" },
        config: { settling: { profitableOnly: false, maxLoss: "100 ETH" } }
      })
      expect(debts).toBe(maxBlocks)
    })
)
