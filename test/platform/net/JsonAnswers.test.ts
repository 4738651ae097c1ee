// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { answer, answerLines } from "../../../src/platform/net/JsonAnswers.ts"

describe("an HTTP server's other work runs", () => {
  for (
    const [what, respond] of [
      ["answers", (made: Effect.Effect<void>) => answer(made, () => null)],
      ["streams", (made: Effect.Effect<void>) => answerLines(Stream.fromEffect(made), () => null)]
    ] as const
  ) {
    it.live(`between the ${what} for many clients that ask at the same moment`, () =>
      Effect.gen(function*() {
        let turns = 0
        const other = setInterval(() => turns++, 0)
        const seen: Array<number> = []
        // Each answer takes longer than the interval.
        const long = Effect.sync(() => {
          seen.push(turns)
          for (const end = performance.now() + 5; performance.now() < end;);
        })
        const client = Effect.flatMap(
          respond(long),
          ({ body }) => body._tag === "Stream" ? Stream.runDrain(body.stream) : Effect.void
        )
        yield* Effect.all(Array.from({ length: 10 }, () => client), { concurrency: "unbounded" })
        clearInterval(other)
        assert.strictEqual(new Set(seen).size, 10)
      }))
  }
})
