import { assert, describe, expect, it } from "@effect/vitest"
import { Result } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import {
  type NoUpdate,
  planUpdate,
  startBlockHash,
  type UpdatePlan,
  type UpdatePolicy
} from "../../../src/domain/settling/UpdatePlan.ts"
import { checkpoint, range, ref } from "../builders.ts"

const number = BlockNumber.make
const policy = { blocksPerUpdate: 3, maxBlocks: 8 }
const leaves = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => range(from + i, from + i + 1))
const plan = (tip: number, checkpoints: ReadonlyArray<number>, proven: number, overdue = false) =>
  planUpdate(ref(tip), checkpoints.map(checkpoint), leaves(tip, proven), policy, overdue)

const made = (result: ReturnType<typeof plan>): UpdatePlan => Result.getOrThrow(result)
const waits = (result: ReturnType<typeof plan>, because: NoUpdate) =>
  assert.deepStrictEqual(result, Result.fail(because))

describe("ST-2: an update ends at a block that a registered checkpoint continues", () => {
  it("ends before the checkpoint's block, by ancestry", () => {
    const update = made(plan(0, [2, 4], 4))
    assert.strictEqual(update.end.number, 3)
    assert.strictEqual(update.continuedBy.number, 4)
    assert.isFalse(update.endIsCheckpoint)
    assert.deepStrictEqual(update.checkpoints.map(({ number }) => number), [2, 4])
    assert.strictEqual(update.pieces.length, 3)
  })

  it("ends at the checkpoint's own block", () => {
    const update = made(plan(3, [4, 6], 6))
    assert.strictEqual(update.end.number, 6)
    assert.isTrue(update.endIsCheckpoint)
  })

  it("names the first checkpoint that continues END, and all before it", () => {
    const update = made(plan(0, [2, 4, 6, 8], 5))
    assert.strictEqual(update.end.number, 3)
    assert.deepStrictEqual(update.checkpoints.map(({ number }) => number), [2, 4])
  })

  it("does not end at a block that no checkpoint continues", () => {
    waits(plan(0, [], 6), { _tag: "NoCheckpoint", tip: number(0) })
    waits(plan(0, [2], 6), { _tag: "TooFewBlocks", ready: 2, wanted: 3 })
    waits(planUpdate(ref(0), [checkpoint(2)], [range(0, 3)], policy, true), {
      _tag: "NotCheckpointed",
      block: number(3)
    })
  })

  it("ends where its proof reaches the checkpoint, if there is such a block", () => {
    const reaching = (maxHeaders: number) =>
      planUpdate(ref(0), [checkpoint(9)], leaves(0, 9), { ...policy, maxHeaders }, true)
    assert.strictEqual(made(reaching(3)).end.number, 6)
    assert.strictEqual(made(reaching(1)).end.number, 8)
    waits(reaching(0), { _tag: "CheckpointTooFar", block: number(8), checkpoint: number(9), most: 0 })
  })

  it("waits for proofs, and for the forest to see the tip", () => {
    waits(plan(0, [2, 4], 0), { _tag: "NoProof", tip: number(0) })
    waits(planUpdate(ref(2), [checkpoint(4)], leaves(0, 4), policy, true), { _tag: "TipUnseen" })
  })
})

