import { assert } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { superviseLoops } from "../../src/platform/process/Loops.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { pass, virtual } from "../simulation/virtual.ts"

const messages = Effect.flatMap(Alarms, ({ changes }) => Stream.runHead(changes)).pipe(
  Effect.map((all) => Option.getOrThrow(all).map(({ message }) => message))
)

const ends = { fails: Effect.fail("no"), dies: Effect.die("no"), ends: Effect.void, "interrupts itself": Effect.interrupt }

for (const [what, end] of Object.entries(ends)) {
  virtual(`a loop that ${what} is restarted alone, with backoff and an alarm`, () =>
    Effect.gen(function*() {
      const counts = { sick: 0, released: 0, sound: 0 }
      const run = Effect.acquireRelease(Effect.sync(() => ++counts.sick), () => Effect.sync(() => counts.released++))
      yield* superviseLoops({
        poster: Effect.flatMap(run, (times) => times < 5 ? end : Effect.never),
        reader: Effect.andThen(Effect.sync(() => counts.sound++), Effect.never)
      })
      yield* pass(1)
      assert.strictEqual(counts.sick, 3)
      assert.match((yield* messages).join(), /^the poster fails again and again/)
      yield* pass("6 minutes")
      assert.deepStrictEqual([counts, yield* messages], [{ sick: 5, released: 4, sound: 1 }, []])
    }).pipe(Effect.provide(Alarms.layer)))
}
