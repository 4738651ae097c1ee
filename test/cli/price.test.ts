import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { assumptionLines, outlookLines, skippingLines } from "../../src/cli/price/lines.ts"
import { workOf } from "../../src/cli/price/otherWork.ts"
import { isSmallSample, sampleHeaders } from "../../src/cli/price/sample.ts"
import { batchUnit } from "../../src/domain/BatchWords.ts"
import { verdictLines } from "../../src/cli/price/verdict.ts"

const ledgerWith = (oldest, newest) => ({
  genesis: Effect.succeed({ number: 0 }),
  blocks: (from) => {
    const headers = Array.from({ length: newest - from + 1 }, (_, i) => ({ number: from + i }))
    return from < oldest ? Stream.fail("pruned") : Stream.concat(Stream.fromIterable(headers), Stream.never)
  }
})

it.effect.each([
  ["a day of batches", ledgerWith(1, 5_010), 5_000, [2_841, 5_000, false]],
  ["the newest ones of a pruned ledger", ledgerWith(4_000, 5_010), 5_000, [4_985, 5_000, true]],
  ["batches without a checkpoint, except the partial first one", ledgerWith(1, 10), 0, [2, 10, true]],
  ["the only batch", ledgerWith(1, 1), 0, [1, 1, true]]
])("it samples %s", ([, ledger, checkpointed, expected]) =>
  Effect.gen(function*() {
    const sampling = yield* Effect.forkChild(
      sampleHeaders(ledger, { checkpointed, blockTime: 40_000, hasBatches: true })
    )
    yield* TestClock.adjust("5 seconds")
    const headers = yield* Fiber.join(sampling)
    expect([headers[0].number, headers.at(-1).number, isSmallSample(headers.length, 40_000)]).toEqual(expected)
  }))

it.each([
  ["configure's 2 s, if the manifest is silent", {}, 0.02],
  ["a stated time", { stated: { mergeTime: 10_000 } }, 0.1],
  ["the ratio of another machine's times", { stated: { mergeTime: 10_000, gasPerSecond: 1_000_000 } }, 0.01],
  ["a block's time in a sequencer's rollup", { hasBatches: false }, 1],
  ["at most the price of a tiny batch at a service", { workerTime: 0, gas: 100 }, 1],
  ["nothing if proofs are only bundled", { mergeWork: false }, 0]
])("a merge takes %s", (_, given, blocks) => {
  const usual = { stated: {}, gas: 1e9, workerTime: 100_000, hasBatches: true, mergeWork: true }
  expect(workOf("mergeTime", { ...usual, ...given }).blocks).toBe(blocks)
})

it("it compares prices in one unit", () => {
  const prices = { breakEvenPrice: 1_180_000n, price: 940_000n, reservationPrice: 400_000n }
  const lines = outlookLines(
    { costPerHour: 0n, proofTime: 1 },
    { ...prices, costPerProof: 1n, earnedPerProof: 1n },
    batchUnit
  )
  expect(lines.join("\n")).toMatch(/0.0004 gwei[^]*0.00118 gwei.*0.00094 gwei now/)
})

it("the section that it prints lets a node get past underpriced batches", () => {
  const [, section] = skippingLines(7n, { many: "batches" })
  expect(JSON.parse(`{${section}}`)).toEqual({ work: { reservationPrice: "7", unblockAtLoss: true } })
})

it("it prints the gas and the priority fee that it assumes", () => {
  const facts = { blockTime: 40_000, headers: [{ proverGasUsed: 1n }] }
  const speed = { workerTime: 0, submission: { blocks: 0 } }
  const l1 = {
    updateGas: 600_000n,
    gasOrigin: "by receipts",
    baseFee: 8_000_000n,
    priorityFee: 1_000_000n,
    suggestedPriorityFee: 10n ** 9n
  }
  expect(assumptionLines(facts, speed, l1, batchUnit).join("\n")).toMatch(
    /L1 update +600,000 gas +by receipts[^]*priority fee +0.001 gwei .*first offer[^]*1 gwei/
  )
})

it.each([
  [5n, false, 5n, [/^Proving pays: expect a profit of 0.005 ETH a day.$/]],
  [-5n, false, -5n, [/^Proving does not pay: expect a loss of 0.005 ETH/]],
  [5n, true, 2n, [/^Proving pays: /, /priority fee of 2 gwei, expect a profit of 0.002 ETH/]],
  [5n, true, -90n, [/^Proving pays only at a low priority fee: /, /priority fee of 2 gwei, expect a loss of 0.09 ETH/]]
])(
  "the verdict of `price` and `join` on %s finney a day, with a low tip: %s",
  (profit, offersLowTip, atHighTip, lines) => {
    const finney = 10n ** 15n
    expect(verdictLines({
      outlook: { day: { profit: profit * finney, offersLowTip } },
      atHighTip: { day: { profit: atHighTip * finney } },
      l1: { suggestedPriorityFee: 2n * 10n ** 9n }
    })).toEqual(lines.map((line) => expect.stringMatching(line)))
  }
)
