import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { confirmedRebuild } from "../../src/rollup/sequencer/ConfirmedRebuild.ts"

/** What becomes of each revert in the logs. A revert is its generation and its tip's number. */
const outcomes = Effect.fnUntraced(function*(logged, newest) {
  const reverts = logged.map(([generation, number]) => ({ event: { generation }, tip: { number, hash: `${number}` } }))
  const rebuild = confirmedRebuild({
    present: Effect.succeed({ block: { number: 100 }, reverts }),
    newestRevert: () => Effect.succeed({ generation: newest[0], tip: newest[1] }),
    rebuild: () => Effect.succeed(true)
  })
  const follow = ({ event, tip }) =>
    Effect.timeoutOrElse(Effect.map(rebuild({ ...event, tip }), (rebuilt) => rebuilt ? "followed" : "passed over"), {
      duration: "2 seconds",
      orElse: () => Effect.succeed("waits")
    })
  const fiber = yield* Effect.forkChild(Effect.forEach(reverts, follow))
  yield* TestClock.adjust("1 minute")
  return yield* Fiber.join(fiber)
})

describe("CP-4: a revert in the logs", () => {
  for (
    const [name, logged, newest, expected] of [
      ["is followed if it is the registry's newest", [[1, 8]], [1, 8], ["followed"]],
      ["waits if the registry has none", [[1, 8]], [0, 0], ["waits"]],
      ["waits if the registry has another tip", [[1, 9]], [1, 8], ["waits"]],
      ["is passed over if it claims an older generation", [[2, 8], [1, 20]], [2, 8], ["followed", "passed over"]],
      ["does not hold up a later one if it is invented", [[5, 4], [1, 8]], [1, 8], ["passed over", "followed"]]
    ]
  ) { it.effect(name, () => Effect.map(outcomes(logged, newest), (all) => assert.deepStrictEqual(all, expected))) }
})
