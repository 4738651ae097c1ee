/**
 * A lasting program that logs all the time, as a command does or through `runMain`. It counts its lines in a file, and
 * notes how many bytes wait for their reader.
 */
import { Effect } from "effect"
import { renameSync, writeFileSync } from "node:fs"
import { withServerLog } from "../../../src/cli/support/log.ts"
import { runMain } from "../../../src/platform/process/RunMain.ts"

const [file, kind] = process.argv.slice(2)
let lines = 0
const chatter = Effect.forever(Effect.gen(function*() {
  yield* Effect.logInfo("x".repeat(50_000))
  const waiting = process.stdout.writableLength + process.stderr.writableLength
  writeFileSync(`${file}.new`, JSON.stringify({ pid: process.pid, lines: ++lines, waiting }))
  renameSync(`${file}.new`, file)
  yield* Effect.sleep("2 millis")
}))
runMain(kind === "library" ? chatter : withServerLog(kind === "json")(chatter))
