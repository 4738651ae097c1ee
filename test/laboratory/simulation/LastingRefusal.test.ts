/** A step that L1 keeps refusing does not fail in silence, although updates go on. */
import { assert } from "@effect/vitest"
import { Duration, Effect, Option, Stream } from "effect"
import { CallRefused } from "../../../src/chains/l1/L1.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { deedsOf, until, defaultWorldOf } from "./world.ts"

const account = simulatedAccount(1)

virtual("a claim that is refused for ten minutes raises an alarm, which ends by itself", () =>
  Effect.gen(function*() {
    let refuses = true
    const provider = (l1) => ({
      ...l1,
      dryRun: (call) =>
        refuses && call.kind === "claim" ? Effect.fail(new CallRefused({ error: "no ether, please" })) : l1.dryRun(call)
    })
    const settling = { blocksPerUpdate: 2, redundancy: false, profitableOnly: false }
    const node = yield* makeOperator({ name: "a", account, provider, settling, auditing: { claimAtLeast: 1n } })
    const alarms = Effect.map(
      Stream.runHead(node.alarms.changes),
      (all) => Option.getOrThrow(all).map(({ message }) => message)
    )
    yield* node.start
    yield* until("the update", Effect.map(deedsOf(account), (deeds) => deeds.includes("update to 2")), {
      every: "10 seconds"
    })
    yield* pass("8 minutes")
    assert.isEmpty(yield* alarms)
    yield* pass("7 minutes")
    assert.deepStrictEqual(yield* alarms, [
      "the node cannot claim its credit: L1 would refuse the call: no ether, please"
    ])
    refuses = false
    yield* pass("5 minutes")
    assert.isEmpty(yield* alarms)
  }).pipe(
    Effect.provide(
      defaultWorldOf("refused claim", {
        ledger: { blockTime: Duration.minutes(1), length: 2 },
        chain: { emptyBlocks: Duration.seconds(12) }
      })
    )
  ))
