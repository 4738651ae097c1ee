// @module-tag realtime
import { execFileSync } from "node:child_process"
import { expect, it } from "vitest"

const busyAfterIdle = `
  import { Effect, Scope } from "effect"
  import { setTimeout as sleep } from "node:timers/promises"
  import { newSpaceBytes, useLittleMemory } from "./src/platform/process/Memory.ts"

  Effect.runSync(Scope.provide(useLittleMemory, Scope.makeUnsafe()))
  // Shrinks the heap, as V8 does in an idle process.
  gc({ type: "major", flavor: "last-resort" })
  const [idle, kept] = [newSpaceBytes(), []]
  let largest = idle
  for (let round = 0; round < 200; round++) {
    kept[round % 40] = Array.from({ length: 20_000 }, (_, i) => ({ i }))
    await sleep(1)
    largest = Math.max(largest, newSpaceBytes())
  }
  console.log(JSON.stringify([idle, largest]))`

it("lets the space for new objects grow again after an idle time, but not to Node's limit", () => {
  // With pretenuring, V8 sometimes allocates the kept arrays in the old space, and the new space has no reason to grow.
  const flags = ["--expose-gc", "--no-allocation-site-pretenuring", "--input-type=module"]
  const printed = execFileSync(process.execPath, [...flags, "--eval", busyAfterIdle])
  const [idle, busy] = JSON.parse(printed).map((bytes) => bytes / 2 ** 20)
  expect(idle).toBeLessThan(16)
  expect(busy).toBeGreaterThanOrEqual(16)
  expect(busy).toBeLessThanOrEqual(64)
})
