import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { epochOf, multiplierIn, quietSignal } from "../../../src/domain/fees/FeeSignal.ts"
import { offerBlock } from "../../../src/domain/source/Batch.ts"
import { FinalSignal } from "../../../src/rollup/validator/FinalSignal.ts"
import { rules } from "../../rollup/validator/model.ts"

it.each([
  ["ends with the first block of the next period", [[3, 1], [9, 1], [10, 1], [11, 1]], 3],
  ["does not wait after a pause", [[500, 1]], 1],
  ["ends when it is full", [[1, 60], [2, 40], [3, 0]], 2],
  ["ends before a block that does not fit", [[1, 60], [10, 41]], 1],
  ["takes a block above the limit alone", [[1, 900], [2, 0]], 1],
  ["stays open while the chain's clock goes back", [[9, 1], [0, 1]], undefined]
])("a batch %s", (_, blocks, length) => {
  let open
  for (const [i, [time, gas]] of blocks.entries()) {
    if (!open?.isComplete) open = offerBlock(rules, { timestamp: 2n }, open, { height: i + 1, timestamp: BigInt(time), gas: BigInt(gas) })
  }
  assert.strictEqual(open.isComplete ? open.last.height : undefined, length)
})

describe("FM-3: a batch's multiplier", () => {
  const rule = { signalEpoch: 600, signalDecay: 990_000 }
  const raises = [[520, 1_250_000n], [570, 1_562_500n], [999, 1_800_000n]]
    .map(([block, multiplier]) => ({ block, multiplier, epoch: epochOf(rule, BigInt(12 * block)) }))
  const onL1 = (block) => {
    return multiplierIn(rule, { ...quietSignal, raised: true, ...raises.findLast((each) => each.block <= block) }, epochOf(rule, BigInt(12 * block)))
  }
  const signalOf = (l1) => {
    const port = {
      deployedAt: 0,
      block: (at) => Effect.sync(() => at === "finalized" ? l1.final : at).pipe(Effect.map((number) => ({ number, timestamp: BigInt(12 * number) }))),
      raises: (from, to) => Effect.sync(() => l1.hidesLogs ? [] : raises.filter(({ block }) => block >= from && block <= to)),
      multiplier: (block) => Effect.succeed(onL1(block))
    }
    return new FinalSignal(port, rule, Duration.minutes(20))
  }

  it.effect("is L1's of an earlier epoch, for a validator that is on time, late, or started anew", () =>
    Effect.gen(function*() {
      const l1 = { final: 0 }
      const [onTime, late] = [signalOf(l1), signalOf({ final: 50_000 })]
      let parent = { timestamp: 1_200n, signalMultiplier: 1_000_000n }
      for (let time = 1_200; time < 60_000; time += time % 7 === 0 ? 2_004 : 156) {
        l1.final = time / 12 - 96
        const signalMultiplier = onL1(50 * Math.floor((time - 1_200) / 600))
        for (const signal of [onTime, late, signalOf(l1)]) assert.strictEqual(yield* signal.multiplier(parent, BigInt(time)), signalMultiplier)
        parent = { timestamp: BigInt(time), signalMultiplier }
      }
    }))

  it.effect("waits for L1's finality, and for a provider that shows the raise", () =>
    Effect.gen(function*() {
      const l1 = { final: 549, hidesLogs: true }
      const multiplier = signalOf(l1).multiplier({ timestamp: 7_200n, signalMultiplier: 1_000_000n }, 7_800n)
      assert.include((yield* Effect.flip(multiplier)).reason, "12 s too old")
      l1.final = 550
      assert.include((yield* Effect.flip(multiplier)).reason, "the logs do not explain")
      l1.hidesLogs = false
      assert.strictEqual(yield* multiplier, 1_250_000n)
    }))
})
