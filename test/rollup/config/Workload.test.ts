import { NodeServices } from "@effect/platform-node"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { assumedSpeed, largestBatch } from "../../../src/domain/source/Sizing.ts"
import { worstCase } from "../../../src/domain/source/WorstCase.ts"
import { readSpeed } from "../../../src/rollup/config/Workload.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"

it.effect("without `gasPerSecond`, a time limit counts for the worst case, and leaves the sizes as in 0.7.0", () =>
  Effect.gen(function*() {
    const keys = `${yield* temporaryFolder}/keys`
    writeStandIn(keys, { manifest: { timeouts: { prove: "10 minutes" } } })
    const { verifyingKeys } = JSON.parse(readFileSync(`${keys}/manifest.json`, "utf8"))
    const schedule = { verifyingKeys, surcharges: { MODEXP: 3 }, costliest: { gas: 42, proverGas: 42 } }
    writeFileSync(`${keys}/schedule.json`, JSON.stringify(schedule))

    const speed = { ...assumedSpeed, ...yield* Effect.provide(readSpeed(keys), NodeServices.layer) }
    expect(largestBatch(speed)).toBe(1e9)
    expect(worstCase(speed, { gasLimit: 30e6, blockGas: 30e6, firstBlockGas: 30e6 }).batch.attempt).toBe(2)
  }))
