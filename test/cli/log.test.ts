import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { onTestFinished, vi } from "vitest"
import { type LogLine, plainLine, withLog, withServerLog } from "../../src/cli/log.ts"
import { logEvent } from "../../src/platform/telemetry/Log.ts"

describe("a command's log", () => {
  it.effect("has the words of an event apart from its facts, and both in one line for people", () =>
    Effect.gen(function*() {
      const lines: Array<LogLine> = []
      const proof = Effect.annotateLogs(Effect.logInfo("job is done"), { code: "ProofMade", subject: "block 7", seconds: 4.2, wei: 10n })
      yield* Effect.andThen(proof, Effect.logWarning("plain words")).pipe(withLog("Info", (line) => void lines.push(line)))
      assert.deepStrictEqual(lines.map(({ code, facts, message }) => ({ code, facts, message })), [
        { code: "ProofMade", message: "job is done", facts: { subject: "block 7", seconds: 4.2, wei: "10" } },
        { code: undefined, message: "plain words", facts: undefined }
      ])
      assert.match(plainLine(lines[0]!), /^1970-01-01T00:00:00Z INFO ProofMade: job is done \(subject block 7, seconds 4.2, wei 10\)$/)
      assert.match(plainLine(lines[1]!), /^\S+ WARN plain words$/)
    }))

  it("names a batch once in text, and keeps the fact `block` in JSON", () => {
    const [text, json] = [process.stderr, process.stdout].map((stream) => vi.spyOn(stream, "write").mockReturnValue(true))
    onTestFinished(() => void vi.restoreAllMocks())
    const event = logEvent("CheckpointRegistered", "checkpoint is on L1", { block: 7, batch: 7 })
    for (const isJson of [false, true]) Effect.runSync(withServerLog(isJson)(event))
    assert.match(text.mock.calls.join(""), /on L1 \(batch 7\)\n/)
    assert.match(json.mock.calls.join(""), /"block":7/)
  })
})
