/** Whole nodes beside a prover that replaces their proofs, and in a rollup with assigned blocks or led runs. */
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Redacted, Ref, Result, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { explainIdle } from "../../../src/domain/planning/Idle.ts"
import { makeOperator } from "./EagerOperator.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { HintSigner, makeHintSigner } from "../../../src/prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { pass, virtual } from "./virtual.ts"
import { activityOf, deedsOf, minute, said, until, worldOf } from "./world.ts"

const keys = ["0x01", "0x02", "0x03"].map((key) => pad(key, { size: 32 }))
const accounts = keys.map((key) => toAddress(privateKeyToAddress(key)))
const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const proofs = { blockTime: () => Duration.seconds(2), capacity: 2 }

const operatorOf = (i, settling, more = {}) =>
  makeOperator({ name: `prover-${i}`, account: accounts[i], proofs, settling: { redundancy: false, ...settling }, ...more })

const startSharing = Effect.fnUntraced(function*(i, settling, more = {}) {
  const operator = yield* operatorOf(i, settling, more)
  const start = operator.start.pipe(
    Effect.provideService(ProofGossip, yield* (yield* MemoryNetwork).join(operator.name)),
    Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[i])))
  )
  yield* start
  return { ...operator, start }
})

const first = (stream) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)
const alarmsOf = ({ alarms }) => Effect.map(first(alarms.changes), (all) => all.map(({ cause }) => cause._tag))
const idleOf = ({ roles }) => Effect.map(first(Context.get(roles, TreePlanner).changes()), ({ idle }) => explainIdle(idle))
const begunBy = ({ prover }) => Ref.get(prover.begun)
const tip = Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number ?? 0)
const settledTo = (number) => until(`block ${number} is settled`, Effect.map(tip, (at) => at >= number), { every: "5 seconds" })
const paidBlocks = ({ account }) =>
  Effect.map(said("Credited"), (all) => all.flatMap((credit) => credit.account === account && credit.kind === "leaf" ? [credit.block] : []))

virtual("a node stands back beside a lone racer, and proves for good once the racer has stopped", () =>
  Effect.gen(function*() {
    const [node, racer] = [yield* operatorOf(0, { blocksPerUpdate: 8 }), yield* operatorOf(1, { blocksPerUpdate: 4 })]
    yield* Effect.all([node.start, racer.start])
    yield* settledTo(72)
    assert.deepStrictEqual([yield* alarmsOf(node), yield* alarmsOf(racer)], [["ProofsReplaced"], []])
    const lost = (yield* begunBy(node)).length
    yield* settledTo(80)
    yield* racer.stop
    yield* pass(minute)
    assert.lengthOf(yield* begunBy(node), lost)
    assert.include(yield* idleOf(node), "this node stands back")

    yield* pass(4 * minute)
    assert.include(yield* paidBlocks(node), 81)
    assert.deepStrictEqual(yield* alarmsOf(node), [])
    yield* settledTo(120)
    const [last] = (yield* said("StateUpdated")).slice(-1)
    assert.isBelow(last.time - 10 * last.to.number, minute, "blocks no longer wait")
  }).pipe(Effect.provide(worldOf("racer", {
    provers: accounts.slice(0, 2),
    ledger: { blockTime: Duration.seconds(10), checkpointInterval: 4, length: 120, demand: () => 8_000n }
  }))))

describe("RW-13: assigned blocks", () => {
  const market = { ...noMarketRules, assignedBlocks: true }
  const parameters = new ProtocolParameters({ ...defaultParameters, targetLag: 5 * minute, market })
  const inWorld = (provers, length) =>
    Effect.provide(Layer.merge(
      worldOf("assigned", { parameters, provers, ledger: { blockTime: Duration.seconds(20), checkpointInterval: 4, length } }),
      layerNetwork()
    ))
  const settling = { blocksPerUpdate: 4 }
  /** Blocks have assignees from the first update on. */
  const assigned = (numbers) => numbers.filter((number) => number > 8)

  for (const [kind, more] of [["single", {}], ["merged", { proofs: { ...proofs, mergeTime: Duration.seconds(1) } }]]) {
    virtual(`nodes prove and earn their own blocks, and an unregistered one says why it has none (${kind} proofs)`, () =>
      Effect.gen(function*() {
        const [even, odd, stranger] = yield* Effect.forEach([0, 1, 2], (i) => startSharing(i, settling, more))
        yield* settledTo(16)
        for (const [node, own] of [[even, [10, 12, 14, 16]], [odd, [9, 11, 13, 15]], [stranger, []]]) {
          assert.deepStrictEqual([assigned(yield* begunBy(node)), assigned(yield* paidBlocks(node))], [own, own])
        }
        assert.deepStrictEqual([yield* alarmsOf(even), yield* alarmsOf(stranger)], [[], ["NoBlocksAssigned"]])
      }).pipe(inWorld(accounts.slice(0, 2), 16)))
  }

  virtual("a dead registration delays blocks once, and its prover earns again when it starts", () =>
    Effect.gen(function*() {
      const node = yield* startSharing(0, settling)
      yield* settledTo(32)
      const waits = (yield* said("StateUpdated")).map(({ from, time }) => time - 20 * (from.number + 1))
      assert.isAtLeast(Math.max(...waits), 5 * minute)
      assert.isBelow(Math.max(...waits), 6 * minute)
      assert.isBelow(waits.at(-1), 2 * minute)
      assert.deepStrictEqual(yield* alarmsOf(node), [])

      const late = yield* startSharing(1, settling)
      yield* settledTo(44)
      assert.includeMembers(yield* paidBlocks(late), [37, 39, 41, 43])
      assert.notIncludeMembers(yield* begunBy(node), [41])
    }).pipe(inWorld(accounts.slice(0, 2), 44)))
})

