import { expect, it } from "@effect/vitest"
import { Effect, Queue } from "effect"
import { TestClock } from "effect/testing"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { backupIntervalMillis, keepBackups } from "../../../src/rollup/sequencer/LedgerBackups.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const writeCopy = (time) => write(`backups/ledger-2027-01-08T${time}Z.db`, "")

/** Starts at 11:20, and returns the next report. The ledger does not exist, so each attempt shows as an alarm. */
const start = Effect.gen(function*() {
  yield* TestClock.setTime(Date.parse("2027-01-08T11:20:00Z"))
  const reports = yield* Queue.unbounded()
  const observe = (_, seen) => Queue.offer(reports, seen)
  yield* Effect.forkChild(Effect.provideService(keepBackups(at("ledger.db")), Alarms, { observe }))
  return Queue.take(reports)
})

const reason = expect.stringContaining("it does not exist")
const failedAttempt = () => ({ _tag: "BackupSkipped", file: at("ledger.db"), reason })

it.effect.each([
  ["due without a copy", [], true],
  ["due if the copy is ten minutes old", ["11-10-00.000"], true],
  ["not due if the newest copy is younger", ["09-00-00.000", "11-10-00.001"], false],
  ["not due right after a copy", ["11-20-00.000"], false],
  ["due if the only copy is dated in the future", ["11-20-00.001"], true]
])("a backup is %s", ([, times, isDue]) =>
  Effect.gen(function*() {
    times.forEach(writeCopy)
    expect(yield* yield* start).toEqual(isDue ? failedAttempt() : undefined)
  }))

it.effect("a failed backup is retried every minute, and its alarm ends with a recent copy", () =>
  Effect.gen(function*() {
    const nextReport = yield* start
    yield* nextReport
    yield* TestClock.adjust("1 minute")
    expect(yield* nextReport).toEqual(failedAttempt())
    writeCopy("11-22-00.000")
    yield* TestClock.adjust("1 minute")
    expect(yield* nextReport).toBeUndefined()
  }))

it.each([[0, 10], [200e6, 10], [2e9, 100], [1e12, 1_440]])(
  "a ledger of %i bytes is copied every %i minutes",
  (bytes, minutes) => {
    expect(backupIntervalMillis(bytes)).toBe(minutes * 60_000)
  }
)
