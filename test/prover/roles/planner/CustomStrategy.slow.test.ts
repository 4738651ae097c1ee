/** A program's strategy function in whole nodes. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { TestClock } from "effect/testing"
import { TestRollup } from "../../../../src/testing/index.ts"

const recommended = (jobs) => jobs.filter(({ isRecommended }) => isRecommended)

/** Led runs bypass a custom strategy. */
const openRace = { rollup: { market: "none" } }

const story = (name, options, steps) =>
  it.effect(name, () => Effect.provide(Effect.flatMap(TestRollup, Effect.fnUntraced(steps)), TestRollup.layer(options)))

const codesOf = (prover) => Effect.map(prover.alarms, (alarms) => alarms.map(({ code }) => code))

/** Unequal provers that merge, of which one dies in the middle of its work. Each run has a clock of its own. */
const outcomeOf = (seed, options) =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const alice = yield* rollup.startProver("alice", { ...options, workers: 2 })
    const bob = yield* rollup.startProver("bob", { ...options, provingTime: "25 seconds" })
    const carol = yield* rollup.startProver("carol", options)
    yield* rollup.makeBlocks(12)
    yield* TestClock.adjust("35 seconds")
    yield* carol.stop
    yield* rollup.makeBlocks(8)
    yield* TestClock.adjust("5 minutes")
    assert.strictEqual(yield* rollup.tip, 20)
    return { updates: yield* rollup.updates, credits: yield* Effect.forEach([alice, bob, carol], rollup.creditOf) }
  }).pipe(
    Effect.provide(TestRollup.layer({ ...openRace, seed, mergeTime: "7 seconds" })),
    Effect.provide(TestClock.layer(), { local: true })
  )

it.effect.each(["1", "2", "3", "4", "5"])(
  "a function that returns the recommended jobs changes nothing, with the seed %s",
  (seed) =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* outcomeOf(seed, { strategy: recommended }), yield* outcomeOf(seed, {}))
    })
)

story("the function sees gas, pay and claims, and the status shows it", openRace, function*(rollup) {
  const offers = []
  const alice = yield* rollup.startProver("alice", {
    strategy: (jobs) => (offers.push(...jobs), []),
    settling: { redundancy: false }
  })
  const bob = yield* rollup.startProver("bob")
  // Alice believes Bob's hints once she has seen him register.
  yield* TestClock.adjust("30 seconds")
  yield* rollup.makeBlocks(4, { proverGas: 300_000n })
  yield* TestClock.adjust("3 minutes")

  assert.strictEqual(yield* rollup.tip, 4)
  assert.strictEqual((yield* rollup.creditOf(alice)).leaf, 0n)
  const claimed = [1, 2, 3, 4].map((block) =>
    offers.find(({ claimedBy, to }) => to === block && claimedBy.includes(bob.account))
  )
  assert.deepInclude(claimed[0], { kind: "block", from: 0, proverGas: 300_000n })
  // The submitter's gas refund costs the blocks' provers about a hundredth.
  const expected = claimed.reduce((sum, { pay }) => sum + pay, 0n)
  assert.approximately(Number((yield* rollup.creditOf(bob)).leaf) / Number(expected), 0.99, 0.01)
  assert.isTrue((yield* alice.status).work.hasCustomStrategy)
  assert.isFalse((yield* bob.status).work.hasCustomStrategy)
})

story("a job that is taken against a claim does not yield to that peer", openRace, function*(rollup) {
  const alice = yield* rollup.startProver("alice", {
    strategy: (jobs) => jobs.filter(({ claimedBy }) => claimedBy.length > 0)
  })
  yield* rollup.startProver("bob", { provingTime: "1 minute" })
  yield* rollup.makeBlocks(1)
  for (let second = 0; (yield* alice.status).chain.provenTo.number === 0; second++) {
    assert.isBelow(second, 40, "Alice's proof comes long before Bob's")
    yield* TestClock.adjust("1 second")
  }
})

story("the function is not offered a block below the reservation price", openRace, function*(rollup) {
  const alice = yield* rollup.startProver("alice", {
    strategy: () => assert.fail("it was asked"),
    work: { reservationPrice: "1 ETH" }
  })
  yield* rollup.makeBlocks(4)
  yield* TestClock.adjust("1 minute")
  assert.match((yield* alice.status).work.idle, /reservation price/)
  assert.notInclude(yield* codesOf(alice), "StrategyFailing")
})

story("after an empty answer, the node asks again without any news", openRace, function*(rollup) {
  let isWilling = false
  const alice = yield* rollup.startProver("alice", { strategy: (jobs) => isWilling ? jobs : [] })
  yield* rollup.makeBlocks(4)
  yield* TestClock.adjust("1 minute")
  assert.match((yield* alice.status).work.idle, /the strategy function did not choose it/)
  yield* rollup.l1.stop
  isWilling = true
  yield* TestClock.adjust("13 seconds")
  assert.strictEqual((yield* alice.status).chain.provenTo.number, 1)
})