describe("ST-12, OC-6: led runs", () => {
  const inWorld = ({ blockTime = 10, lead = 4 * minute, length, run }) => {
    const market = { ...noMarketRules, updateBlocks: run, leadTime: lead }
    const parameters = new ProtocolParameters({ ...defaultParameters, market })
    const ledger = { blockTime: Duration.seconds(blockTime), checkpointInterval: 2, length, demand: () => 8_000n }
    const world = worldOf("led", { parameters, provers: accounts.slice(0, 2), ledger, chain: { emptyBlocks: Duration.seconds(30) } })
    return Effect.provide(Layer.merge(world, layerNetwork()))
  }
  const updates = Effect.map(said("StateUpdated"), (all) => all.map(({ submitter, to }) => [accounts.indexOf(submitter), to.number]))
  const merging = { proofs: { ...proofs, mergeTime: Duration.seconds(1) } }

  virtual("each leader proves, merges and settles its runs, across a restart, and no block is proven twice", () =>
    Effect.gen(function*() {
      const nodes = yield* Effect.forEach([0, 1, 2], (i) => startSharing(i, { blocksPerUpdate: 6 }, merging))
      yield* pass(95)
      assert.include(yield* activityOf(nodes[0]), { _tag: "AnotherProversRun", leader: accounts[1], last: 12 })
      yield* Effect.andThen(nodes[1].stop, nodes[1].start)
      yield* settledTo(18)
      assert.deepStrictEqual(yield* updates, [[0, 6], [1, 12], [0, 18]])
      assert.deepStrictEqual([yield* paidBlocks(nodes[1]), yield* begunBy(nodes[2])], [[7, 8, 9, 10, 11, 12], []])
      assert.deepStrictEqual(yield* Effect.forEach(nodes, alarmsOf), [[], [], []])
    }).pipe(inWorld({ run: 6, length: 18 })))

  virtual("a slow leader pays its helper for every proof", () =>
    Effect.gen(function*() {
      const slow = { proofs: { ...merging.proofs, blockTime: () => Duration.seconds(24), capacity: 1 } }
      const leader = yield* startSharing(0, { blocksPerUpdate: 16 }, slow)
      const helper = yield* startSharing(1, { blocksPerUpdate: 16 }, { proofs: { ...slow.proofs, capacity: 2 } })
      yield* settledTo(16)
      assert.deepStrictEqual(yield* updates, [[0, 16]])
      assert.isAtLeast((yield* paidBlocks(leader)).length, 5)
      assert.isAtLeast((yield* paidBlocks(helper)).length, 5)
      assert.includeMembers([...yield* paidBlocks(helper), ...yield* Ref.get(helper.prover.interrupted)], yield* begunBy(helper))
    }).pipe(inWorld({ run: 16, length: 16, lead: 5 * minute })))

  virtual("a leader makes its redundant proof after its own run, so that it needs no help", () =>
    Effect.gen(function*() {
      const tight = { proofs: { blockTime: () => Duration.seconds(8), capacity: 1 } }
      yield* startSharing(0, { blocksPerUpdate: 6 }, tight)
      const holder = yield* startSharing(1, { blocksPerUpdate: 6, redundancy: true }, tight)
      yield* Ref.set((yield* ModelChain).gasPrice, 10n)
      yield* pass(4 * minute)
      assert.deepStrictEqual((yield* begunBy(holder)).slice(0, 6), [7, 8, 9, 10, 11, 12])
      assert.deepStrictEqual(yield* deedsOf(holder.account), ["update to 12", "redundant to 6"])
    }).pipe(inWorld({ run: 6, length: 12 })))

  virtual("a node waits for an absent leader without an alarm, and then earns that run", () =>
    Effect.gen(function*() {
      const node = yield* startSharing(0, { blocksPerUpdate: 4 })
      yield* pass(29 * minute)
      assert.deepStrictEqual([yield* tip, yield* alarmsOf(node)], [4, []])
      yield* pass(3 * minute)
      assert.deepStrictEqual(yield* deedsOf(node.account), ["update to 4", "update to 8", "update to 12"])
      assert.lengthOf(yield* paidBlocks(node), 12)
    }).pipe(inWorld({ run: 4, length: 12, blockTime: 60, lead: 24 * minute })))

  virtual("running nodes follow a successor that switches led runs on", () =>
    Effect.gen(function*() {
      const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 6 }, merging))
      yield* settledTo(4)
      yield* (yield* ModelChain).amend((state, at) => {
        const named = { stateUpdate: domain.stateUpdate, systems: state.systems, rules: { leadTime: 4 * minute }, dueAt: at }
        return Result.getOrThrow(step({ ...state, office: { ...state.office, named } }, { _tag: "InstallSuccessor", sender: accounts[2], at }))
      })
      yield* settledTo(18)
      assert.deepStrictEqual((yield* updates).slice(-2), [[1, 12], [0, 18]])
      assert.includeMembers(yield* paidBlocks(nodes[0]), [13, 14, 15, 16, 17, 18])
    }).pipe(inWorld({ run: 6, length: 18, lead: 0 })))

  virtual("nodes that cannot hear each other stop proving for each other, and settle on time", () =>
    Effect.gen(function*() {
      yield* (yield* MemoryNetwork).connect(() => false)
      const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 12 }))
      yield* settledTo(36)
      assert.deepStrictEqual(yield* updates, [[0, 12], [1, 24], [0, 36]])
      assert.strictEqual(Math.max(...yield* begunBy(nodes[1])), 24)
      assert.include(yield* alarmsOf(nodes[1]), "LeaderShunned")
    }).pipe(inWorld({ run: 12, length: 36 })))
})
