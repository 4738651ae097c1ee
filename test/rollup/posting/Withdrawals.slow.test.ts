import { assert } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { test, wait } from "../validator/committee.ts"
import { batchesUpTo } from "../validator/model.ts"
import { openPoster } from "./committeePoster.ts"

/** Leaves a payment and the registrations up to a batch in the mempool, below the price of gas. */
const leavePending = function*(committee, final, offeredAt = 1n) {
  const poster = yield* openPoster(committee)
  yield* poster.setPrice(offeredAt)
  yield* committee.after(5, { final })
  // The price jumps between the offer and the next block.
  while ((yield* Clock.currentTimeMillis) % 12_000 > 1_000) yield* wait(0.5)
  yield* poster.start()
  while ((yield* poster.pending) === 0) yield* wait(0.1)
  yield* poster.setPrice(150n)
  yield* wait(5)
  assert.isAtLeast(yield* poster.pending, 2)
  return poster
}

/** Lets gas become cheap, and expects only checkpoints and fees of the chain as it is now. */
const expectChain = function*({ chain: { final, fork } }, poster, last) {
  yield* poster.setPrice(1n)
  yield* wait(120)
  const batches = batchesUpTo(final, fork)
  const registered = yield* poster.registered
  for (const { blockHash, number } of registered) assert.strictEqual(blockHash, batches[number]?.header.hash)
  assert.strictEqual(registered.at(-1)?.number ?? 0, last)
  assert.strictEqual(yield* poster.paid, batches[last].totals.fees)
  assert.strictEqual(yield* poster.pending, 0)
}

test(
  "a certificate that waits for cheaper gas is not sent once the validators have dropped its batch",
  function*(committee) {
    const poster = yield* openPoster(committee)
    yield* poster.setPrice(150n)
    yield* poster.start()
    yield* committee.after(20, { final: 2 })
    assert.match(poster.log.join(), /gas is cheaper/)
    yield* committee.after(90, { final: 4, fork: 2 })
    yield* expectChain(committee, poster, 4)
    assert.notInclude(yield* poster.included, "nothing")
  },
  { size: 4 }
)

for (const isRestarted of [false, true]) {
  for (
    const [what, before, changes, seconds, last] of [
      ["the validators have replaced its batch", 2, { final: 4, fork: 2 }, 60, 4],
      ["their nodes contradict it, before they replace it", 2, { final: 4, fork: 2 }, 10, 4],
      ["the chain is now shorter, and has no batch with that number", 2, { final: 1, fork: 1 }, 60, 1],
      ["only the last of several is dropped", 8, { final: 7, fork: 7 }, 60, 7]
    ]
  ) {
    test(
      `a pending registration is cancelled ${isRestarted ? "after a restart " : ""}if ${what}`,
      function*(committee) {
        const poster = yield* leavePending(committee, before)
        if (isRestarted) yield* poster.stop
        yield* committee.after(seconds, changes)
        if (isRestarted) yield* Effect.andThen(poster.start(), wait(5))
        yield* expectChain(committee, poster, last)
        assert.match(poster.log.join(), /cancelling the withdrawn checkpoint of block \d: empty transactions take/)
      }
    )
  }
}

test("a registration that was offered near the fee limit leaves room for its cancellation", function*(committee) {
  const poster = yield* leavePending(committee, 2, 80n)
  yield* committee.after(60, { final: 4, fork: 2 })
  yield* expectChain(committee, poster, 4)
})

test("validators that are silent, or whose nodes are down, withdraw nothing", function*(committee, ...members) {
  const poster = yield* leavePending(committee, 2)
  for (const member of members.slice(0, 2)) yield* member.stop()
  yield* committee.after(120, { isDown: true })
  yield* poster.start()
  yield* wait(120)
  yield* expectChain(committee, poster, 2)
  assert.deepStrictEqual(yield* poster.included, ["fund", "checkpoint"])
}, { size: 4 })

test(
  "a certificate is sent when gas is cheaper, although its signers are silent by then",
  function*(committee, member) {
    const poster = yield* openPoster(committee)
    yield* poster.setPrice(150n)
    yield* poster.start()
    yield* committee.after(20, { final: 2 })
    yield* member.stop()
    yield* wait(30)
    yield* expectChain(committee, poster, 2)
  }
)

test("one validator of four cancels nothing", function*(committee, forked) {
  const poster = yield* leavePending(committee, 2)
  Object.assign(forked.node, { final: 4, fork: 2 })
  yield* wait(90)
  yield* expectChain(committee, poster, 2)
  assert.deepStrictEqual(yield* poster.included, ["fund", "checkpoint"])
}, { size: 4 })
