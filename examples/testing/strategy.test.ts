/** A prover's own strategy competes with the default one, on equal machines, in the open race. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { TestClock } from "effect/testing"
import type { CustomStrategy } from "lignum/prover"
import { type TestProverOptions, TestRollup } from "lignum/testing"

/** Starts the best-paid job that no peer has claimed, even if the default would leave that job to a peer. */
const bestPayFirst: CustomStrategy = (jobs) =>
  jobs
    .filter(({ claimedBy, isRecommended }) => claimedBy.length === 0 || isRecommended)
    .toSorted((one, other) => Number(other.pay - one.pay))

/** What a second of a worker costs, in wei. */
const costPerSecond = 10n ** 14n

/** Returns Alice's pay for block proofs, less the cost of her worker. Bob always keeps the default. */
const profitOf = Effect.fn(function*(machine: TestProverOptions, alices: TestProverOptions = {}) {
  const rollup = yield* TestRollup
  const alice = yield* rollup.startProver("alice", { ...machine, ...alices })
  yield* rollup.startProver("bob", machine)

  // The last blocks of each eight have nine times the gas, and pay nine times as much.
  for (let round = 0; round < 4; round++) {
    yield* rollup.makeBlocks(6, { proverGas: 100_000n })
    yield* rollup.makeBlocks(2, { proverGas: 900_000n })
    yield* TestClock.adjust("3 minutes")
  }
  assert.strictEqual(yield* rollup.tip, 32)
  const seconds = Math.round(Duration.toSeconds(yield* alice.busyTime))
  return (yield* rollup.creditOf(alice)).leaf - costPerSecond * BigInt(seconds)
}, Effect.provide(TestRollup.layer({ rollup: { market: { ledRuns: false } } })))

it.effect("the best pay first wins if all blocks take equally long", () =>
  Effect.gen(function*() {
    const machine = { provingTime: Duration.seconds(10) }
    assert.isTrue((yield* profitOf(machine, { strategy: bestPayFirst })) > (yield* profitOf(machine)))
  }), 120_000)

it.effect("it loses if the time follows the gas, as in a zkVM", () =>
  Effect.gen(function*() {
    const machine = { provingTime: (gas: bigint) => Duration.seconds(Number(gas) / 30_000) }
    assert.isTrue((yield* profitOf(machine, { strategy: bestPayFirst })) < (yield* profitOf(machine)))
  }), 120_000)
