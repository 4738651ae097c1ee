import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { meterCommand } from "../../../src/cli/check/MeteredCommand.ts"

it.effect("a short merge and a short final proof are timed twice, unless they are bought", () =>
  Effect.gen(function*() {
    const countRequests = Effect.fnUntraced(function*(isBuying) {
      let count = 0
      const answer = () => Effect.andThen(Effect.sync(() => count++), TestClock.adjust("1100 millis"))
      const command = { settings: { keys: import.meta.dirname }, prover: { merge: answer, encode: answer } }
      const { prover, samples } = meterCommand(command, { isBuying })
      yield* prover.merge({})
      yield* prover.encode({ parts: [] })
      expect(samples.map(({ time }) => time)).toEqual([1_100, 1_100])
      return count
    })
    expect([yield* countRequests(false), yield* countRequests(true)]).toEqual([4, 2])
  }))
