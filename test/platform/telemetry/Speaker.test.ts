/** Each program writes its sentences with its own nouns and settings. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, Option, References, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { CurrentSpeaker } from "../../../src/platform/telemetry/Speaker.ts"
import { TestRollup } from "../../../src/testing/index.ts"

/** The alarm of a condition. Its source has no speaker, as a provider's request has none. */
const alarmOf = (condition, speaker) =>
  Effect.gen(function*() {
    const alarms = yield* Alarms
    yield* Effect.provideService(alarms.observe("a test", condition, { after: 0 }), CurrentSpeaker, {})
    return Option.getOrThrow(yield* Stream.runHead(alarms.changes))[0]
  }).pipe(Effect.provide([Alarms.layer, Logger.layer([])]), Effect.provideService(CurrentSpeaker, speaker))

describe("with a source", () => {
  it.effect("an alarm says \"batch\", and quotes an error as it was", () =>
    Effect.gen(function*() {
      const stalled = { _tag: "SettlingStalled", tip: 7, reason: "exceeds block gas limit", cure: "Wait." }
      const { message } = yield* alarmOf(stalled, { hasSource: true })
      assert.strictEqual(message, "checkpoints wait, and settlement stays at batch 7: exceeds block gas limit")
    }))

  it.effect("the first alarm of a prover that fails at a large batch leads to the team's procedure", () =>
    Effect.gen(function*() {
      const { cure } = yield* alarmOf(
        { _tag: "ProverFailing", failures: 5, failure: "out of cycles" },
        { hasSource: true }
      )
      assert.include(cure, "\"A batch that cannot be proven\" in docs/rollup/recovery.md")
    }))

  it.effect("a node's log gives no batch the name of a block", () => {
    const lines: Array<string> = []
    const logger = Logger.make(({ fiber, message }) => {
      lines.push(`${message} ${fiber.getRef(References.CurrentLogAnnotations)["subject"] ?? ""}`)
    })
    return Effect.gen(function*() {
      const rollup = yield* TestRollup
      yield* rollup.startProver("alice")
      yield* rollup.makeBlocks(4)
      yield* TestClock.adjust("2 minutes")
      const log = lines.join("\n")
      for (const text of ["proof of batch 1", "merge of batches 1 to 2", "update to batch 4", "batches are settled"]) {
        assert.include(log, text)
      }
      assert.deepStrictEqual(lines.filter((line) => /(?<!L1 )\bblocks? \d/.test(line)), [])
    }).pipe(
      Effect.provide(TestRollup.layer({ mergeTime: "5 seconds" })),
      Effect.provide(Logger.layer([logger])),
      Effect.provideService(References.MinimumLogLevel, "Debug"),
      Effect.provideService(CurrentSpeaker, { hasSource: true })
    )
  })
})

it.effect.each([
  { _tag: "ProviderFailing", provider: "a", reason: "it is slow" },
  { _tag: "ProvidersDisagree", providers: ["a", "b"], question: "eth_call" }
])("$_tag names the setting that its program has", (condition) =>
  Effect.gen(function*() {
    const settings = []
    for (const speaker of [{}, { program: "post" }, { program: "validator" }, { program: "watch" }]) {
      settings.push((yield* alarmOf(condition, speaker)).cure.match(/`.*?`/g).join())
    }
    assert.deepStrictEqual(settings, ["`l1.url`", "`l1.url`", "`--l1`", "`--l1`"])
  }))
