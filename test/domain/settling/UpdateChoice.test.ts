import { assert, describe, expect, it } from "@effect/vitest"
import { Result } from "effect"
import { guessedGasOf } from "../../../src/domain/fees/CallGas.ts"
import {
  blocksAllowed,
  blocksIn,
  booksRun,
  chooseUpdate,
  truncatePlan,
  gasFrom,
  halve,
  losesTooMuch
} from "../../../src/domain/settling/UpdateChoice.ts"
import { planUpdate } from "../../../src/domain/settling/UpdatePlan.ts"
import { checkpoint, range, ref } from "../builders.ts"

const single = Array.from({ length: 16 }, (_, i) => range(i, i + 1))
const planOf = (numbers: Array<number>, pieces = single) =>
  Result.getOrThrow(
    planUpdate(ref(0), numbers.map((number) => checkpoint(number)), pieces, { blocksPerUpdate: 8, maxBlocks: 16 }, true)
  )

describe("a smaller update", () => {
  it("ends at a checkpoint if one is near, and has only the checkpoints that it needs", () => {
    const { checkpoints, end, endIsCheckpoint, pieces } = truncatePlan(planOf([3, 6, 16]), 8)
    assert.deepStrictEqual<unknown>(
      [end.number, endIsCheckpoint, pieces.length, checkpoints.map(({ number }) => number)],
      [6, true, 6, [3, 6]]
    )
    assert.containSubset(truncatePlan(planOf([3, 16]), 8), {
      end: { number: 8 },
      endIsCheckpoint: false,
      continuedBy: { number: 16 }
    })
  })

  it("stays within the reach of an ancestry proof, and splits no piece", () => {
    assert.strictEqual(blocksIn(truncatePlan(planOf([16]), 8, 4)), 12)
    assert.isUndefined(halve(planOf([16]), 0, 0))
    assert.isUndefined(halve(planOf([16], [range(0, 16)]), 0))
  })

  it("is halved down to one block, and grows again with time", () => {
    const sizes: Array<number> = []
    for (let plan = planOf([16]), limit; (limit = halve(plan, 0));)
      sizes.push(blocksIn(plan = truncatePlan(plan, limit.blocks)))
    assert.deepStrictEqual(sizes, [8, 4, 2, 1])
    assert.deepStrictEqual([0, 9, 10, 20].map((minutes) => blocksAllowed({ blocks: 4, since: 0 }, minutes * 60_000)), [
      4,
      4,
      8,
      16
    ])
  })
})

describe("the choice of an update", () => {
  const estimate = (plan) => ({ gas: BigInt(blocksIn(plan)), worth: 0n })
  /** The operator pays for so many blocks. Beyond that, `hold` keeps an update back. */
  const choose = (affordable, hold, limits = {}) => {
    const bidFor = ({ gas }) => gas <= affordable ? Result.succeed({ gas }) : Result.fail(hold)
    const { bid, plan, weight } = chooseUpdate(planOf([16]), { blocksPerUpdate: 4, bidFor, ...limits }, estimate)
    return { blocks: blocksIn(plan), goes: Result.isSuccess(bid), mustPay: weight.mustPay }
  }
  const spent = { _tag: "BudgetSpent" }

  it("is the largest one that L1 takes", () => {
    assert.deepStrictEqual(choose(16n, spent), { blocks: 16, goes: true, mustPay: false })
    assert.deepStrictEqual(choose(16n, spent, { mostBlocks: 6 }), { blocks: 6, goes: true, mustPay: false })
  })

  it("is smaller while money is short, and must pay for itself below the usual size", () => {
    assert.deepStrictEqual(choose(7n, spent), { blocks: 4, goes: true, mustPay: false })
    assert.deepStrictEqual(choose(3n, spent), { blocks: 2, goes: true, mustPay: true })
    assert.deepStrictEqual(choose(0n, spent), { blocks: 16, goes: false, mustPay: false })
  })

  it("does not shrink to the size that only a turn's bounty pays for", () => {
    const withBounty = (plan) => ({ gas: BigInt(100 + 10 * blocksIn(plan)), worth: 120n })
    const bidFor = ({ gas, worth }) => gas <= worth ? Result.succeed({ gas }) : Result.fail(spent)
    assert.isTrue(Result.isFailure(chooseUpdate(planOf([16]), { blocksPerUpdate: 4, bidFor }, withBounty).bid))
  })

  it("stays whole while it waits for something that a smaller one would wait for, too", () => {
    assert.deepStrictEqual(choose(7n, { _tag: "RepeatedReverts" }), { blocks: 16, goes: false, mustPay: false })
  })
})

