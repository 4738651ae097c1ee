import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { withLog } from "../../../src/cli/support/log.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { activeAlarm } from "../../../src/platform/monitor/Health.ts"
import { conditionFamily } from "../../../src/platform/monitor/Metrics.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { asPart } from "../../../src/platform/process/Part.ts"

const present = Effect.gen(function*() {
  const { changes } = yield* Alarms
  return Option.getOrThrow(yield* Stream.runHead(changes))
})

const codesAfter = (time) =>
  Effect.andThen(TestClock.adjust(time), Effect.map(present, (on) => on.map(({ cause }) => cause._tag)))
const failing = (role: string, failure: string) => ({ _tag: "RoleFailing", role, failure })
const stuck = { _tag: "JobsStuck", jobs: 1, first: "a job", missing: "keys" }
const outage = { _tag: "L1Unavailable", reason: "silence" }

const test = (name: string, body) =>
  it.effect(name, () => Effect.provide(Effect.flatMap(Alarms, Effect.fnUntraced(body)), Alarms.layer))

describe("Alarms", () => {
  test("begin in the log as a warning if the node works on, and else as an error", function*({ observe }) {
    const levels: Array<string> = []
    yield* observe("a check", [
      { _tag: "NotRegistered", account: zeroAddress, flags: [] },
      failing("settler", "no disk")
    ]).pipe(
      withLog("Info", ({ code, level }) => void levels.push(`${level} ${code}`))
    )
    assert.deepStrictEqual(levels, ["WARN NotRegistered", "ERROR RoleFailing"])
  })

  test("are logged again, and change their series, when their facts make them blocking", function*({ observe }) {
    const levels: Array<string> = []
    for (const lacksQuorum of [false, false, true]) {
      const seen = { _tag: "CheckpointsStalled", age: 1, lacksQuorum }
      yield* withLog("Info", ({ level }) => void levels.push(level))(observe("the watcher", seen))
    }
    const series = conditionFamily((on) => on.map(activeAlarm)).read(yield* present)
    const own = series.filter(([{ code }]) => code === "CheckpointsStalled").map(([{ severity }, value]) =>
      `${severity} ${value}`
    )
    assert.deepStrictEqual([levels, own], [["WARN", "ERROR"], ["warning 0", "blocking 1"]])
  })

  test("are one record each from start to end, also when others start meanwhile", function*({ observe }) {
    yield* observe("supervisor", failing("settler", "no disk"))
    yield* TestClock.adjust("1 minute")
    yield* observe("supervisor", [failing("tree-planner", "no memory"), failing("settler", "no memory")])
    assert.deepStrictEqual((yield* present).map(({ message, since }) => [message, since]), [
      ["the settler fails again and again: no memory", 0],
      ["the tree-planner fails again and again: no memory", 60_000]
    ])
    yield* observe("supervisor", failing("tree-planner", "no memory"))
    assert.deepStrictEqual((yield* present).map(({ since }) => since), [60_000])
  })

  test("are on until no source sees the condition any more", function*({ observe }) {
    yield* observe("blocks", { _tag: "LedgerUnavailable", reason: "no blocks" })
    yield* TestClock.adjust("1 minute")
    yield* observe("witnesses", { _tag: "LedgerUnavailable", reason: "no witnesses" })
    yield* TestClock.adjust("1 minute")
    const told = Effect.map(present, (on) => on.map(({ message, since }) => [message, since]))
    assert.deepStrictEqual(yield* told, [["the ledger does not answer: no blocks", 30_000]])
    yield* observe("blocks", undefined)
    assert.deepStrictEqual(yield* told, [["the ledger does not answer: no witnesses", 30_000]])
    yield* observe("witnesses", undefined)
    assert.deepStrictEqual(yield* told, [])
  })

  test(
    "begin without another report when the table's time has passed, which a break starts anew",
    function*({ observe }) {
      yield* observe("pool", stuck)
      yield* TestClock.adjust("50 seconds")
      yield* observe("pool", undefined)
      yield* observe("pool", stuck)
      assert.deepStrictEqual(yield* codesAfter("59 seconds"), [])
      assert.deepStrictEqual(yield* codesAfter("1 second"), ["JobsStuck"])
      assert.deepStrictEqual(yield* codesAfter("1 day"), ["JobsStuck"])
    }
  )

  test("do not begin before the third failed attempt, and expire when nobody tries any more", function*({ observe }) {
    yield* observe("logs", outage, { isSample: true })
    assert.deepStrictEqual(yield* codesAfter("2 minutes"), [])
    yield* observe("logs", outage, { isSample: true })
    assert.deepStrictEqual(yield* codesAfter("2 minutes"), [])
    yield* observe("logs", outage, { isSample: true })
    assert.deepStrictEqual(yield* codesAfter("329 seconds"), ["L1Unavailable"])
    assert.deepStrictEqual(yield* codesAfter("1 second"), [])
  })

  test("end two minutes after their role, unless its next life finds them again", function*({ observe }) {
    const gone = { _tag: "ClockOff", behind: 30 }
    const lasting = { _tag: "ProofsNotTaken", system: "groth16" }
    yield* Effect.scoped(
      asPart(Effect.all([observe("clock", gone), observe("office", lasting), observe("pool", stuck)]))
    )
    assert.deepStrictEqual(yield* codesAfter("1 minute"), ["ClockOff", "ProofsNotTaken"])
    yield* asPart(observe("office", lasting))
    yield* TestClock.adjust("1 minute")
    assert.deepStrictEqual((yield* present).map(({ cause, since }) => [cause, since]), [[lasting, 0]])
  })
})
