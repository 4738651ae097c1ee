/**
 * RW-4: redundant proofs beside new blocks, among three equal whole nodes in the open race. A block comes every 12
 * seconds.
 */
import { assert, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import { TestRollup } from "../../../../src/testing/index.ts"

const blocks = 64
const rollup = {
  blockTime: "12 seconds",
  checkpointInterval: 8,
  settling: { blocksPerUpdate: 8, maxBlocks: 16 },
  market: { highestBaseFee: "100 gwei", ledRuns: false }
}

/** `pace` is the seconds that all workers of a prover need for a block. */
const play = ({ pace, redundancy = true, workers }) =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const options = { workers, provingTime: `${pace * workers} seconds`, settling: { redundancy } }
    const provers = yield* Effect.forEach(["alice", "bob", "carol"], (name) => rollup.startProver(name, options))
    yield* TestClock.adjust("30 seconds")
    const madeAt = []
    for (let block = 0; block < blocks; block++) {
      yield* rollup.makeBlocks(1)
      madeAt.push(yield* Clock.currentTimeMillis)
      yield* TestClock.adjust("12 seconds")
    }
    const credits = yield* Effect.forEach(provers, rollup.creditOf)
    for (let minute = 0; minute < 30 && (yield* rollup.tip) < blocks; minute++) yield* TestClock.adjust("1 minute")
    const updates = yield* rollup.updates
    const waits = madeAt.map((at, index) => updates.find(({ to }) => to > index).at - at)
    return { waited: waits.reduce((sum, wait) => sum + wait), credits }
  }).pipe(Effect.provide(TestRollup.layer({ rollup })), Effect.provide(TestClock.layer(), { local: true }))

it.effect.each([1, 4])(
  "at 89 %% load, they hardly delay settlement, with %i workers each",
  (workers) =>
    Effect.gen(function*() {
      const usual = yield* play({ pace: 32, workers })
      const without = yield* play({ pace: 32, workers, redundancy: false })
      assert.isAtMost(usual.waited / without.waited, 1.25)
    }),
  600_000
)

it.effect("a fleet with spare workers makes them while blocks keep coming", () =>
  Effect.gen(function*() {
    const { credits } = yield* play({ pace: 12, workers: 1 })
    assert.isTrue(credits.every(({ redundancy }) => redundancy > 0n))
  }), 600_000)
