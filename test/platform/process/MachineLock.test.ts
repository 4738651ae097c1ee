// @module-tag realtime
import { afterAll, assert, describe, it } from "@effect/vitest"
import { vi } from "vitest"
import { tryLockFile } from "../../../src/platform/files/FileLock.ts"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { Effect, Fiber, Logger } from "effect"
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onceOnMachine, takeMachineLock, withMachineLock } from "../../../src/platform/process/MachineLock.ts"

/** Other runs of this test on the machine have locks of their own. */
const name = `test-${process.pid}`

afterAll(() => {
  for (const file of readdirSync(tmpdir()))
    if (file.includes(`-${name}`) && file.endsWith(".lock")) rmSync(join(tmpdir(), file))
})

/** Points `TMPDIR` to a path that does not exist yet. */
const inTemporaryFolder = Effect.fnUntraced(function*(entry) {
  const folder = join(yield* scratchFolder(tmpdir()), entry)
  yield* Effect.acquireRelease(
    Effect.sync(() => vi.stubEnv("TMPDIR", folder)),
    () => Effect.sync(() => vi.unstubAllEnvs())
  )
  return folder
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

  it.live("needs no room on the disk, and makes a temporary folder that is missing", () =>
    Effect.gen(function*() {
      const folder = yield* inTemporaryFolder("missing")
      assert.deepStrictEqual([yield* takeMachineLock(name), yield* takeMachineLock(name)], [true, false])
      const [file, ...others] = readdirSync(folder)
      assert.deepStrictEqual([statSync(join(folder, file)).size, others], [0, []])
      assert.isUndefined(tryLockFile(join(folder, file)))
    }).pipe(Effect.scoped))

  it.live("does not take an unusable folder for another holder", () =>
    Effect.gen(function*() {
      const folder = yield* inTemporaryFolder("file")
      writeFileSync(folder, "")
      assert.include((yield* Effect.flip(takeMachineLock(name))).message, `cannot write ${folder}/`)
      const lines = []
      const noting = Logger.layer([Logger.make(({ message }) => {
        lines.push(String(message))
        if (lines.length === 1) rmSync(folder)
      })])
      yield* Effect.provide(withMachineLock(name, false, Effect.die("it is not busy"))(Effect.void), noting).pipe(
        Effect.timeout("1 minute")
      )
      assert.include(lines[0], `cannot take a lock in the temporary folder, and keeps trying: cannot write ${folder}/`)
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
