/** Redundancy turns with whole nodes (RW-4): when the holder's proof counts, and for which blocks. */
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Ref } from "effect"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { redundancyReserve } from "../../../src/domain/contracts/Vault.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { sendAs } from "../../../src/laboratory/ModelConsensus.ts"
import { blockIn, headerIn, ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { modelBlockProof } from "../../../src/laboratory/ModelProofs.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { assertDoing } from "../../prover/roles/activity.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, creditsOf, deedsOf, hour, minute, redundancyOf, said, until, worldOf } from "./world.ts"
import { estimateBehind } from "../../../src/domain/outbox/TransactionSize.ts"
import { transactionOf } from "../../../src/laboratory/ModelTransaction.ts"
import { stubOf } from "../../support/stub.ts"

const { redundancyWindow } = defaultParameters
const alice = simulatedAccount(1)
const bob = simulatedAccount(2)
/** Gas is so cheap that a second proof pays. */
const options = { ledger: { length: 2 }, provers: [alice, bob], chain: { gasPrice: 10_000_000n } }

/** Alice settles both blocks at once; the turn is Bob's, who only has to be faster than the window. */
const settled = Effect.gen(function*() {
  const first = yield* makeOperator({ name: "alice", account: alice, settling: { blocksPerUpdate: 2 } })
  const second = yield* makeOperator({
    name: "bob",
    account: bob,
    settling: { blocksPerUpdate: 2 },
    proofs: { blockTime: () => Duration.minutes(30) }
  })
  yield* first.start
  yield* second.start
  yield* until("the update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
  const [opened] = yield* said("RedundancyOpened")
  assert.strictEqual(opened!.holder, bob)
  return { first, second, opened: opened! }
})

const waitsUntil = (second: number) =>
  Effect.flatMap(
    Effect.clockWith((clock) => clock.currentTimeMillis),
    (now) => Effect.sleep(Duration.millis(second * 1_000 - now))
  )

describe("RW-4: the holder's redundant proof", () => {
  /** Bob's line to L1 breaks down, and it gets what he signed at a second of the window. */
  const arrivesAt = (seconds: number) =>
    Effect.gen(function*() {
      const both = yield* settled
      const { opened, second } = both
      yield* Ref.set(second.line.loses, true)
      const stored = Effect.map(second.store.allOutgoing, ([outgoing]) => outgoing?.newest)
      yield* until("it is signed", Effect.map(stored, (found) => found !== undefined))
      const chain = yield* ModelChain
      // Half a second before the block.
      yield* waitsUntil(opened.time + seconds - 0.5)
      yield* chain.send((yield* stored)!.raw)
      yield* pass(5 * minute)
      return both
    })

  virtual("counts at 59 min 59 s", () =>
    Effect.gen(function*() {
      const { first, opened, second } = yield* arrivesAt(59 * minute + 59)
      const [proven] = yield* said("RedundancyProven")
      assert.strictEqual(proven!.time - opened.time, 59 * minute + 59)
      assert.deepStrictEqual(yield* creditsOf(bob), { redundancy: opened.shares[0]! + opened.shares[1]! })
      yield* assertSound(first)
      yield* assertSound(second)
    }).pipe(Effect.provide(worldOf("59:59", options))))

  virtual("earns nothing at 60 min 1 s", () =>
    Effect.gen(function*() {
      const { first, opened, second } = yield* arrivesAt(60 * minute + 1)
      assert.deepStrictEqual(yield* said("RedundancyProven"), [])
      assert.deepStrictEqual(yield* creditsOf(bob), {})
      assert.deepStrictEqual(yield* deedsOf(bob), [`redundant to 2: RW4_WindowClosed(${opened.closesAt})`])
      yield* assertSound(first)
      yield* assertSound(second)
    }).pipe(Effect.provide(worldOf("60:01", options))))

  const crossSystem = new ProtocolParameters({ ...defaultParameters, crossSystemRedundancy: true })
  virtual("is not made where the rollup wants another system's, and this node has none", () =>
    Effect.gen(function*() {
      const { second } = yield* settled
      yield* pass(10 * minute)
      assertDoing(yield* redundancyOf(second), { _tag: "OtherSystemNeeded", last: 2, system: "groth16" })
      assert.deepStrictEqual(yield* Ref.get(second.prover.begun), [1, 2], "the race alone")
      assert.deepStrictEqual(yield* deedsOf(bob), [])
      yield* assertSound(second)
    }).pipe(Effect.provide(worldOf("cross-system", { ...options, parameters: crossSystem }))))

  virtual(
    "is not sent any more at 60 min 1 s, and its share lapses to the protocol reserve",
    () =>
      Effect.gen(function*() {
        const { first, opened, second } = yield* settled
        yield* Ref.set(second.line.loses, true)
        yield* waitsUntil(opened.time + redundancyWindow + 1)
        yield* Ref.set(second.line.loses, false)
        yield* pass(10 * minute)
        assert.deepStrictEqual(yield* deedsOf(bob), ["nothing"], "it was undone: somebody may have it")
        assertDoing(yield* redundancyOf(second), { _tag: "WindowClosed", last: 2 })
        assert.deepStrictEqual(yield* said("RedundancyProven"), [])
        yield* pass(hour)
        yield* sendAs(simulatedAccount(9), { kind: "lapse" })
        yield* pass(10 * minute)
        assert.deepStrictEqual((yield* said("Lapsed")).map(({ amount }) => amount), [
          opened.shares[0]! + opened.shares[1]!
        ])
        yield* assertSound(first)
        yield* assertSound(second)
      }).pipe(Effect.provide(worldOf("over", options)))
  )

  virtual(
    "is given up when its window closes, even if the provider says that it would still succeed",
    () =>
      Effect.gen(function*() {
        const provider = (l1) =>
          stubOf(l1, { dryRunSigned: ({ raw }) => Effect.succeed(estimateBehind(transactionOf(raw).gas)) })
        const settling = { blocksPerUpdate: 2 }
        const first = yield* makeOperator({ name: "alice", account: alice, settling })
        const second = yield* makeOperator({
          name: "bob",
          account: bob,
          settling,
          provider,
          proofs: { blockTime: () => Duration.minutes(30) }
        })
        yield* Effect.all([first.start, second.start, Ref.set(second.line.loses, true)])
        yield* until("the update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
        const [opened] = yield* said("RedundancyOpened")
        yield* waitsUntil(opened.time + redundancyWindow + minute)
        yield* Ref.set(second.line.loses, false)
        yield* pass(10 * minute)
        assert.deepStrictEqual(yield* deedsOf(bob), ["nothing"])
      }).pipe(
        Effect.provide(
          worldOf("expired", { ...options, chain: { ...options.chain, emptyBlocks: Duration.seconds(30) } })
        )
      )
  )

  virtual(
    "earns only the blocks that others were paid for, where some of the leaves were the holder's",
    () =>
      Effect.gen(function*() {
        // Block 1 takes Alice an hour; Bob's proof of it reaches her before.
        const first = yield* makeOperator({
          name: "alice",
          account: alice,
          settling: { blocksPerUpdate: 2 },
          proofs: { blockTime: ({ header }) => header.number === 1 ? Duration.hours(1) : Duration.seconds(4) }
        })
        const second = yield* makeOperator({
          name: "bob",
          account: bob,
          settling: { blocksPerUpdate: 2 },
          proofs: { blockTime: () => Duration.minutes(30) }
        })
        yield* first.start
        yield* second.start
        yield* pass(15 * minute)
        const rollup = yield* (yield* ModelLedger).rollup
        const planner = Context.get(first.roles, TreePlanner)
        assert.isTrue(yield* planner.offer({ proof: modelBlockProof(blockIn(rollup, 0)!, headerIn(rollup, 1)!, bob) }))
        yield* until("the update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
        const [opened] = yield* said("RedundancyOpened")
        assert.deepStrictEqual(opened!.provers, [bob, alice])
        assert.strictEqual(opened!.holder, bob)

        yield* pass(hour)
        const [proven] = yield* said("RedundancyProven")
        assert.strictEqual(proven!.earned, opened!.shares[1]!)
        const redundant = (yield* said("Credited")).filter(({ kind }) => kind === "redundancy")
        assert.deepStrictEqual(
          redundant.map(({ account, amount, block }) => ({ account, amount, block: Number(block) })),
          [
            { account: bob, amount: opened!.shares[1]!, block: 2 }
          ]
        )
        const { state: { vault } } = yield* (yield* ModelChain).head
        assert.strictEqual(
          redundancyReserve(vault),
          opened!.shares[0]!,
          "nobody can earn the share of block 1, and in time it lapses"
        )
        yield* assertSound(first)
        yield* assertSound(second)
      }).pipe(Effect.provide(worldOf("partly", options)))
  )
})

describe("RW-4: a holder that cannot prove the whole update within the window", () => {
  const inWorld = Effect.provide(worldOf("small", { ...options, ledger: { length: 16, demand: () => 8_000n } }))

  /** Bob proves 4 of the 16 blocks in time. He has copies of Alice's proofs, unless `isCutOff`. */
  const playTurn = Effect.fnUntraced(function*({ gasInShares, isCutOff = false, stated = 12 }) {
    const settling = { blocksPerUpdate: 16, maxBlocks: 16, patience: Duration.days(1) }
    const proofs = { capacity: 1, blockTime: () => Duration.minutes(12), usualTimes: { block: stated * 60_000 } }
    const farm = yield* makeOperator({ name: "alice", account: alice, settling })
    const small = yield* makeOperator({ name: "bob", account: bob, settling, proofs })
    yield* farm.start
    yield* until("the update", Effect.map(said("RedundancyOpened"), (all) => all.length === 1), { every: "10 seconds" })
    yield* farm.stop
    const [{ shares }] = yield* said("RedundancyOpened")
    const rollup = yield* (yield* ModelLedger).rollup
    const copies = shares.map((_, i) => modelBlockProof(blockIn(rollup, i)!, headerIn(rollup, i + 1)!, alice))
    if (!isCutOff) yield* Effect.forEach(copies, small.store.putProof)
    yield* Ref.set((yield* ModelChain).gasPrice, gasInShares * shares[8] / 1_123_000n)
    yield* small.start
    yield* pass(hour)
    const paid = (yield* said("Credited")).filter(({ kind }) => kind === "redundancy")
    return { begun: (yield* Ref.get(small.prover.begun)).length, paid: paid.length }
  })

  for (
    const [name, facts, outcome] of [
      ["is paid for each block that it begins", { gasInShares: 1n }, { begun: 4, paid: 4 }],
      ["begins nothing if only the whole update would pay the gas", { gasInShares: 9n }, { begun: 0, paid: 0 }],
      ["begins nothing without copies of the other blocks", { gasInShares: 1n, isCutOff: true }, { begun: 0, paid: 0 }],
      [
        "gives up once its first proof shows that it is slower than stated",
        { gasInShares: 9n, stated: 1 },
        { begun: 2, paid: 0 }
      ]
    ]
  ) virtual(name, () => Effect.map(playTurn(facts), (played) => assert.deepStrictEqual(played, outcome)).pipe(inWorld))
})
