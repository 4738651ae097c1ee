import { expect, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { fetchRecentBatches, locateBlock } from "../../../src/rollup/watch/Locate.ts"

/** The chain starts long ago at block 100. Each batch has five blocks, and takes seven seconds. */
const batchAt = (number) => ({
  header: { number, timestamp: number === 0 ? 0n : 9_000n + 7n * BigInt(number) },
  height: 100 + 5 * number
})
const upTo = (newest) => Array.from({ length: newest + 1 }, (_, number) => batchAt(number))

const join = {
  rollup: { blockTime: Duration.seconds(11), checkpointInterval: 3 },
  settling: { blocksPerUpdate: 6 },
  source: { start: { height: 100 } }
}
const now = 1_000_000

/** L1 has settled batch 6, and got the checkpoint of batch 12 half a minute ago. Batch 16 is the newest. */
const locate = (block, { batches = upTo(16), open = { batch: 6, height: 130 }, onAsk = () => {}, ...changes } = {}) => {
  const settling = {
    phase: "race",
    settledBlock: 6,
    checkpointedBlock: 12,
    lastCheckpointAt: now - 30_000,
    lastUpdateAt: now - 10_000,
    usualDelay: 50_000,
    growth: null,
    ...changes
  }
  const progress = { quietFor: 2_000, wait: 40_000, plannedWait: 60_000, ...changes }
  const ask = (from) => Effect.sync(() => onAsk() ?? batches.filter(({ header }) => header.number >= from).slice(0, 64))
  return locateBlock(block, join, { l1: { time: now }, progress, settling }, ask, open ?? undefined)
}

/** The backlog has grown by so many batches in 70 seconds, in which the chain has made ten. */
const grown = (blocks) => ({ growth: { blocks, since: now - 70_000 } })
const late = { wait: 60_001 }

it.effect.each([
  ["the start block", 100, {}, ["start", null, null, null]],
  ["an earlier block", 3, {}, ["start", null, null, null]],
  ["the first proven block", 101, {}, ["settled", 1, null, null]],
  ["a block whose batch the validator lacks", 101, {
    batches: upTo(16).map((each) => ({ ...each, height: each.height + 1 }))
  }, ["settled", null, null, null]],
  ["a block of a chain that has restarted its count below the start", 10, {
    batches: upTo(16).map((each, i) => i === 0 ? each : { ...each, height: 5 * i }),
    open: { batch: 6, height: 30 }
  }, ["settled", 2, null, null]],
  ["the last settled block", 130, {}, ["settled", 6, null, null]],
  ["the next block", 131, {}, ["checkpointed", 7, null, 20_000]],
  ["a block of a batch that L1 cannot open", 130, { open: null }, ["checkpointed", 6, null, 20_000]],
  ["block 0 while L1 can open nothing", 0, { open: null }, ["checkpointed", null, null, 20_000]],
  ["a block after a newer update than the summary's", 146, { open: { batch: 9, height: 145 } }, [
    "checkpointed",
    10,
    null,
    41_000
  ]],
  ["the last block with a checkpoint", 160, {}, ["checkpointed", 12, null, 20_000]],
  ["a block whose checkpoint is late", 161, {}, ["batched", 13, -9_000, 62_000]],
  ["a block whose checkpoint is due now", 161, { lastCheckpointAt: now }, ["batched", 13, 0, 62_000]],
  ["a block whose checkpoint's batch has just closed", 161, { batches: upTo(15) }, ["batched", 13, -9_000, 69_000]],
  ["the last block in a batch", 180, {}, ["batched", 16, 12_000, 62_000]],
  ["the first block without a batch", 181, {}, ["unbatched", null, 12_000, 62_000]],
  ["a block three batches ahead", 191, {}, ["unbatched", null, 33_000, 104_000]],
  ["a block of a chain that has paused", 181, { quietFor: 600_000 }, ["unbatched", null, -586_000, -536_000]],
  ["a block before the first update", 161, { usualDelay: null }, ["batched", 13, -9_000, null]],
  ["a block while the verifiers are off", 131, { phase: "off" }, ["checkpointed", 7, null, null]],
  ["a block while provers have half the pace", 131, grown(5), ["checkpointed", 7, null, 74_000]],
  ["the same before any update", 131, { ...grown(5), lastUpdateAt: null }, ["checkpointed", 7, null, 84_000]],
  ["a block whose usual delay exceeds its queue", 131, { ...grown(5), usualDelay: 200_000 }, [
    "checkpointed",
    7,
    null,
    170_000
  ]],
  ["a block while provers settle nothing", 131, grown(10), ["checkpointed", 7, null, null]],
  ["a block while the backlog grows faster than the chain", 131, grown(11), ["checkpointed", 7, null, null]],
  ["a block that waits just as planned", 131, { wait: 60_000 }, ["checkpointed", 7, null, 20_000]],
  ["a block that is late despite a new checkpoint", 131, late, ["checkpointed", 7, null, null, 1]],
  ["a late block with a measured pace", 131, { ...late, ...grown(5) }, ["checkpointed", 7, null, null, 1]],
  ["an overdue block", 131, { usualDelay: 5_000 }, ["checkpointed", 7, null, -25_000, 25_000]],
  ["an overdue block, whatever the pace", 131, { usualDelay: 5_000, ...grown(5) }, [
    "checkpointed",
    7,
    null,
    -25_000,
    25_000
  ]],
  ["a block after an overdue one", 181, { usualDelay: 5_000 }, ["unbatched", null, null, null, 25_000]],
  ["a block after one that a page calls overdue", 181, { dueIn: -13_000 }, ["unbatched", null, null, null, 13_000]],
  ["a settled block while a later one is overdue", 130, { usualDelay: 5_000 }, ["settled", 6, null, null]]
])(
  "locates %s",
  ([, block, changes, [stage, batch, checkpointIn, settledIn, lateFor = null]]) =>
    Effect.map(locate(block, changes), (found) => {
      const batchedHeight = changes.batches?.at(-1).height ?? 180
      expect(found).toEqual({ block, stage, batch, batchedHeight, checkpointIn, settledIn, lateFor })
    })
)

const young = { checkpointedBlock: 0, settledBlock: 0, open: null, quietFor: null }
const slower = (batch) => ({ ...batch, header: { ...batch.header, timestamp: batch.header.timestamp - 5_000n } })

it.effect.each([
  ["no batch", [], 100, 33_000],
  ["one batch, so the planned pace counts", upTo(1), 105, 22_000],
  ["two batches", upTo(2), 110, 7_000],
  ["batches without blocks", upTo(2).map((batch) => ({ ...batch, height: 110 })), 110, 7_000],
  [
    "a pause before a restart",
    upTo(5).map((batch, i) => i < 3 ? slower(batch) : { ...batch, from: i === 3 ? 1 : undefined }),
    125,
    7_000
  ],
  ["a pause before its newest 63 batches", upTo(200).map((batch, i) => i <= 137 ? slower(batch) : batch), 1_100, 7_000]
])(
  "measures the pace of a chain with %s",
  ([, batches, batchedHeight, checkpointIn]) =>
    Effect.map(locate(batchedHeight + 1, { ...young, batches }), (found) => {
      expect(found).toMatchObject({ stage: "unbatched", batchedHeight, checkpointIn })
    })
)

it.effect.each([[5, 0], [63, 0], [100, 37]])(
  "the recent batches up to %d begin with %d, also if the validator has newer ones",
  ([newest, oldest]) =>
    Effect.map(fetchRecentBatches((from) => Effect.succeed(upTo(200).slice(from)), newest), (recent) => {
      expect(recent).toEqual(upTo(newest).slice(oldest))
    })
)

it.effect("finds the batch of any block in a long chain, with few requests", () =>
  Effect.gen(function*() {
    const batches = upTo(5_000)
    for (const number of [1, 2, 63, 64, 65, 2_500, 4_935, 4_936, 4_937, 4_999, 5_000]) {
      let requests = 0
      const { batch } = yield* locate(batches[number].height, { batches, onAsk: () => void requests++ })
      expect(batch).toBe(number)
      expect(requests).toBeLessThanOrEqual(42)
    }
  }))

it.effect("ends its search at a validator that claims to have every batch", () =>
  Effect.map(locate(131, { onAsk: () => [batchAt(1)] }), ({ stage }) => expect(stage).toBe("unbatched")))
