/** A validator whose only L1 provider invents or omits logs. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { inventedEvent } from "../../laboratory/universe/providers/InventedEvents.ts"
import { refusal, test, wait } from "./committee.ts"
import { root } from "./model.ts"

const mine = (world, blocks) => Effect.repeat(Effect.andThen(world.l1.mine, wait(4)), { times: blocks - 1 })

test("an invented revert frees no number that it has signed", function*(world, validator) {
  yield* world.after(5, { final: 4 })
  yield* world.certify(4)
  yield* world.after(60, { fork: 3 })
  const blocks = yield* Effect.andThen(mine(world, 1), world.l1.blocks)
  const revert = inventedEvent("CheckpointsReverted", blocks.at(-1), blocks)
  validator.changeLogs = (events, from, to) =>
    from <= revert.at.block && revert.at.block <= to ? [...events, revert] : events
  yield* mine(world, 30)
  assert.include(yield* refusal(validator.sign(root.id, 4)), "it has signed another batch 4")
  assert.include(yield* validator.codes(), "L1Unreadable")
})

test(
  "it finds a checkpoint that its logs have lacked for 200 L1 blocks, and signs the next one",
  function*(world, validator) {
    yield* world.after(5, { final: 4 })
    validator.changeLogs = () => []
    yield* world.post(2)
    yield* mine(world, 200)
    validator.changeLogs = (events) => events
    yield* mine(world, 15)
    assert.strictEqual((yield* world.post(4)).number, 4)
    assert.isEmpty(yield* validator.codes())
  }
)
