import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger } from "effect"
import { TestClock } from "effect/testing"
import { NamedWaits, waitingFor } from "../../../src/platform/telemetry/NamedWaits.ts"

const linesOf = Effect.fnUntraced(function*(work: Effect.Effect<unknown>, named: Set<string> | undefined) {
  const lines: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
  const running = yield* Effect.forkChild(work.pipe(Effect.provide(logger), Effect.provideService(NamedWaits, named)))
  yield* TestClock.adjust("1 minute")
  yield* Fiber.join(running)
  return lines
})

const wait = (what: string, millis: number): Effect.Effect<void> => waitingFor(what)(Effect.sleep(millis))

it.effect("a command names each wait of over two seconds once, and not the waits inside it", () =>
  Effect.gen(function*() {
    const work = Effect.all([wait("a", 1_900), wait("b", 2_100), wait("b", 9_000), waitingFor("c")(wait("d", 5_000))])
    expect(yield* linesOf(work, new Set())).toEqual(["waiting for b", "waiting for c"])
    expect(yield* linesOf(work, undefined), "a daemon names none").toEqual([])
  }))
