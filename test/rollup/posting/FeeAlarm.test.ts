import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, FileSystem, Logger, Queue } from "effect"
import { TestClock } from "effect/testing"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { watchFees } from "../../../src/rollup/posting/FeeAlarm.ts"

it.effect("ProverFeesHigh counts the last 24 hours, also across a restart", () =>
  Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const feesFile = `${yield* fs.makeTempDirectoryScoped()}/prover-fees.json`
    const totals = yield* Queue.unbounded()
    const told = yield* Queue.unbounded()
    const recorder = { observe: (_, seen) => Queue.offer(told, seen?.fees ?? "off") }
    const start = Effect.forkChild(
      Effect.provideService(watchFees({ dailyLimit: 10n, feesFile }, zeroAddress, totals), Alarms, recorder)
    )
    const read = (...paid) =>
      Effect.forEach(paid, (total) => Effect.andThen(Queue.offer(totals, total), Queue.take(told)))
    const restart = (fiber, after) =>
      Fiber.interrupt(fiber).pipe(Effect.andThen(TestClock.adjust(after)), Effect.andThen(start))

    yield* fs.writeFileString(feesFile, "damaged")
    const first = yield* start
    assert.deepStrictEqual(yield* read(100n, 110n, 111n, 108n), ["off", "off", 11n, "off"])
    const second = yield* restart(first, "1438 minutes")
    assert.deepStrictEqual(yield* read(108n, 115n), ["off", 15n])
    yield* TestClock.adjust("3 minutes")
    assert.deepStrictEqual(yield* Queue.takeN(told, 3), [15n, "off", "off"])
    yield* restart(second, "3 days")
    assert.deepStrictEqual(yield* read(140n, 151n), ["off", 11n])
  }).pipe(Effect.provide([NodeServices.layer, Logger.layer([])])))
