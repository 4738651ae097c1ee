// @module-tag realtime
import { expect, it, onTestFinished } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { runWatched } from "../../../src/platform/process/Watched.ts"
import { isRunning } from "../../support/processes.ts"

const server =
  `process.on("SIGTERM", () => process.exit()); console.log(String(process.pid)); setTimeout(() => {}, 60_000)`

it("stops a program that is frozen", { timeout: 60_000 }, async () => {
  const pid = await Effect.gen(function*() {
    const { stdout } = yield* runWatched([process.execPath, "--eval", server])
    const frozen = Number(yield* Effect.promise(() => once(stdout, "data")))
    onTestFinished(() => void (isRunning(frozen) && process.kill(frozen, "SIGKILL")))
    process.kill(frozen, "SIGSTOP")
    yield* Effect.sleep("100 millis")
    return frozen
  }).pipe(Effect.scoped, Effect.runPromise)
  expect(isRunning(pid)).toBe(false)
})

it("kills a program that does not stop in time, with all that it has started", { timeout: 60_000 }, async () => {
  const pids = await Effect.gen(function*() {
    const script = "trap '' TERM; sleep 1000 & echo $!; wait"
    const child = yield* runWatched(["sh", "-c", script], { stopSeconds: 0.2 })
    return [Number(yield* Effect.promise(() => once(child.stdout, "data"))), yield* child.programPid]
  }).pipe(Effect.scoped, Effect.runPromise)
  await expect.poll(() => pids.filter(isRunning)).toEqual([])
})

it("reports the program's own end after a signal to all processes", { timeout: 60_000 }, async () => {
  const exitCode = await Effect.gen(function*() {
    const child = yield* runWatched(["sh", "-c", "trap 'sleep 0.2; exit 7' TERM; echo; sleep 1000 & wait"])
    yield* Effect.andThen(Effect.promise(() => once(child.stdout, "data")), child.programPid)
    process.kill(-child.pid, "SIGTERM")
    return yield* child.ended
  }).pipe(Effect.scoped, Effect.runPromise)
  expect(exitCode).toBe(7)
})