it("the half of an update may take half of its gas, if the rollup has its own verifier", () => {
  const known = { plan: planOf([8, 16]), gas: 14_000_000n }
  const halfOf = (system) => gasFrom(known, truncatePlan(known.plan, 8), guessedGasOf(system))
  assert.strictEqual(halfOf("hashes"), 7_000_000n)
  assert.isTrue(halfOf("groth16") > 13_000_000n)
})

/** Builds the plan of so many single blocks after block 100. Its checkpoints are counted from that block, too. */
const planAfter100 = (blocks, offsets = [blocks]) => ({
  pieces: Array.from({ length: blocks }, (_, i) => range(100 + i, 101 + i)),
  end: ref(100 + blocks),
  checkpoints: offsets.map((offset) => checkpoint(100 + offset)),
  continuedBy: checkpoint(100 + offsets.at(-1)),
  endIsCheckpoint: offsets.at(-1) === blocks
})

describe("the part of a plan of 12 blocks", () => {
  it.each([
    ["is the whole plan if that fits, although a checkpoint is near", [11, 14], 12, undefined, 12, [11, 14]],
    ["ends at the limit", [14], 8, undefined, 8, [14]],
    ["ends at a checkpoint at the limit", [5, 8, 14], 8, undefined, 8, [5, 8]],
    ["ends at the last checkpoint beyond half of the limit", [5, 6, 14], 8, undefined, 6, [5, 6]],
    ["passes a checkpoint at half of the limit", [4, 14], 8, undefined, 8, [4, 14]],
    ["ends at an early checkpoint if the next one is out of reach", [4, 14], 8, 5, 4, [4]],
    ["is the smallest one within reach if none fits", [14], 8, 5, 9, [14]],
    ["is the whole plan if no part is within reach", [14], 8, 1, 12, [14]]
  ])("%s", (_, offsets, limit, maxHeaders, blocks, passed) => {
    expect(truncatePlan(planAfter100(12, offsets), limit, maxHeaders)).toEqual(planAfter100(blocks, passed))
  })
})

