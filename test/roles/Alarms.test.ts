import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { withLog } from "../../src/cli/log.ts"
import { zeroAddress } from "../../src/domain/Hash.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { scopedAlarms } from "../../src/platform/telemetry/ScopedAlarms.ts"

const present = Effect.gen(function*() {
  const { changes } = yield* Alarms
  return Option.getOrThrow(yield* Stream.runHead(changes))
})

describe("Alarms", () => {
  it.effect("begin in the log as a warning if the node works on, and else as an error", () =>
    Effect.gen(function*() {
      const alarms = yield* Alarms
      const levels: Array<string> = []
      yield* Effect.all([
        alarms.raise({ _tag: "NotRegistered", account: zeroAddress, flags: [] }),
        alarms.raise({ _tag: "LedgerUnavailable", reason: "no blocks" })
      ]).pipe(withLog("Info", ({ code, level }) => void levels.push(`${level} ${code}`)))
      assert.deepStrictEqual(levels, ["WARN NotRegistered", "ERROR LedgerUnavailable"])
    }).pipe(Effect.provide(Alarms.layer)))

  it.effect("are one record each from start to end, also when others start meanwhile", () =>
    Effect.gen(function*() {
      const alarms = yield* Alarms
      yield* alarms.raise({ _tag: "RoleFailing", role: "settler", failure: "no disk" })
      yield* TestClock.adjust("1 minute")
      yield* alarms.raise({ _tag: "RoleFailing", role: "settler", failure: "no memory" })
      yield* alarms.raise({ _tag: "RoleFailing", role: "tree-planner", failure: "no memory" })
      const both = yield* present
      assert.deepStrictEqual(both.map(({ message, since }) => [message, since]), [
        ["the settler fails again and again: no memory", 0],
        ["the tree-planner fails again and again: no memory", 60_000]
      ])
      yield* alarms.end("RoleFailing", "settler")
      yield* alarms.end("RoleFailing", "settler")
      assert.deepStrictEqual((yield* present).map(({ since }) => since), [60_000])
    }).pipe(Effect.provide(Alarms.layer)))

  it.effect("are on until none of those who found the condition finds it any more", () =>
    Effect.gen(function*() {
      const alarms = yield* Alarms
      yield* alarms.raise({ _tag: "LedgerUnavailable", reason: "no blocks" }, "blocks")
      yield* TestClock.adjust("1 minute")
      yield* alarms.raise({ _tag: "LedgerUnavailable", reason: "no witnesses" }, "witnesses")
      const told = Effect.map(present, (on) => on.map(({ message, since }) => [message, since]))
      assert.deepStrictEqual(yield* told, [["the ledger does not answer: no blocks", 0]])
      yield* alarms.end("LedgerUnavailable", "", "blocks")
      assert.deepStrictEqual(yield* told, [["the ledger does not answer: no witnesses", 0]])
      yield* alarms.end("LedgerUnavailable", "", "witnesses")
      assert.deepStrictEqual(yield* told, [])
    }).pipe(Effect.provide(Alarms.layer)))

  it.effect("end two minutes after their role, unless its next life finds them again", () =>
    Effect.gen(function*() {
      const alarms = yield* Alarms
      const [gone, lasting] = [{ _tag: "ClockOff", behind: 30 }, { _tag: "ProofsNotTaken", system: "groth16" }]
      yield* Effect.scoped(Effect.flatMap(scopedAlarms(alarms), ({ raise }) => Effect.andThen(raise(gone), raise(lasting))))
      yield* TestClock.adjust("1 minute")
      yield* (yield* scopedAlarms(alarms)).raise(lasting)
      assert.lengthOf(yield* present, 2)
      yield* TestClock.adjust("1 minute")
      assert.deepStrictEqual((yield* present).map(({ cause, since }) => [cause, since]), [[lasting, 0]])
    }).pipe(Effect.provide(Alarms.layer)))
})
