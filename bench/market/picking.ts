/**
 * What a prover gains if it picks its jobs by their pay, with the example strategy of `docs/start/strategy.md`.
 *
 * Three equal whole nodes are 89 % busy with new blocks. All blocks take equally long, as with the built-in circuits,
 * and a quarter of them pay nine times as much. A gain compares one node's pay, without refunds of gas, with its pay
 * under the default strategy in the same place and with the same blocks.
 */
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { seededRandom } from "../../src/devnet/ledger/SeededRandom.ts"
import type { CustomStrategy } from "../../src/prover/index.ts"
import { TestRollup, type TestRollupOptions } from "../../src/testing/index.ts"
import type { Bar } from "../Report.ts"
import type { Part } from "./Part.ts"

const blocks = 72
const provers = 3
const seeds = 16

const bestPayFirst: CustomStrategy = (jobs) =>
  jobs
    .filter(({ claimedBy, isRecommended }) => claimedBy.length === 0 || isRecommended)
    .toSorted((one, other) => Number(other.pay - one.pay))

const rollupOf = (seed: number, ledRuns: boolean): TestRollupOptions => ({
  seed: `${seed}`,
  rollup: {
    blockTime: "12 seconds",
    checkpointInterval: 8,
    settling: { blocksPerUpdate: 8, maxBlocks: 16 },
    price: { demand: false },
    market: { highestBaseFee: "100 gwei", ledRuns }
  }
})

/** The player's pay. Its place among the provers changes with the seed. */
const payOf = (seed: number, ledRuns: boolean, player: { readonly strategy?: CustomStrategy }): Effect.Effect<number> =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const seat = seed % provers
    const all = yield* Effect.forEach(Array.from({ length: provers }), (_, place) => {
      return rollup.startProver(`prover-${seed}-${place}`, { provingTime: "32 seconds", ...place === seat && player })
    })
    yield* TestClock.adjust("30 seconds")
    const random = seededRandom("pots", seed)
    for (let block = 0; block < blocks; block++) {
      yield* rollup.makeBlocks(1, { proverGas: random.integer(4) === 0 ? 900_000n : 100_000n })
      yield* TestClock.adjust("12 seconds")
    }
    for (let waits = 0; (yield* rollup.tip) < blocks; waits++) {
      if (waits === 60) return yield* Effect.die(new Error(`seed ${seed}: blocks are unsettled after half an hour`))
      yield* TestClock.adjust("30 seconds")
    }
    const { refund, total } = yield* rollup.creditOf(all[seat]!)
    return Number(total - refund)
  }).pipe(
    Effect.provide(TestRollup.layer(rollupOf(seed, ledRuns))),
    Effect.provide([TestClock.layer(), Logger.layer([])], { local: true }),
    Effect.orDie
  )

const meanOf = (values: ReadonlyArray<number>): number => values.reduce((sum, value) => sum + value, 0) / values.length

const rowsOf = Effect.fnUntraced(function*(first: number, ledRuns: boolean): Effect.fn.Return<ReadonlyArray<Bar>> {
  const usual: Array<number> = []
  const extra: Array<number> = []
  for (let seed = first; seed < first + seeds; seed++) {
    const pay = yield* payOf(seed, ledRuns, {})
    usual.push(pay)
    extra.push((yield* payOf(seed, ledRuns, { strategy: bestPayFirst })) - pay)
  }
  const gains = extra.map((each) => 100 * each / meanOf(usual))
  const gain = meanOf(gains)
  const error = Math.sqrt(meanOf(gains.map((each) => (each - gain) ** 2)) / (seeds - 1))
  const id = `best pay first, ${ledRuns ? "led runs" : "open race"}`
  return [
    { id: `${id}: gain`, value: gain, unit: "%", ...ledRuns && { atMost: 10 } },
    { id: `${id}: standard error`, value: error, unit: "points" }
  ]
})

export const picking: Part = Effect.fnUntraced(function*({ scenario: { seed } }) {
  return [...yield* rowsOf(seed, true), ...yield* rowsOf(seed, false)]
})
