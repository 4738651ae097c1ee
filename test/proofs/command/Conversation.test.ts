// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Duration } from "effect"
import { Conversation } from "../../../src/proofs/command/Conversation.ts"

it("a command's time for a proof begins again when its progress rises, and only then", () => {
  const conversation = new Conversation({ keys: "keys", timeouts: {} }, 0)
  conversation.hear(JSON.stringify({ ready: true }), 0)
  const id = conversation.open(
    "prove",
    { within: Duration.seconds(10), remark: "" },
    { onAnswer: () => {}, onProgress: () => {} },
    0
  )
  const deadlines = [0.1, 0.1, 0.05, 0.2].map((progress, i) => {
    conversation.hear(JSON.stringify({ id, progress }), 1_000 * (i + 1))
    return conversation.deadline.at
  })
  assert.deepStrictEqual(deadlines, [11_000, 11_000, 11_000, 14_000])
})
