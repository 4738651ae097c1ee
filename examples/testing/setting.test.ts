/**
 * How lignum's provers settle a rollup, as six tests. The nodes are real. L1, the ledger, the network and the proofs
 * are models, so hours pass in seconds. That can exceed vitest's default time limit, so each test has its own.
 */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { TestRollup } from "lignum/testing"

/** A rollup has led runs and a settlement fund by default. The design's own mechanism has neither. */
const design = { market: "none", parameters: { signalStep: 1.25 } } as const

it.effect("provers merge each other's proofs", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const alice = yield* rollup.startProver("alice")
    const bob = yield* rollup.startProver("bob")

    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("5 minutes")

    // One merged proof has settled all four blocks, and both provers have worked on it.
    assert.deepStrictEqual((yield* rollup.updates).map(({ from, to }) => [from, to]), [[0, 4]])
    const credits = [yield* rollup.creditOf(alice), yield* rollup.creditOf(bob)]
    assert.isTrue(credits.every(({ leaf }) => leaf > 0n))
    assert.isTrue(credits.some(({ merge }) => merge > 0n))
  }).pipe(Effect.provide(TestRollup.layer({ rollup: design, mergeTime: "20 seconds" }))), 120_000)

it.effect("the first to L1 is paid", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const alice = yield* rollup.startProver("alice")
    const bob = yield* rollup.startProver("bob")

    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("5 minutes")

    // Both had all proofs, and either could have sent the update.
    const [update] = yield* rollup.updates
    const [first, second] = update?.submitter === alice.account ? [alice, bob] : [bob, alice]
    assert.isTrue((yield* rollup.creditOf(first)).submission > 0n)
    assert.strictEqual((yield* rollup.creditOf(second)).submission, 0n)
    assert.isTrue((yield* rollup.creditOf(second)).leaf > 0n, "the proofs of the second are paid all the same")
  }).pipe(Effect.provide(TestRollup.layer({ rollup: design }))), 120_000)

it.effect("turns begin after five idle hours, and not before", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const alice = yield* rollup.startProver("alice", { settling: { when: "turns" } })

    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("299 minutes")
    assert.isNull(yield* rollup.turn)
    assert.strictEqual(yield* rollup.tip, 0)

    yield* TestClock.adjust("3 minutes")
    assert.strictEqual((yield* rollup.turn)?.holder, alice.account)
    assert.strictEqual(yield* rollup.tip, 4)
    assert.isTrue((yield* rollup.creditOf(alice)).bounty > 0n)
  }).pipe(Effect.provide(TestRollup.layer())), 120_000)

it.effect("a redundant proof is paid within the hour, and not after", () =>
  Effect.gen(function*() {
    /** Alice settles four blocks while Bob is away. He is the only registered prover, so the second proof is his. */
    const paidAfter = (minutes: number) =>
      Effect.gen(function*() {
        const rollup = yield* TestRollup
        yield* rollup.startProver("alice", { registered: false })
        const bob = yield* rollup.startProver("bob")
        yield* bob.stop

        yield* rollup.makeBlocks(4)
        yield* TestClock.adjust(`${minutes} minutes`)
        yield* bob.start
        yield* TestClock.adjust("5 minutes")
        return (yield* rollup.creditOf(bob)).redundancy
      }).pipe(Effect.provide(TestRollup.layer({ rollup: design })))

    assert.isTrue((yield* paidAfter(55)) > 0n)
    assert.strictEqual(yield* paidAfter(62), 0n)
  }), 120_000)

it.effect("active provers raise the price", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const before = (yield* rollup.head).proverPrice

    // Proving costs them twice what it pays. One flag weighs at most a fifth, and a raise needs a third.
    const flagging = { provingCost: `${2n * before}` }
    yield* rollup.startProver("alice", { flagging })
    yield* rollup.startProver("bob", { flagging })

    /** The price after an update's blocks, and ten minutes. */
    const nextPrice = Effect.gen(function*() {
      yield* rollup.makeBlocks(4)
      yield* TestClock.adjust("10 minutes")
      return (yield* rollup.head).proverPrice
    })

    // L1 counts a prover's flag only after it has paid that prover in three updates.
    assert.deepStrictEqual(yield* Effect.replicateEffect(nextPrice, 3), [before, before, before])
    assert.strictEqual(yield* nextPrice, before * 5n / 4n)
  }).pipe(Effect.provide(TestRollup.layer({ rollup: design }))), 120_000)

it.effect("a crashed role restarts and loses nothing", () =>
  Effect.gen(function*() {
    const rollup = yield* TestRollup
    const alice = yield* rollup.startProver("alice", { provingTime: "10 minutes", settling: { patience: "1 hour" } })

    // Three blocks are proven, and the fourth is half done.
    yield* rollup.makeBlocks(4)
    yield* TestClock.adjust("35 minutes")
    yield* alice.crash("tree-planner")

    // That is too little time to make any of the four proofs again.
    yield* TestClock.adjust("7 minutes")
    assert.strictEqual(yield* rollup.tip, 4)
    const { node } = yield* alice.status
    assert.deepInclude(node.roles.find(({ name }) => name === "tree-planner"), { state: "running", restarts: 1 })
    assert.deepStrictEqual(yield* alice.alarms, [])
  }).pipe(Effect.provide(TestRollup.layer())), 120_000)
