import { assert } from "@effect/vitest"
import { Duration, Effect, Option, Stream } from "effect"
import { superviseLoops } from "../../../src/platform/process/Loops.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { inEverySlot } from "../../../src/rollup/ledger/Slots.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"

const messages = Effect.flatMap(Alarms, ({ changes }) => Stream.runHead(changes)).pipe(
  Effect.map((all) => Option.getOrThrow(all).map(({ message }) => message))
)

const ends = {
  fails: Effect.fail("no"),
  dies: Effect.die("no"),
  ends: Effect.void,
  "interrupts itself": Effect.interrupt
}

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

virtual("a sequencer that makes no block for a minute has an alarm, until it makes one", () =>
  Effect.gen(function*() {
    let makeBlock = Effect.fail("the disk is full")
    yield* Effect.forkScoped(inEverySlot(Duration.seconds(10), Effect.suspend(() => makeBlock)))
    yield* pass(70)
    assert.match((yield* messages).join(), /cannot make a block: the disk is full$/)
    makeBlock = Effect.void
    yield* pass(10)
    assert.deepStrictEqual(yield* messages, [])
  }).pipe(Effect.provide(Alarms.layer)))
