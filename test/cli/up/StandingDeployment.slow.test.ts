// @module-tag realtime
/** On real contracts. The verifier is a STAND-IN, and the test plays the prover. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { parseEther } from "viem"
import { isStanding } from "../../../src/cli/up/standingDeployment.ts"
import { playedRollup } from "../../rollup/watch/playedRollup.ts"

it.live("a low fund means a lost payment only until the first update", () =>
  Effect.flatMap(playedRollup, ({ chain, checkpoint, join, provers, settle }) =>
    Effect.promise(async () => {
      const standsWith = async (advance) =>
        isStanding(chain, join, { reserve: 1n, advance }, await chain.getBlockNumber({ cacheTime: 0 }))
      assert.deepEqual([await standsWith(0n), await standsWith(parseEther("1000"))], [true, false])
      await checkpoint(2)
      await settle([provers[0]])
      assert.isTrue(await standsWith(parseEther("1000")))
    })).pipe(Effect.provide([NodeServices.layer, Logger.layer([])])))
