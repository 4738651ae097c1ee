/** Whole nodes on the rollup that a team gets by default. */
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { expect } from "vitest"
import { test } from "./testKit.ts"

test(
  "ST-12, RW-11: three nodes book runs, lead them in turn, are refunded, and take over a dead leader's run",
  function*(rollup) {
    const provers = []
    for (const name of ["alice", "bob", "carol"]) provers.push(yield* rollup.startProver(name))
    yield* TestClock.adjust("1 minute")

    /** Makes a run, and returns its update after so long. */
    const settleRun = Effect.fnUntraced(function*(wait) {
      const tip = yield* rollup.tip
      yield* rollup.makeBlocks(4)
      yield* TestClock.adjust(wait)
      return (yield* rollup.updates).find(({ from }) => from === tip)
    })
    const leaders = []
    for (const _ of provers) leaders.push((yield* settleRun("2 minutes")).submitter)
    expect(leaders.toSorted()).toEqual(provers.map(({ account }) => account).toSorted())
    for (const prover of provers) expect((yield* rollup.creditOf(prover)).refund).toBeGreaterThan(0n)

    // In an open race, the others would settle within two minutes. The lead keeps the run for four.
    yield* provers.find(({ account }) => account === leaders[0]).stop
    expect(yield* settleRun("3 minutes")).toBeUndefined()
    yield* TestClock.adjust("4 minutes")
    expect(yield* rollup.tip).toBe(16)
  }
)
