/** What can go wrong in a rollup of `lignum/testing`. */
import { assert, describe } from "@effect/vitest"
import { Cause, Effect, Layer } from "effect"
import { TestClock, TestConsole } from "effect/testing"
import { TestRollup } from "../../src/testing/index.ts"
import { hashAndProver, systemOf, test } from "./testKit.ts"

const codesOf = (prover) => Effect.map(prover.alarms, (alarms) => alarms.map(({ code }) => code))

const settle = (rollup, time = "2 minutes") =>
  Effect.andThen(Effect.andThen(rollup.makeBlocks(4), TestClock.adjust(time)), rollup.tip)

const honest = systemOf(hashAndProver)

describe("ST-3: a forged proof earns nothing", () => {
  const forged = (id) => systemOf(() => "0x00", { id, time: "5 seconds", verify: () => Effect.void })

  test("if L1 has the rollup's system, even alone and under another name", function*(rollup) {
    const mallory = yield* rollup.startProver("mallory", { proofSystem: forged("forged") })
    assert.strictEqual(yield* settle(rollup), 0)
    assert.strictEqual((yield* mallory.status).chain.provenTo.number, 4)
    const alice = yield* rollup.startProver("alice")
    yield* TestClock.adjust("2 minutes")
    assert.strictEqual(yield* rollup.tip, 4)
    assert.deepStrictEqual(
      [(yield* rollup.creditOf(alice)).leaf > 0n, (yield* rollup.creditOf(mallory)).total],
      [true, 0n]
    )
  }, { proofSystem: honest })

  test("if an earlier prover has brought the system that it imitates", function*(rollup) {
    yield* rollup.startProver("alice", { proofSystem: honest })
    const mallory = yield* rollup.startProver("mallory", { proofSystem: forged("hashes") })
    assert.strictEqual(yield* settle(rollup, "5 minutes"), 4)
    // L1 may still pay Mallory for submitting Alice's proofs.
    assert.strictEqual((yield* rollup.creditOf(mallory)).leaf, 0n)
    assert.include((yield* TestConsole.logLines).join(), "L1 may trust this prover's own verifier")
  })
})

test("a prover with another program for the rollup's proofs is paid", function*(rollup) {
  const bob = yield* rollup.startProver("bob", { proofSystem: systemOf(hashAndProver, { time: "1 second" }) })
  assert.strictEqual(yield* settle(rollup, "1 minute"), 4)
  assert.isTrue((yield* rollup.creditOf(bob)).leaf > 0n)
  assert.match(
    (yield* Effect.flip(rollup.startProver("carol", { provingTime: "1 hour" }))).message,
    /a slower `proofSystem`/
  )
}, { proofSystem: honest })

test("a partition keeps a prover's proofs from the others until it heals", function*(rollup) {
  const idle = { provingTime: "1 hour" }
  const provers = [
    yield* rollup.startProver("alice"),
    yield* rollup.startProver("bob", idle),
    yield* rollup.startProver("carol", idle)
  ]
  const seen = Effect.forEach(
    provers,
    ({ status }) => Effect.map(status, ({ chain, peers }) => [chain.provenTo.number, peers.connected.length])
  )
  yield* rollup.partition(provers.slice(0, 2))
  yield* rollup.makeBlocks(1)
  yield* TestClock.adjust("90 seconds")
  assert.deepStrictEqual(yield* seen, [[1, 1], [1, 1], [0, 0]])
  yield* rollup.heal
  yield* TestClock.adjust("10 seconds")
  assert.deepStrictEqual(yield* seen, [[1, 2], [1, 2], [1, 2]])
})

for (const [server, code] of [["l1", "L1Unavailable"], ["ledger", "LedgerUnavailable"]]) {
  test(
    `while ${server} is stopped, provers raise an alarm and settle nothing, also one that starts then`,
    function*(rollup) {
      const alice = yield* rollup.startProver("alice")
      yield* rollup[server].stop
      const bob = yield* rollup.startProver("bob")
      assert.strictEqual(yield* settle(rollup, "6 minutes"), 0)
      for (const prover of [alice, bob]) assert.include(yield* codesOf(prover), code)
      yield* rollup[server].start
      yield* TestClock.adjust("3 minutes")
      assert.deepStrictEqual([yield* rollup.tip, yield* codesOf(alice), yield* codesOf(bob)], [4, [], []])
    }
  )
}

test("a reorganisation takes an update back, and the prover settles its blocks again", function*(rollup) {
  const alice = yield* rollup.startProver("alice")
  assert.strictEqual(yield* settle(rollup, "90 seconds"), 4)
  const { leaf } = yield* rollup.creditOf(alice)
  yield* rollup.reorganise(100)
  assert.deepStrictEqual([yield* rollup.tip, yield* rollup.updates, (yield* rollup.creditOf(alice)).total], [0, [], 0n])
  yield* TestClock.adjust("3 minutes")
  assert.deepStrictEqual([yield* rollup.tip, (yield* rollup.creditOf(alice)).leaf], [4, leaf])
  assert.deepStrictEqual((yield* alice.status).peers.registered, [alice.account])
})

const upgrades = [
  ["the modelled system's keys", undefined, undefined],
  ["the keys of the rollup's system", honest, undefined],
  ["the proof system", undefined, systemOf(({ blockHash }) => blockHash, { id: "second" })]
]

for (const [what, first, proofSystem] of upgrades) {
  test(`ST-10: after an upgrade of ${what}, a prover earns only once it has upgraded, too`, function*(rollup) {
    const alice = yield* rollup.startProver("alice")
    assert.strictEqual(yield* settle(rollup, "90 seconds"), 4)
    yield* rollup.upgrade({ proofSystem })
    assert.strictEqual(yield* settle(rollup, "3 minutes"), 4)
    assert.include(yield* codesOf(alice), "ProofsNotTaken")
    yield* alice.upgrade
    yield* TestClock.adjust("5 minutes")
    assert.deepStrictEqual([yield* rollup.tip, yield* codesOf(alice)], [8, []])
  }, { proofSystem: first })
}

test("a prover that starts after an upgrade has the new keys", function*(rollup) {
  yield* rollup.upgrade()
  yield* rollup.startProver("alice")
  assert.strictEqual(yield* settle(rollup), 4)
})

test("a wrong fault gets an error that names the mistake", function*(rollup) {
  const alice = yield* rollup.startProver("alice")
  yield* rollup.upgrade()
  const cases = [
    [rollup.partition(alice), /takes lists of this rollup's provers/],
    [rollup.partition(["alice"]), /takes lists of this rollup's provers/],
    [rollup.partition([alice], [alice]), /names a prover twice/],
    [rollup.reorganise(0), /cannot replace 0 blocks of L1: give a whole number/],
    [rollup.reorganise(1), /they have an upgrade/],
    [rollup.upgrade({ system: honest }), /system: there is no such field/],
    [rollup.upgrade({ proofSystem: Layer.effectDiscard(Effect.fail(new Error("no keys"))) }), /no keys/],
    [Layer.build(TestRollup.layer({ proofSystem: "groth16" })), /proofSystem: .*a layer/]
  ]
  for (const [effect, message] of cases)
    assert.match(Cause.squash(yield* Effect.flip(Effect.sandbox(effect))).message, message)
})