describe("the choice among 22 blocks, where 4 are usual", () => {
  const tooDear = (bound) => ({ _tag: "GasTooDear", bound })
  const lossLimit = tooDear({ _tag: "Earnings", maxLoss: 0n })
  const spent = { _tag: "BudgetSpent" }

  it.each([
    ["takes all that is affordable", 22, spent, {}, { tried: [22], blocks: 22, isShort: false }],
    ["halves to a multiple of the usual size", 21, spent, {}, { tried: [22, 8], blocks: 8, isShort: true }],
    ["halves down to one block", 1, spent, {}, { tried: [22, 8, 4, 2, 1], blocks: 1, isShort: true }],
    ["waits with all if no part passes", 0, spent, {}, { tried: [22, 8, 4, 2, 1], blocks: 22, isShort: true }],
    ["tries the usual size before less", 3, spent, { mostBlocks: 6 }, { tried: [6, 4, 2], blocks: 2, isShort: true }],
    ["halves only within reach", 0, spent, { maxHeaders: 12 }, { tried: [22, 10], blocks: 22, isShort: true }],
    [
      "keeps a limit within reach",
      22,
      spent,
      { mostBlocks: 6, maxHeaders: 12 },
      { tried: [10], blocks: 10, isShort: false }
    ],
    ["halves for an empty account", 8, { _tag: "AccountEmpty" }, {}, { tried: [22, 8], blocks: 8, isShort: true }],
    ["halves for the limit on losses", 8, lossLimit, {}, { tried: [22, 8], blocks: 8, isShort: true }],
    [
      "waits with all for the stop-loss",
      8,
      tooDear({ _tag: "StopLoss" }),
      {},
      { tried: [22], blocks: 22, isShort: false }
    ]
  ])("%s", (_, affordable, hold, limits, { blocks, isShort, tried }) => {
    const estimated = []
    const estimate = (plan) => {
      estimated.push(blocksIn(plan))
      return { gas: BigInt(blocksIn(plan)), worth: 70n }
    }
    const bidFor = ({ gas }) => gas <= affordable ? Result.succeed({ gas }) : Result.fail(hold)
    expect(chooseUpdate(planAfter100(22), { blocksPerUpdate: 4, bidFor, ...limits }, estimate)).toEqual({
      plan: planAfter100(blocks, [22]),
      weight: { kind: "update", gas: BigInt(blocks), worth: 70n, mustPay: blocks < 4 },
      bid: bidFor({ gas: BigInt(blocks) }),
      isShort
    })
    expect(estimated).toEqual(tried)
  })

  it.each([
    ["takes 8 blocks that pay by their own earnings and by their share of the whole", 80n, 220n, 8],
    ["waits if their own earnings are too low", 79n, 220n, 22],
    ["waits if their share is too low", 80n, 219n, 22]
  ])("%s", (_, own, whole, blocks) => {
    const estimate = (plan) => blocksIn(plan) === 22 ? { gas: 999n, worth: whole } : { gas: 80n, worth: own }
    const bidFor = ({ gas, worth }) => gas <= worth ? Result.succeed({ gas }) : Result.fail(lossLimit)
    expect(blocksIn(chooseUpdate(planAfter100(22), { blocksPerUpdate: 4, bidFor }, estimate).plan)).toBe(blocks)
  })

  it("counts only the limit on losses as too great a loss", () => {
    expect([lossLimit, tooDear({ _tag: "Earnings" }), spent].map(losesTooMuch)).toEqual([true, false, false])
  })
})

describe("the gas of an update, if L1 has estimated 1,000 for 8 blocks", () => {
  it.each([
    ["grows with each block", {}, [8], 10, [10], 1_060n],
    ["shrinks with each block", {}, [8], 6, [6], 940n],
    ["gains an ancestry proof", {}, [8], 6, [8], 1_010n],
    ["loses an ancestry proof", {}, [9], 12, [12], 1_050n],
    ["never falls for a larger update", {}, [9], 9, [9], 1_000n],
    ["shrinks at most in proportion", { block: 200n }, [8], 6, [6], 750n],
    ["shrinks in proportion if the figures are a guess", { isGuess: true }, [8], 6, [6], 750n],
    ["grows by guessed figures", { isGuess: true }, [8], 10, [10], 1_060n],
    ["gains a guessed ancestry proof at the same size", { isGuess: true }, [8], 8, [9], 1_070n]
  ])("%s", (_, figures, knownOffsets, blocks, offsets, gas) => {
    const known = { plan: planAfter100(8, knownOffsets), gas: 1_000n }
    expect(gasFrom(known, planAfter100(blocks, offsets), { block: 30n, ancestry: 70n, ...figures })).toBe(gas)
  })
})

it("a size limit is half of the refused update, rounded down, and doubles every ten minutes from then on", () => {
  const limit = halve(planAfter100(7), 5_000_000)
  expect(limit).toEqual({ blocks: 3, since: 5_000_000 })
  expect([5_599_999, 5_600_000, 6_800_000].map((now) => blocksAllowed(limit, now))).toEqual([3, 6, 24])
  expect(blocksAllowed(undefined, 0)).toBe(Infinity)
})

it("ST-12: only the update that ends the node's own run books the next one", () => {
  expect([undefined, 108, 109].map((ownRunEnd) => booksRun({ ownRunEnd }, planAfter100(8)))).toEqual([
    false,
    true,
    false
  ])
})
