import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { epochOf, multiplierIn, quietSignal } from "../../../src/domain/fees/FeeSignal.ts"
import { offerBlock } from "../../../src/domain/source/Batch.ts"
import { firstRulesOf, rulesAt } from "../../../src/domain/source/Terms.ts"
import { predictBatches } from "../../../src/domain/source/Traffic.ts"
import { changedTerms, ledgerTermsOf } from "../../../src/rollup/deploy/SourceTerms.ts"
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
    if (!open?.isComplete)
      open = offerBlock(rules, { timestamp: 2n }, open, { height: i + 1, timestamp: BigInt(time), gas: BigInt(gas) })
  }
  assert.strictEqual(open.isComplete ? open.last.height : undefined, length)
})

describe("`carryOverflow`", () => {
  /** The times at which batches end, for periods of 10 seconds and a `blockGas` of 100. */
  const endsOf = (blocks, carryOverflow, seconds = 10) => {
    const sizes = { blockGas: 100n, blockTime: Duration.seconds(seconds), carryOverflow }
    const ends = []
    let parent = { timestamp: 0n, proverGasUsed: 0n }
    let open = undefined
    for (let next = 0; next < blocks.length;) {
      const [time, gas] = blocks[next].map(BigInt)
      open = offerBlock(sizes, parent, open, { height: next, timestamp: time, gas })
      next = open.last.height + 1
      if (!open.isComplete) continue
      ends.push(Number(open.last.timestamp))
      parent = { timestamp: open.last.timestamp, proverGasUsed: open.gas }
      open = undefined
    }
    return ends
  }
  const chain = (length, seconds, gasOf) => Array.from({ length }, (_, i) => [seconds * (i + 1), gasOf(i + 1)])
  const uneven = (mean) => (height) => Math.round(mean * (0.5 + height * 0.618 % 1))

  it("spares the tiny batch after a full one", () => {
    const blocks = chain(15, 2, () => 24)
    assert.deepStrictEqual([endsOf(blocks, true), endsOf(blocks, false)], [[8, 16, 24, 30], [8, 10, 18, 20, 28, 30]])
  })

  it("changes no batch while none is full, so a block time that does not divide the period delays no checkpoint", () => {
    const blocks = chain(1_000, 3, uneven(15))
    assert.deepStrictEqual(endsOf(blocks, true), endsOf(blocks, false))
  })

  it.each([[2, 18], [2, 24], [3, 30], [4, 40], [7, 50], [10, 50]])(
    "makes a batch for each period, with blocks of %i s and %i gas",
    (seconds, gas) => {
      const ends = endsOf(chain(2_000, seconds, uneven(gas)), true)
      for (let i = 64; i < ends.length; i++) assert.isAtMost(ends[i] - ends[i - 64], 64 * 10 + Math.max(5, seconds))
    }
  )

  it("lets no transaction wait after a pause that follows a full batch", () => {
    assert.deepStrictEqual(endsOf([[7, 100], [16, 1]], true), [7, 16])
  })

  it.each([1.1, 1.3, 1.5, 2, 3])("lets batches grow no faster than the traffic, at %f times a full load", (factor) => {
    assert.isAtMost(endsOf(chain(5_000, 1, uneven(10 * factor)), true).length, 1.25 * factor * 500)
  })

  it.each([[2, 24, 10], [3, 30, 10], [2, 30, 9], [7, 50, 10]])(
    "is what the forecast predicts, for blocks of %i s and %i gas",
    (seconds, gas, period) => {
      const traffic = {
        blockTime: 1_000 * seconds,
        gas: Array.from({ length: 501 }, (_, i) => uneven(gas)(i)),
        carryOverflow: true
      }
      const ends = endsOf(chain(500, seconds, uneven(gas)), true, period)
      const predicted = predictBatches(traffic, { blockGas: 100, blockTime: 1_000 * period }).take(ends.length)
      assert.deepStrictEqual([...predicted].map(({ to }) => to / 1_000), ends)
    }
  )
})

describe("FM-3: a batch's multiplier", () => {
  const rule = { signalEpoch: 600, signalDecay: 990_000 }
  const raises = [[520, 1_250_000n], [570, 1_562_500n], [999, 1_800_000n]]
    .map(([block, multiplier]) => ({ block, multiplier, epoch: epochOf(rule, BigInt(12 * block)) }))
  const onL1 = (block) => {
    return multiplierIn(
      rule,
      { ...quietSignal, raised: true, ...raises.findLast((each) => each.block <= block) },
      epochOf(rule, BigInt(12 * block))
    )
  }
  const signalOf = (l1) => {
    const port = {
      deployedAt: 0,
      block: (at) =>
        Effect.sync(() => at === "finalized" ? l1.final : at).pipe(
          Effect.map((number) => ({ number, timestamp: BigInt(12 * number) }))
        ),
      raises: (from, to) =>
        Effect.sync(() => l1.hidesLogs ? [] : raises.filter(({ block }) => block >= from && block <= to)),
      multiplier: (block) => Effect.succeed(onL1(block))
    }
    return new FinalSignal(port, rule, Duration.minutes(20))
  }

  it.effect("is L1's of an earlier epoch, for a validator that is on time, late, or started anew", () =>
    Effect.gen(function*() {
      const l1 = { final: 0 }
      const onTime = signalOf(l1)
      const late = signalOf({ final: 50_000 })
      let parent = { timestamp: 1_200n, signalMultiplier: 1_000_000n }
      for (let time = 1_200; time < 60_000; time += time % 7 === 0 ? 2_004 : 156) {
        l1.final = time / 12 - 96
        const signalMultiplier = onL1(50 * Math.floor((time - 1_200) / 600))
        for (const signal of [onTime, late, signalOf(l1)])
          assert.strictEqual(yield* signal.multiplier(parent, BigInt(time)), signalMultiplier)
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

it("a validator cuts by the rule in join.json, also after a change of terms, and cannot switch it", () => {
  const join = { rollup: rules, source: { carryOverflow: true } }
  const change = { fromBatch: 5, floor: 1n, blockGas: 200, blockTime: Duration.seconds(20) }
  assert.isTrue(rulesAt(firstRulesOf(join), [change], 5).carryOverflow)
  // An earlier release has stored no such term.
  assert.deepStrictEqual(changedTerms({}, ledgerTermsOf(join)), ["`source.carryOverflow` was false, and is true"])
  assert.deepStrictEqual(changedTerms({}, ledgerTermsOf({ rollup: rules })), [])
})
