import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onceOnMachine, withMachineLock } from "../../src/platform/process/MachineLock.ts"

/** Other runs of this test on the machine have locks of their own. */
const name = `test-${process.pid}`

afterAll(() => {
  for (const file of readdirSync(tmpdir())) if (file.includes(`-${name}`) && file.endsWith(".lock")) rmSync(join(tmpdir(), file))
})

describe("a lock of the machine", () => {
  it.live("is held by one at a time; what is urgent comes next, and what is interrupted does not keep it", () =>
    Effect.gen(function*() {
      const order: Array<string> = []
      const work = (what: string, urgent = false) =>
        withMachineLock(name, urgent)(Effect.andThen(Effect.sync(() => order.push(what)), Effect.sleep("600 millis")))
      const first = yield* Effect.forkScoped(work("first"))
      yield* Effect.sleep("100 millis")
      const waiting = yield* Effect.forEach(["second", "third"], (what) => Effect.forkScoped(work(what)))
      const urgent = yield* Effect.forkScoped(work("urgent", true))
      yield* Effect.sleep("100 millis")
      yield* Fiber.interrupt(waiting[1]!)
      for (const fiber of [first, urgent, waiting[0]!]) yield* Fiber.join(fiber)
      assert.deepStrictEqual(order, ["first", "urgent", "second"])
    }).pipe(Effect.scoped))

  it.live("lets one make what several need", () =>
    Effect.gen(function*() {
      const folder = yield* Effect.acquireRelease(
        Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-once-"))),
        (made) => Effect.sync(() => rmSync(made, { recursive: true }))
      )
      const file = join(folder, "made")
      let made = 0
      const make = Effect.delay(
        Effect.sync(() => {
          made++
          writeFileSync(file, "")
        }),
        "50 millis"
      )
      yield* Effect.forEach([1, 2, 3], () => onceOnMachine(file, `${name}-once`, make), { concurrency: 3 })
      assert.deepStrictEqual([made, existsSync(file)], [1, true])
    }).pipe(Effect.scoped))
})
