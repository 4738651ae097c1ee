import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { clockCheck } from "../../../src/prover/checks/L1Checks.ts"
import { keepWatching } from "../../../src/prover/checks/BackgroundChecks.ts"
import type { Condition } from "../../../src/domain/Condition.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"

const codes = Effect.gen(function*() {
  const active = yield* Stream.runHead((yield* Alarms).changes)
  return Option.getOrThrow(active).map(({ cause }) => cause._tag)
})

virtual("the alarm of a provider ends when the check finds only another one failing", () =>
  Effect.gen(function*() {
    let found: Condition | undefined
    yield* Effect.forkScoped(keepWatching({ subject: "L1", look: Effect.sync(() => found) }))
    for (const provider of ["first.example", "second.example"]) {
      found = { _tag: "ProviderFailing", provider, reason: "it cannot be reached" }
      yield* pass("15 minutes")
      assert.deepStrictEqual(yield* codes, ["ProviderFailing"])
    }
  }).pipe(Effect.provide(Alarms.layer)))

virtual("one slow answer raises no alarm and stops no node, but a second one does", () =>
  Effect.gen(function*() {
    const slow: Condition = { _tag: "L1Unavailable", reason: "the request timed out" }
    const answers = [slow, undefined, { _tag: "LedgerForeign", ledger: "a" }, undefined, slow, slow, slow]
    const watching = yield* Effect.forkScoped(keepWatching({ subject: "L1", look: Effect.sync(() => answers.shift()) }))
    for (const wanted of [[], [], ["L1Unavailable"]]) {
      yield* pass("1 second")
      assert.deepStrictEqual([yield* codes, watching.pollUnsafe()], [wanted, undefined])
      yield* pass("10 minutes")
    }
  }).pipe(Effect.provide(Alarms.layer)))

describe("while L1 does not answer", () => {
  virtual("the alarm of a check that needs L1 stays on", () =>
    Effect.gen(function*() {
      let found: Condition | undefined = { _tag: "ClockOff", behind: 7_200 }
      yield* Effect.forkScoped(keepWatching({ subject: "the clock", needs: "L1", look: Effect.sync(() => found) }))
      yield* pass("1 minute")
      found = { _tag: "L1Unavailable", reason: "L1 does not answer" }
      yield* pass("1 minute")
      assert.deepStrictEqual(yield* codes, ["ClockOff"])
      found = undefined
      yield* pass("1 minute")
      assert.deepStrictEqual(yield* codes, [])
    }).pipe(Effect.provide(Alarms.layer)))

  it.live("the check of the clock does not pass", () =>
    Effect.map(clockCheck("http://127.0.0.1:9").look, (found) => assert.strictEqual(found?._tag, "L1Unavailable")))
})
