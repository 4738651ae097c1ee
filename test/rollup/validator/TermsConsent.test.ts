import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { openTermsConsent } from "../../../src/rollup/validator/TermsConsent.ts"

const start = Effect.fnUntraced(function*(mayHaveLearnt, terms) {
  const origins = []
  const alarms = []
  const store = {
    mayHaveLearntTerms: () => Effect.succeed(mayHaveLearnt),
    noteTermsOrigin: (origin) => Effect.sync(() => origins.push(origin))
  }
  const observe = (_, seen) => Effect.sync(() => alarms.push(seen?._tag ?? "cleared"))
  const { check, run } = yield* openTermsConsent(store, terms, { observe })
  yield* Effect.forkChild(run, { startImmediately: true })
  return Effect.map(Effect.result(check), ({ failure }) => {
    return { refusal: failure?.message, alarms, origins }
  })
})

const blocked = {
  refusal: expect.stringContaining("has not accepted the terms"),
  alarms: ["TermsNotAccepted"],
  origins: []
}
const accepted = { alarms: ["cleared"], origins: ["accepted"] }
const unchanged = { alarms: ["cleared"], origins: [] }

it.effect.each([
  ["learnt terms that terms.json lacks block the signing", true, false, blocked],
  ["learnt terms that terms.json has are stored as accepted", true, true, accepted],
  ["a lost terms.json does not block a validator that has learnt no terms", false, false, unchanged],
  ["nothing is stored for a validator that has learnt no terms", false, true, unchanged]
])("LK-7: %s", ([, mayHaveLearnt, isAccepted, expected]) =>
  Effect.gen(function*() {
    const state = yield* start(mayHaveLearnt, { isAccepted })
    yield* TestClock.adjust("3 seconds")
    expect(yield* state).toEqual(expected)
  }))

it.effect("LK-7: a running validator signs within a second of the operator's consent", () =>
  Effect.gen(function*() {
    const terms = { isAccepted: false }
    const state = yield* start(true, terms)
    yield* TestClock.adjust("3 seconds")
    expect(yield* state).toEqual(blocked)
    terms.isAccepted = true
    yield* TestClock.adjust("1 second")
    expect(yield* state).toEqual({ ...accepted, alarms: ["TermsNotAccepted", "cleared"] })
  }))
