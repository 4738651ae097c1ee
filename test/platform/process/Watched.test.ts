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
