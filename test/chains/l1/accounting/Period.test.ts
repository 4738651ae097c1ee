import { assert, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { openThroughDay } from "../../../../src/chains/l1/accounting/Period.ts"

const historyAt = (time) => ({ latest: { timestamp: BigInt(Date.parse(time) / 1_000) } })

it.effect("a provider that has stopped within the last day gives no books of that day", () =>
  Effect.gen(function*() {
    yield* TestClock.setTime(Date.parse("2027-03-02T00:10:00Z"))
    const stopped = Effect.succeed(historyAt("2027-03-01T18:00:00Z"))
    const { message } = yield* Effect.flip(openThroughDay(stopped, "2027-03-01"))
    assert.match(message, /end of 2027-03-01, because the L1 provider's newest block is of 2027-03-01T18:00/)
    for (const day of ["2027-02-28", "2027-03-02", undefined])
      assert.strictEqual(yield* openThroughDay(stopped, day), yield* stopped)
  }))

it.effect("an export at midnight waits for the first block of the new day", () =>
  Effect.gen(function*() {
    yield* TestClock.setTime(Date.parse("2027-03-02T00:00:00Z"))
    const first = "2027-03-02T00:00:11Z"
    const open = Effect.map(
      Clock.currentTimeMillis,
      (now) => historyAt(now < Date.parse(first) ? "2027-03-01T23:59:59Z" : first)
    )
    const opening = yield* Effect.forkChild(openThroughDay(open, "2027-03-01"))
    yield* TestClock.adjust("12 seconds")
    assert.deepStrictEqual(yield* Fiber.join(opening), historyAt(first))
  }))

it.effect("an export gives up when the provider's newest block is two minutes old", () =>
  Effect.gen(function*() {
    yield* TestClock.setTime(Date.parse("2027-03-02T00:01:55Z"))
    const attempts = []
    const open = Effect.map(Clock.currentTimeMillis, (now) => {
      attempts.push(new Date(now).toISOString().slice(11, 19))
      return historyAt("2027-03-01T23:59:59Z")
    })
    const opening = yield* Effect.forkChild(Effect.flip(openThroughDay(open, "2027-03-01")))
    yield* TestClock.adjust("8 seconds")
    const { _tag, mayPass } = yield* Fiber.join(opening)
    assert.deepStrictEqual([_tag, mayPass, attempts], ["DayUnfinished", false, ["00:01:55", "00:01:59"]])
  }))
