import { expect, it, onTestFinished, vi } from "vitest"
import { sumUp } from "./outcomes.ts"

it("the summary names the files for which the time was up, and counts them as skipped", () => {
  const log = vi.spyOn(console, "log").mockReturnValue()
  const { exitCode } = process
  onTestFinished(() => {
    log.mockRestore()
    process.exitCode = exitCode
  })
  sumUp([], [], ["test/One.heavy.test.ts", "test/Two.long.test.ts"])
  expect(log.mock.calls.flat()).toEqual([
    "\nThese files were skipped, because the time was up:\ntest/One.heavy.test.ts\ntest/Two.long.test.ts",
    "\nskipped: 0 tests, and 2 whole files",
    "0 passed, 0 failed"
  ])
})