story(
  "led runs bypass the function",
  {},
  function*(rollup) {
    const alice = yield* rollup.startProver("alice", { strategy: () => [] })
    // The node books its run first.
    yield* TestClock.adjust("2 minutes")
    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("5 minutes")
    assert.strictEqual(yield* rollup.tip, 4)
    assert.isTrue((yield* rollup.creditOf(alice)).leaf > 0n)
  }
)

story("a node whose function refuses everything still makes its redundant proofs", openRace, function*(rollup) {
  const alice = yield* rollup.startProver("alice", { strategy: () => [], settling: { when: "turns" } })
  yield* rollup.startProver("bob", { registered: false })
  yield* rollup.makeBlocks(4)
  yield* TestClock.adjust("10 minutes")
  const { leaf, redundancy } = yield* rollup.creditOf(alice)
  assert.deepStrictEqual([leaf, redundancy > 0n], [0n, true])
})

const faulty = {
  "throws": [() => assert.fail("no price feed"), /no price feed/],
  "throws something that is no error": [() => {
    throw Object.assign(Object.create(null), { why: "no price feed" })
  }, /no price feed/],
  "returns a job that was not offered": [
    ([job]) => [job, { ...job, from: 98, to: 99 }],
    /not offered: block from 98 to 99/
  ],
  "returns a promise that fails": [async () => assert.fail("late"), /returned a promise/],
  "returns nothing": [() => {}, /no array of jobs/]
}
for (const [fault, [answer, reason]] of Object.entries(faulty)) {
  story(`a function that ${fault} starts nothing, and has an alarm until it works`, openRace, function*(rollup) {
    let strategy = answer
    const alice = yield* rollup.startProver("alice", { strategy: (jobs) => strategy(jobs) })
    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("1 minute")
    assert.strictEqual((yield* alice.status).chain.provenTo.number, 0)
    assert.match((yield* alice.alarms).find(({ code }) => code === "StrategyFailing").message, reason)

    // Copies and repeats are no faults.
    strategy = (jobs) => [...jobs.map((job) => ({ ...job })), ...jobs.splice(0)]
    yield* TestClock.adjust("3 minutes")
    assert.strictEqual(yield* rollup.tip, 4)
    assert.isEmpty(yield* codesOf(alice))
  })
}

story("a strategy's name is refused in the place of the function", openRace, function*(rollup) {
  const { message } = yield* Effect.flip(rollup.startProver("alice", { strategy: "greedy" }))
  assert.match(message, /belongs in `work\.strategy`/)
})

story("a function that declines is asked about the same jobs once a minute", openRace, function*(rollup) {
  let calls = 0
  yield* rollup.startProver("alice", { strategy: () => (calls++, []) })
  yield* rollup.makeBlocks(4)
  yield* TestClock.adjust("1 minute")
  calls = 0
  yield* TestClock.adjust("5 minutes")
  assert.closeTo(calls, 5, 1)
})

story("a slow function raises the alarm, and its answer counts", openRace, function*(rollup) {
  const blockThread = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
  const alice = yield* rollup.startProver("alice", { strategy: (jobs) => (blockThread(), jobs) })
  yield* rollup.makeBlocks(1)
  yield* TestClock.adjust("30 seconds")
  assert.strictEqual((yield* alice.status).chain.provenTo.number, 1)
  assert.match((yield* alice.alarms).find(({ code }) => code === "StrategyFailing").message, /is slow.* took \d+ ms/)
})

story("a prover's busy time follows a proving time that depends on the gas", openRace, function*(rollup) {
  const alice = yield* rollup.startProver("alice", { provingTime: (gas) => Number(gas) / 10 })
  yield* rollup.makeBlocks(3, { proverGas: 100_000n })
  yield* rollup.makeBlocks(1, { proverGas: 500_000n })
  yield* TestClock.adjust("3 minutes")
  assert.strictEqual(Duration.toSeconds(yield* alice.busyTime), 3 * 10 + 50)
})

story(
  "a proving time that is no duration for some gas is refused, and the error names that gas",
  {},
  function*(rollup) {
    const mistakes = [() => "soon", () => NaN, (gas) => gas / 30_000n, (gas) => Number(gas) - 50_000]
    for (const [place, provingTime] of mistakes.entries()) {
      const refused = yield* Effect.flip(rollup.startProver(`bob-${place}`, { provingTime }))
      assert.match(refused.message, /`provingTime\(1n\)`: give a duration/)
    }

    const alice = yield* rollup.startProver("alice", { provingTime: (gas) => gas > 1n ? "soon" : 0 })
    yield* rollup.makeBlocks(1, { proverGas: 500_000n })
    yield* TestClock.adjust("3 minutes")
    assert.match(
      (yield* alice.alarms).map(({ message }) => message).join(),
      /`provingTime\(500000n\)`: give a duration/
    )
  }
)