describe("the update policy", () => {
  it("takes whole multiples, as many as fit", () => {
    assert.strictEqual(made(plan(0, [8], 8)).end.number, 6)
    assert.strictEqual(made(plan(0, [20], 20)).end.number, 6)
  })

  it("takes a rest when it is overdue", () => {
    waits(plan(6, [8], 8), { _tag: "TooFewBlocks", ready: 2, wanted: 3 })
    assert.strictEqual(made(plan(6, [8], 8, true)).end.number, 8)
  })

  it("leaves merges to the provers, until it is overdue", () => {
    const pieces = [range(0, 3), range(3, 4), range(4, 5), range(5, 6)]
    const planned = (completeTo: number, overdue = false) =>
      planUpdate(ref(0), [checkpoint(8)], pieces, policy, overdue, completeTo)
    assert.strictEqual(made(planned(3)).end.number, 3)
    assert.strictEqual(made(planned(6)).end.number, 6)
    waits(planned(0), { _tag: "NotMerged", block: number(3) })
    assert.strictEqual(made(planned(0, true)).end.number, 3)
  })

  it("does not wait for a multiple at which no merged proof ends", () => {
    const ending = (tip: number, policy: UpdatePolicy, ...ends: ReadonlyArray<number>) =>
      planUpdate(
        ref(tip),
        [checkpoint(40)],
        ends.map((end, i) => range(ends[i - 1] ?? tip, end)),
        policy,
        false,
        ends.at(-1)
      )
    const four = { blocksPerUpdate: 4, maxBlocks: 16 }
    waits(ending(2, four, 4), { _tag: "TooFewBlocks", ready: 2, wanted: 4 })
    assert.strictEqual(made(ending(2, four, 4, 8)).end.number, 8, "a rival's update ended within a range of merges")
    assert.strictEqual(made(ending(0, { blocksPerUpdate: 12, maxBlocks: 16 }, 8, 16)).end.number, 16)
    assert.strictEqual(
      made(ending(0, { blocksPerUpdate: 12, maxBlocks: 12 }, 8, 16)).end.number,
      8,
      "16 blocks are too many"
    )
  })

  it("never takes more than the maximum", () => {
    waits(planUpdate(ref(0), [checkpoint(20)], [range(0, 9)], policy, true), { _tag: "PieceTooLarge", most: 8 })
    assert.strictEqual(
      made(planUpdate(ref(0), [checkpoint(20)], [range(0, 7), range(7, 9)], policy, true)).end.number,
      7
    )
  })
})

describe("the update from block 10, where 4 blocks are usual and 9 the maximum", () => {
  const usual = {
    checkpoints: [30],
    overdue: false,
    completeTo: undefined,
    countedFrom: undefined,
    maxHeaders: undefined
  }
  const piecesTo = (ends) => ends.map((end, i) => range(ends[i - 1] ?? 10, end))
  const planned = (ends, change) => {
    const { checkpoints, completeTo, countedFrom, maxHeaders, overdue } = { ...usual, ...change }
    const sizes = { blocksPerUpdate: 4, maxBlocks: 9, maxHeaders }
    return planUpdate(ref(10), checkpoints.map(checkpoint), piecesTo(ends), sizes, overdue, completeTo, countedFrom)
  }

  it("has its pieces, and the checkpoints up to the one that continues its end", () => {
    const update = made(planned([12, 14, 15], { checkpoints: [11, 16, 20] }))
    expect(update).toEqual({
      pieces: [range(10, 12), range(12, 14)],
      end: ref(14),
      checkpoints: [checkpoint(11), checkpoint(16)],
      continuedBy: checkpoint(16),
      endIsCheckpoint: false
    })
    expect(startBlockHash(update)).toBe(ref(10).hash)
  })

  it.each([
    ["ends at the last multiple from the tip", [14, 16, 18, 19], {}, 18],
    ["ends at a multiple from another block", [12, 14, 16, 18], { countedFrom: 4 }, 16],
    ["ends at the largest piece if none ends at a multiple", [15, 17, 19], {}, 19],
    ["ends at a merged piece of the usual size, although that is no multiple", [14], { countedFrom: 1 }, 14],
    ["ends before the pieces that are still merged", [15, 17, 19], { completeTo: 17 }, 17],
    ["is short if the next merged piece is too large", [13, 20], { completeTo: 20 }, 13],
    ["ends at the first multiple if it is overdue and nothing is merged", [11, 14, 18], {
      overdue: true,
      completeTo: 10
    }, 14],
    ["takes all pieces if it is overdue and none ends at a multiple", [11, 12, 13], { overdue: true }, 13],
    ["ends where the headers just reach the checkpoint", [14, 18], { checkpoints: [16, 30], maxHeaders: 2 }, 14]
  ])("%s", (_, ends, change, end) => expect(made(planned(ends, change)).end).toEqual(ref(end)))

  it.each([
    ["a piece that may still shrink", [13, 20], { completeTo: 19 }, { _tag: "TooFewBlocks", ready: 3, wanted: 4 }],
    ["the first multiple to be merged", [11, 14, 18], { completeTo: 13 }, { _tag: "NotMerged", block: 14 }],
    ["a checkpoint of its first piece", [13, 15], { checkpoints: [12] }, { _tag: "NotCheckpointed", block: 13 }],
    [
      "a checkpoint near its last piece",
      [11, 12, 14, 20],
      { maxHeaders: 15 },
      { _tag: "CheckpointTooFar", block: 14, checkpoint: 30, most: 15 }
    ]
  ])("waits for %s", (_, ends, change, because) => waits(planned(ends, change), because))
})
