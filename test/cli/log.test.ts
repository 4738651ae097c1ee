import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type LogLine, plainLine, withLog } from "../../src/cli/log.ts"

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
})
