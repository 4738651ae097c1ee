/** A prover's own strategy competes with the default one, on equal machines. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { CustomStrategy } from "lignum/prover"
import { TestRollup } from "lignum/testing"

/** Starts the best-paid job that no peer has claimed, even if the default would leave that job to a peer. */
const bestPayFirst: CustomStrategy = (jobs) =>
  jobs
    .filter(({ claimedBy, isRecommended }) => claimedBy.length === 0 || isRecommended)
    .toSorted((one, other) => Number(other.pay - one.pay))

/** Returns what Alice and Bob earn for block proofs. Bob always keeps the default. */
const compete = Effect.fn(function*(alices: { readonly strategy?: CustomStrategy }) {
  const rollup = yield* TestRollup
  const alice = yield* rollup.startProver("alice", alices)
  const bob = yield* rollup.startProver("bob")

  // The last blocks of each eight pay nine times as much, and the modelled prover needs 10 seconds for any block.
  for (let round = 0; round < 4; round++) {
    yield* rollup.makeBlocks(6, { proverGas: 100_000n })
    yield* rollup.makeBlocks(2, { proverGas: 900_000n })
    yield* TestClock.adjust("3 minutes")
  }
  assert.strictEqual(yield* rollup.tip, 32)
  return { alice: (yield* rollup.creditOf(alice)).leaf, bob: (yield* rollup.creditOf(bob)).leaf }
}, Effect.provide(TestRollup.layer()))

it.effect("the best pay first earns more than the default", () =>
  Effect.gen(function*() {
    const usual = yield* compete({})
    const custom = yield* compete({ strategy: bestPayFirst })

    assert.isTrue(custom.alice > usual.alice)
    assert.isTrue(custom.alice > 2n * custom.bob)
  }), 120_000)
