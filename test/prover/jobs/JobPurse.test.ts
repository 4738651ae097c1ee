import { Clock, Effect } from "effect"
import { expect } from "vitest"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { makeJobPurse } from "../../../src/prover/jobs/JobPurse.ts"
import { virtual } from "../../laboratory/simulation/virtual.ts"

/** The milliseconds from an attempt's start until its purchase reaches a STAND-IN book. */
const boughtAfter = Effect.fnUntraced(function*(kind) {
  const began = yield* Clock.currentTimeMillis
  const times = []
  const add = () => Effect.as(Effect.map(Clock.currentTimeMillis, (now) => times.push(now - began)), { _tag: "Stored" })
  const purse = yield* makeJobPurse({ latest: () => Effect.undefined, add }, undefined, {
    id: "a job",
    kind,
    input: new Uint8Array()
  })
  yield* purse.buy("an order", 1n)
  return times
})

virtual("OC-8: a host waits for a collision to show before it buys a block or a merge", () =>
  Effect.gen(function*() {
    const { grace } = defaultHintRules
    expect(yield* Effect.forEach(["block", "merge", "submission"], boughtAfter)).toEqual([[grace], [grace], [0]])
  }))
