/**
 * Whole nodes of the same throughput: a rig that needs 16 s for a block, and a farm whose eight workers need 128 s
 * each.
 */
import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { TestRollup } from "../../src/testing/index.ts"

const settling = { redundancy: false }

it.effect("a rig and a farm keep up with a block every 12 s, which neither can alone, and both earn", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const rig = yield* rollup.startProver("rig", { provingTime: "16 seconds", workers: 1, settling })
    const farm = yield* rollup.startProver("farm", { provingTime: "128 seconds", workers: 8, settling })
    for (let block = 1; block <= 125; block++) {
      yield* rollup.makeBlocks(1)
      yield* TestClock.adjust("12 seconds")
    }
    expect(125 - (yield* rollup.tip)).toBeLessThanOrEqual(16)
    const [ofRig, ofFarm] = yield* Effect.forEach(
      [rig, farm],
      (node) => Effect.map(rollup.creditOf(node), ({ total }) => total)
    )
    expect(8n * ofFarm).toBeGreaterThan(ofRig + ofFarm)
  }).pipe(Effect.provide([TestRollup.layer(), Logger.layer([])])))

it.effect("in the open race, a slow prover gets the first blocks of an update that is still filling, and its status says what to expect", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const options = { settling: { ...settling, blocksPerUpdate: 16, maxBlocks: 16, patience: "10 minutes" } }
    const fast = yield* rollup.startProver("fast", { provingTime: "16 seconds", ...options })
    const slow = yield* rollup.startProver("slow", { provingTime: "100 seconds", ...options })
    for (let block = 1; block <= 48; block++) {
      yield* rollup.makeBlocks(1)
      yield* TestClock.adjust("30 seconds")
      if (block % 16 === 0) expect((yield* fast.status).chain.provenTo.number).toBe(block)
    }
    const ofFast = (yield* fast.status).work.share
    const ofSlow = (yield* slow.status).work.share
    expect(ofSlow.proved).toBeGreaterThanOrEqual(4)
    expect(ofSlow.slow.pace).toBeGreaterThanOrEqual(100_000)
    expect(ofFast).toEqual({ blocks: 48, proved: 48 - ofSlow.proved })
  }).pipe(Effect.provide([TestRollup.layer({ rollup: { market: "none" } }), Logger.layer([])])))
