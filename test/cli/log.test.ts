import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { onTestFinished, vi } from "vitest"
import { type LogLine, plainLine, terminalLines, withLog, withServerLog } from "../../src/cli/support/log.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { logEvent } from "../../src/platform/telemetry/Log.ts"

describe("a command's log", () => {
  it.effect("has the words of an event apart from its facts, and both in one line for people", () =>
    Effect.gen(function*() {
      const lines: Array<LogLine> = []
      const proof = Effect.annotateLogs(Effect.logInfo("job is done"), {
        code: "ProofMade",
        subject: "block 7",
        seconds: 4.2,
        wei: 10n
      })
      yield* Effect.andThen(proof, Effect.logWarning("plain words")).pipe(
        withLog("Info", (line) => void lines.push(line))
      )
      assert.deepStrictEqual(lines.map(({ code, facts, message }) => ({ code, facts, message })), [
        { code: "ProofMade", message: "job is done", facts: { subject: "block 7", seconds: 4.2, wei: "10" } },
        { code: undefined, message: "plain words", facts: undefined }
      ])
      assert.match(
        plainLine(lines[0]!),
        /^1970-01-01T00:00:00Z INFO ProofMade: job is done \(subject block 7, seconds 4.2, wei 10\)$/
      )
      assert.match(plainLine(lines[1]!), /^\S+ WARN plain words$/)
    }))

  it.effect("shows a terminal what has happened and what to do on separate lines, without a job's id", () =>
    Effect.gen(function*() {
      const shown = []
      const job = `block:7:0x${"ab".repeat(32)}`
      const alarm = (yield* Alarms).observe("test", {
        _tag: "JobQuarantined",
        job,
        subject: "block 7",
        failure: "invalid"
      })
      const proof = logEvent("ProofMade", "job is done", {
        subject: "the proof of batch 1",
        seconds: 3.487,
        attempt: 1
      })
      yield* Effect.andThen(alarm, proof).pipe(
        withLog("Info", (line, remedy) => shown.push(terminalLines(line, remedy, 80)))
      )
      assert.match(
        shown[0].join("\n"),
        /ERROR JobQuarantined: block 7[^→]*invalid\.\n {2}→ Fix what[^]*`lignum jobs retry --all`/
      )
      assert.isEmpty(shown[0].filter((line) => line.length > 80 || line.includes(job)))
      assert.match(shown[1][0], /job is done: the proof of batch 1 \(3.487 s, attempt 1\)$/)
    }).pipe(Effect.provide(Alarms.layer)))

  it("names a batch once in text, and keeps the fact `block` in JSON", () => {
    const [text, json] = [process.stderr, process.stdout].map((stream) =>
      vi.spyOn(stream, "write").mockReturnValue(true)
    )
    onTestFinished(() => void vi.restoreAllMocks())
    const event = logEvent("CheckpointRegistered", "checkpoint is on L1", { block: 7, batch: 7 })
    for (const isJson of [false, true]) Effect.runSync(withServerLog(isJson)(event))
    assert.match(text.mock.calls.join(""), /on L1 \(batch 7\)\n/)
    assert.match(json.mock.calls.join(""), /"block":7/)
  })
})
