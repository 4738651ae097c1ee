/** `lignum/testing`, beyond what `examples/testing` shows. */
import { assert, describe, it } from "@effect/vitest"
import { Cause, Clock, Effect, Fiber, Layer, Logger, References, Stream } from "effect"
import { TestClock } from "effect/testing"
import { join } from "node:path"
import { hexToBytes, keccak256, stringToHex, toHex } from "viem"
import { StateRoot, toHex32 } from "../../src/domain/index.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { bundledProofs, mergedProofs, ProofInvalid, ProofSystem, ProvingFailed } from "../../src/prover/index.ts"
import { TestRollup } from "../../src/testing/index.ts"
import { test } from "./testKit.ts"

const asText = (value: unknown): string =>
  JSON.stringify(value, (_, each) => typeof each === "bigint" ? `${each}` : each)

describe("a seed", () => {
  /**
   * Two provers' events and log, with their times. With `stalls`, the machine stands still after each proof of a block.
   */
  const run = (seed: string, stalls = false) => {
    const seen: Array<string> = []
    const logger = Logger.make(({ date, fiber, message }) => {
      // `TestClock` gives up waiting for fibers after a second.
      const { subject } = fiber.getRef(References.CurrentLogAnnotations)
      if (stalls && /^the proof of block \d$/.test(subject))
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_200)
      if (!/TestClock|clock/.test(String(message))) seen.push(asText([date.getTime(), message]))
    })
    return Effect.gen(function*() {
      const rollup = yield* TestRollup
      const provers = [yield* rollup.startProver("alice"), yield* rollup.startProver("bob")]
      const follow = ({ events }) =>
        Stream.runCollect(Stream.mapEffect(events, (event) => Effect.map(Clock.currentTimeMillis, (at) => [at, event])))
      const followers = yield* Effect.forEach(provers, (prover) => Effect.forkDetach(follow(prover)))
      yield* rollup.makeBlocks(4)
      yield* TestClock.adjust("25 seconds")
      yield* provers[0].crash("settler")
      yield* TestClock.adjust("2 minutes")
      assert.strictEqual(yield* rollup.tip, 4)
      return followers
    }).pipe(
      Effect.provide(TestRollup.layer({ seed, mergeTime: "5 seconds" })),
      // The streams end with the rollup.
      Effect.flatMap(Fiber.joinAll),
      Effect.map((events) => ({ log: seen, events: events.flat().map(asText) })),
      Effect.provide([Layer.fresh(TestClock.layer()), Logger.layer([logger])])
    )
  }

  it.live("gives the same events and the same log, also on a machine that stalls, and another seed does not", () =>
    Effect.gen(function*() {
      const first = yield* run("one")
      assert.isAbove(first.events.length, 50)
      assert.isAbove(first.log.length, 15)
      assert.deepStrictEqual(yield* run("one", true), first)
      assert.notDeepEqual((yield* run("two")).events, first.events)
    }))
})

describe("a proof system of the test's own", () => {
  const limits = { verifyingKeys: toHex32(1n), workers: 1, maxBlocks: 16, maxHeaders: 16 }
  const hashOf = (statement: unknown) => keccak256(stringToHex(asText(statement)))
  const expect = (holds: boolean) =>
    holds ? Effect.void : Effect.fail(new ProofInvalid({ reason: "it is another hash" }))

  /** Proves that a block's state root is the number in its witness. */
  const single = Layer.effect(
    ProofSystem,
    bundledProofs({
      ...limits,
      id: "hashes",
      prove: ({ blockHash }, { data, header }) => {
        const wrong = new ProvingFailed({
          subject: `block ${header.number}`,
          reason: "its root is wrong",
          retry: false
        })
        return header.stateRoot === toHex32(BigInt(data.counter))
          ? Effect.delay(Effect.succeed(hashOf(blockHash)), "5 seconds")
          : wrong
      },
      verify: ({ proof, statement }) => expect(proof === hashOf(statement.blockHash)),
      encode: () => Effect.succeed("0x01")
    })
  )

  test("gets the test's witnesses, and settles up to the first that it refuses", function*(rollup) {
    const alice = yield* rollup.startProver("alice", { proofSystem: single })
    for (const [root, counter] of [[1, 1], [2, 2], [3, 3], [4, 0]]) {
      yield* rollup.makeBlocks(1, { stateRoot: StateRoot.make(toHex32(BigInt(root))), data: { counter } })
    }
    yield* TestClock.adjust("5 minutes")
    // The update ends before the checkpoint, so its proof covers ancestry, too.
    assert.strictEqual(yield* rollup.tip, 3)
    assert.strictEqual((yield* alice.status).work.quarantined, 1)
    assert.strictEqual((yield* alice.earnings).credited, (yield* rollup.creditOf(alice)).total)
    assert.isNotEmpty(yield* alice.alarms)
  })

  const prove = ({ work }) => Effect.delay(Effect.succeed(hexToBytes(hashOf(work))), "5 seconds")
  const merging = Layer.effect(
    ProofSystem,
    mergedProofs({
      ...limits,
      id: "merged-hashes",
      prove,
      merge: ({ statement }) => prove(statement),
      verify: ({ proof, statement }) => expect(toHex(proof) === hashOf(statement.work)),
      encode: () => Effect.succeed("0x01")
    })
  )

  test("is paid for merges", function*(rollup) {
    const provers = yield* Effect.forEach(
      ["alice", "bob"],
      (name) => rollup.startProver(name, { proofSystem: merging })
    )
    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("5 minutes")
    assert.strictEqual(yield* rollup.tip, 4)
    const credits = yield* Effect.forEach(provers, rollup.creditOf)
    assert.deepStrictEqual(
      [credits.every(({ leaf }) => leaf > 0n), credits.some(({ merge }) => merge > 0n)],
      [true, true]
    )
  })
})

