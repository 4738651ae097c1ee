import { assert, describe, it } from "@effect/vitest"
import { Effect, Queue, Stream } from "effect"
import { TestClock } from "effect/testing"
import { epochOf, multiplierIn, quietSignal } from "../../src/domain/fees/FeeSignal.ts"
import { defaultParameters, ProtocolParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { LedgerSource, LedgerUnavailable } from "../../src/chains/ledger/LedgerSource.ts"
import { makePriceSignals } from "../../src/rollup/sequencer/PriceSignals.ts"
import { makeBlockList, viewOf } from "../devnet/blockList.ts"

const parameters = new ProtocolParameters({ ...defaultParameters, targetLag: 30, signalEpoch: 10 })

const checkpoint = (number: number) => ({ _tag: "CheckpointRegistered", checkpoint: { number, block: { number } } })
const revert = (headNumber: number) => ({ _tag: "CheckpointsReverted", headNumber })
const update = (to: number) => ({ _tag: "StateUpdated", to: { number: to } })
const raised = (epoch: bigint, multiplier: bigint) => ({ _tag: "MultiplierRaised", epoch, multiplier })
const flagged = (epoch: bigint) => ({ _tag: "Flagged", epoch })

/** L1 with the genesis checkpoint. Block i has the timestamp 10 · i. */
const makeChain = () => {
  const chain = makeBlockList(10, "block")
  chain.add(checkpoint(0))
  return chain
}

/** Twenty blocks of 100 gas after genesis. */
const ledger = {
  genesis: Effect.succeed({ number: 0 }),
  blocks: (from: number) =>
    Stream.concat(
      Stream.fromIterable(
        Array.from({ length: 21 - from }, (_, i) => ({ number: from + i, proverGasUsed: from + i === 0 ? 0n : 100n }))
      ),
      Stream.never
    )
} as never as typeof LedgerSource.Service

const reading = (chain: ReturnType<typeof makeChain>, source = ledger) =>
  Effect.gen(function*() {
    const signals = makePriceSignals(parameters)
    assert.deepStrictEqual(
      [signals.overdue(1_000n), signals.multiplier(0n)],
      [0n, undefined] as never,
      "nothing is known before anything is read"
    )
    yield* signals.follow.pipe(
      Effect.provide(viewOf(chain.l1)),
      Effect.provideService(LedgerSource, source),
      Effect.forkScoped
    )
    yield* TestClock.adjust("3 seconds")
    return signals
  })

describe("FM-2: the overdue prover gas", () => {
  it.effect("is read from no block before genesis", () => Effect.gen(function*() {
    const asked: Array<number> = []
    const chain = makeBlockList(10, "block")
    chain.add(checkpoint(5))
    const source = { genesis: Effect.succeed({ number: 5 }), blocks: (from) => (asked.push(from), ledger.blocks(from)) }
    yield* reading(chain, source as never)
    assert.deepStrictEqual(asked, [5])
  }))

  it.effect("a checkpoint's blocks are overdue once L1 registered it longer ago than the target lag, until they are proven", () =>
    Effect.gen(function*() {
      const chain = makeChain()
      chain.add(checkpoint(2))
      chain.add(checkpoint(4))
      const { overdue } = yield* reading(chain)
      assert.deepStrictEqual([50n, 51n, 60n, 61n].map(overdue), [0n, 200n, 200n, 400n] as never)
      chain.add(update(3))
      yield* TestClock.adjust("3 seconds")
      assert.strictEqual(overdue(61n), 100n)
      chain.add(update(4))
      yield* TestClock.adjust("3 seconds")
      assert.strictEqual(overdue(1_000n), 0n)
    }))

  it.effect("an update that L1 takes back leaves its blocks overdue again", () => Effect.gen(function*() {
    const chain = makeChain()
    chain.add(checkpoint(2))
    chain.add(update(2))
    const { overdue } = yield* reading(chain)
    assert.strictEqual(overdue(1_000n), 0n)
    chain.replaceFrom(3)
    chain.add()
    yield* TestClock.adjust("3 seconds")
    assert.strictEqual(overdue(1_000n), 200n)
  }))

  it.effect("while L1 does not answer, the last read state counts", () => Effect.gen(function*() {
    const chain = makeChain()
    chain.add(checkpoint(2))
    const { overdue } = yield* reading(chain)
    chain.setAnswers(false)
    chain.add(checkpoint(4))
    yield* TestClock.adjust("1 minute")
    assert.strictEqual(overdue(1_000n), 200n)
    chain.setAnswers(true)
    yield* TestClock.adjust("1 minute")
    assert.strictEqual(overdue(1_000n), 400n)
  }))

  it.effect("CP-4: checkpoints that a revert removed leave nothing overdue, and those of the rebuilt blocks count by their own gas", () =>
    Effect.gen(function*() {
      const chain = makeChain()
      chain.add(checkpoint(2))
      chain.add(checkpoint(4))
      chain.add(update(3))
      const replaced = yield* Queue.unbounded<{ readonly number: number; readonly proverGasUsed: bigint }>()
      const source = {
        ...ledger,
        blocks: (from: number) =>
          Stream.concat(Stream.take(ledger.blocks(from as never), 9), Stream.fromQueue(replaced))
      }
      const { overdue } = yield* reading(chain, source as never)
      assert.strictEqual(overdue(1_000n), 100n)
      chain.add(revert(2))
      yield* TestClock.adjust("3 seconds")
      assert.strictEqual(overdue(1_000n), 0n)
      yield* Queue.offerAll(replaced, [4, 5, 6].map((number) => ({ number, proverGasUsed: 7n })))
      chain.add(checkpoint(6))
      yield* TestClock.adjust("3 seconds")
      assert.deepStrictEqual([90n, 91n].map(overdue), [0n, 21n] as never)
    }))

  it.effect("CP-4: a stream that broke off while blocks were replaced is read again", () => Effect.gen(function*() {
    const chain = makeChain()
    chain.add(checkpoint(2))
    chain.add(update(2))
    let streams = 0
    const source = {
      ...ledger,
      blocks: (from: number) => {
        const gas = ++streams === 1 ? 100n : 7n
        const made = Stream.fromIterable(
          Array.from({ length: 9 - from }, (_, i) => ({ number: from + i, proverGasUsed: gas }))
        )
        const broken = Stream.fromEffect(
          Effect.fail(new LedgerUnavailable({ number: 9 as never, reason: "the connection broke" })).pipe(
            Effect.delay("8 seconds")
          )
        )
        return Stream.concat(made, streams === 1 ? broken : Stream.never)
      }
    }
    const { overdue } = yield* reading(chain, source as never)
    chain.add(checkpoint(4))
    yield* TestClock.adjust("3 seconds")
    assert.strictEqual(overdue(1_000n), 200n)
    yield* TestClock.adjust("5 seconds")
    assert.strictEqual(overdue(1_000n), 14n)
    assert.strictEqual(streams, 2)
  }))
})

describe("FM-3: the multiplier of the fee signal", () => {
  it.effect("is 1 until a quorum, stands in the epoch after one, and falls back with time alone", () =>
    Effect.gen(function*() {
      const chain = makeChain()
      const { multiplier } = yield* reading(chain)
      assert.strictEqual(multiplier(1_000n), 1_000_000n)
      chain.add(flagged(100n), raised(100n, 1_250_000n))
      yield* TestClock.adjust("3 seconds")
      assert.deepStrictEqual(
        [1_000n, 1_009n, 1_010n, 1_019n, 1_020n, 1_030n, 1_040n, 9_999n].map(multiplier),
        [1_250_000n, 1_250_000n, 1_250_000n, 1_250_000n, 1_125_000n, 1_012_500n, 1_000_000n, 1_000_000n]
      )
      assert.strictEqual(multiplier(999n), 1_250_000n, "a sequencer's clock may be behind L1's")
    }))

  it.effect("a newer quorum takes the place of an older one, and flags below a quorum change nothing", () =>
    Effect.gen(function*() {
      const chain = makeChain()
      chain.add(raised(100n, 1_250_000n))
      chain.add(raised(101n, 1_562_500n))
      chain.add(flagged(103n))
      const { multiplier } = yield* reading(chain)
      assert.deepStrictEqual([1_010n, 1_020n, 1_030n, 1_040n].map(multiplier), [
        1_562_500n,
        1_562_500n,
        1_406_250n,
        1_265_625n
      ])
      // The contract stores the decayed multiplier at such a flag, and decays it from there on: the same, because each
      // step rounds by itself.
      const afterFlag = {
        ...quietSignal,
        epoch: 103n,
        multiplier: multiplierIn(
          parameters,
          { ...quietSignal, epoch: 101n, raised: true, multiplier: 1_562_500n },
          103n
        )
      }
      assert.strictEqual(multiplier(1_059n), multiplierIn(parameters, afterFlag, epochOf(parameters, 1_059n)))
    }))

  it.effect("a quorum that L1 takes back never was", () => Effect.gen(function*() {
    const chain = makeChain()
    chain.add(raised(100n, 1_250_000n))
    const { multiplier } = yield* reading(chain)
    assert.strictEqual(multiplier(1_000n), 1_250_000n)
    chain.replaceFrom(2)
    chain.add()
    yield* TestClock.adjust("1 minute")
    assert.strictEqual(multiplier(1_000n), 1_000_000n)
  }))
})
