import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Reporter } from "../../../src/rollup/validator/Reporter.ts"

const settled = { header: { number: 2 }, height: 100 }

it.effect.each([
  { what: "goes on", from: undefined, oldest: 101 },
  { what: "restarts at a later block", from: 150, oldest: 101 },
  { what: "restarts with a new genesis", from: 1, oldest: 1 }
])("if the ledger $what, the oldest unsettled block is $oldest", ({ from, oldest }) =>
  Effect.gen(function*() {
    const newest = { header: { number: 3 }, height: 150, from }
    const store = { syncStatus: { newest }, at: () => Effect.succeed([settled, newest]) }
    const times = { finalAt: () => Effect.succeed(0) }
    const { report } = new Reporter({ store, times, alarms: { changes: Stream.empty }, providers: "" })
    assert.strictEqual((yield* report({ settled: 2, checkpointed: 2 })).oldest.height, oldest)
  }))
