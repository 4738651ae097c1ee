/** A reporter that writes the errors outside any test to a file for `run.ts`. Vitest's JSON report lacks them. */
import { writeFileSync } from "node:fs"
import type { Reporter } from "vitest/node"

export default class UnhandledErrors implements Reporter {
  onTestRunEnd: Reporter["onTestRunEnd"] = (_, errors) => {
    const path = process.env["LIGNUM_TEST_UNHANDLED"]
    if (path !== undefined && errors.length > 0) writeFileSync(path, errors.map(({ message, stack }) => stack ?? message).join("\n"))
  }
}
