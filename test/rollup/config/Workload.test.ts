import { NodeServices } from "@effect/platform-node"
import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { assumedSpeed, largestBatch } from "../../../src/domain/source/Sizing.ts"
import { worstCase } from "../../../src/domain/source/WorstCase.ts"
import { readSpeed } from "../../../src/rollup/config/Workload.ts"
import { readPlan } from "../../../src/rollup/terms/TermsSurvey.ts"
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

const logOf = (effect) => {
  const log = []
  const logger = Logger.layer([Logger.make(({ message }) => log.push(String(message)))])
  return Effect.as(Effect.provide(effect, [logger, NodeServices.layer]), log)
}

it.effect("a mistake in `schedule.json` gets a warning, because it hides the worst case", () =>
  Effect.gen(function*() {
    const keys = `${yield* temporaryFolder}/keys`
    writeStandIn(keys, {})
    expect(yield* logOf(readSpeed(keys))).toEqual([])
    const { verifyingKeys } = JSON.parse(readFileSync(`${keys}/manifest.json`, "utf8"))
    writeFileSync(`${keys}/schedule.json`, JSON.stringify({ verifyingKeys, surcharges: { MODEXP: 3 }, costliest: 42 }))
    expect(yield* logOf(readSpeed(keys))).toEqual([expect.stringMatching(/not judged: .*schedule\.json.*costliest/)])
  }))

it.effect("a forecast that cannot be made names the file at fault", () =>
  Effect.gen(function*() {
    const config = `${yield* temporaryFolder}/rollup.json`
    writeFileSync(config, "{")
    const survey = { join: { rollup: {} }, recent: {} }
    expect(yield* logOf(readPlan(config, survey))).toEqual([expect.stringMatching(/no forecast: .*rollup\.json/)])
  }))