test("a team's rollup.json gives the first state, the size of updates, and refunds of gas", function*(rollup) {
  assert.match((yield* rollup.head).stateRoot, /^0x11fa50cc/)
  const alice = yield* rollup.startProver("alice")
  yield* rollup.makeBlocks(2)
  yield* TestClock.adjust("1 minute")
  assert.strictEqual(yield* rollup.tip, 2)
  assert.isTrue((yield* rollup.creditOf(alice)).refund > 0n)
  assert.deepStrictEqual(yield* alice.alarms, [])
}, { rollup: join(packageRoot, "examples/bridge/rollup.json") })

test("a file with settleWithin has the sizes of the join.json beside it", function*(rollup) {
  yield* rollup.makeBlocks(1)
  assert.strictEqual((yield* rollup.head).proverGasUsed, 45_000n)
}, { rollup: join(import.meta.dirname, "configured/rollup.json") })

test("some fields as a value change the protocol's times", function*(rollup) {
  yield* rollup.makeBlocks(4)
  yield* TestClock.adjust("11 minutes")
  assert.deepStrictEqual(yield* rollup.turn, { holder: null, endsAt: (12 + 10 * 60 + 30 * 60) * 1_000 })
}, { rollup: { parameters: { idleFallback: "10 minutes" } } })

test(
  "a prover answers while the clock stands still: at its start, after a crash, and when it is stopped",
  function*(rollup) {
    const alice = yield* rollup.startProver("alice")
    const states = Effect.map(alice.status, ({ node }) => new Set(node.roles.map(({ state }) => state)))
    assert.strictEqual((yield* alice.earnings).credited, 0n)
    assert.notInclude(Object.values(yield* alice.status), null)
    assert.lengthOf(yield* Stream.runCollect(Stream.take(alice.events, 1)), 1)
    yield* alice.crash("settler")
    assert.hasAllKeys(yield* states, ["running", "waiting"])
    yield* alice.stop
    assert.hasAllKeys(yield* states, ["stopped"])
    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("10 minutes")
    yield* alice.start
    assert.hasAllKeys(yield* states, ["running"])
    yield* TestClock.adjust("2 minutes")
    assert.strictEqual((yield* alice.status).chain.tip.number, 4)
    assert.deepStrictEqual(yield* alice.alarms, [])
  }
)

test("bad input gets an error that names it", function*(rollup) {
  const alice = yield* rollup.startProver("alice")
  const built = (options) => Effect.scoped(Layer.build(TestRollup.layer(options)))
  const cases = [
    [rollup.startProver("alice"), /has a prover of this name/],
    [rollup.startProver("bob", { settling: { patience: "soon" } }), /prover bob: settling\.patience/],
    [rollup.startProver("bob", { worker: 2 }), /worker: there is no such field.*workers/],
    [rollup.startProver("bob", { provingTime: "soon" }), /provingTime/],
    [rollup.makeBlocks(1.5), /cannot make 1\.5 blocks/],
    [rollup.makeBlocks(1, { proverGas: 1_000_001n }), /from 0 to 1000000/],
    [rollup.setGasPrice(5), /must be a bigint/],
    [alice.crash("prover"), /no role "prover": name one of checkpoint-watcher/],
    [built({ rollup: "absent.json" }), /absent\.json: the file does not exist/],
    [built({ rollup: { parameters: { turnLength: "5" } } }), /parameters\.turnLength/],
    [built({ mergeTime: "soon" }), /mergeTime/],
    [built({ mergeTime: Infinity }), /mergeTime/],
    [built({ mergetime: "1 minute" }), /mergetime: there is no such field.*mergeTime/],
    [built("rollup.json"), /options of `TestRollup\.layer`: Expected fields/],
    [rollup.startProver({ workers: 2 }), /give the prover a name/],
    [rollup.startProver(""), /give the prover a name/],
    [rollup.startProver("bob", null), /prover bob: Expected fields/],
    [rollup.startProver("bob", { provingtime: "1 minute" }), /no such field.*provingTime/],
    [rollup.startProver("bob", { provingTime: -1 }), /provingTime/],
    [rollup.startProver("bob", { proofSystem: Effect.void }), /proofSystem: .*a layer/],
    [rollup.makeBlocks(4n), /cannot make 4n blocks/],
    [rollup.makeBlocks(1, { gas: 1n }), /gas: there is no such field/],
    [rollup.makeBlocks(1, { proverGas: 5 }), /must be a bigint/],
    [rollup.makeBlocks(1, { stateRoot: "0x1" }), /stateRoot: .*64/],
    [rollup.makeBlocks(1, { data: { counter: 1n } }), /data: .*JSON/],
    [rollup.creditOf(alice.account), /takes a prover/]
  ]
  for (const [effect, message] of cases)
    assert.match(Cause.squash(yield* Effect.flip(Effect.sandbox(effect))).message, message)
  yield* rollup.startProver("bob")
})

test("OC-7: with led runs, a node's status shows its booking and the next leader", function*(rollup) {
  const alice = yield* rollup.startProver("alice")
  yield* rollup.makeBlocks(1)
  yield* TestClock.adjust("2 minutes")
  const { node, settling } = yield* alice.status
  assert.strictEqual(settling.leading.own.leader, node.account)
  assert.deepStrictEqual(settling.leading.next, settling.leading.own)
}, { rollup: { market: { highestBaseFee: "100 gwei", ledRuns: true } } })
