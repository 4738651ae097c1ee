import { assert } from "@effect/vitest"
import { Duration, Effect, Option, Stream } from "effect"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { minute, said, until, defaultWorldOf } from "./world.ts"

const account = simulatedAccount(1)
const ledger = { length: 273, checkpointInterval: 273 }

virtual("ST-2: a checkpoint that no update reaches raises an alarm", () =>
  Effect.gen(function*() {
    yield* until("a checkpoint", Effect.map(said("CheckpointRegistered"), (all) => all.length > 1), {
      every: 1_000 * minute
    })
    const operator = yield* makeOperator({ name: "alice", account, proofs: { mergeTime: Duration.minutes(1) } })
    yield* operator.start
    yield* pass(minute)
    const alarms = Option.getOrThrow(yield* Stream.runHead(operator.alarms.changes))
    const alarm = alarms.find(({ cause }) => cause._tag === "CheckpointTooFar")
    assert.deepInclude(alarm?.cause, { distance: 273, maxBlocks: 16, maxHeaders: 256 })
  }).pipe(Effect.provide(defaultWorldOf("too far", { ledger, provers: [account] }))))
