/** Whole nodes beside a prover that replaces their proofs, and in a rollup that assigns its blocks. */
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Redacted, Ref, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { noMarketRules } from "../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { toAddress } from "../../src/domain/Hash.ts"
import { explainIdle } from "../../src/domain/planning/Idle.ts"
import { makeOperator } from "./EagerOperator.ts"
import { layerNetwork, MemoryNetwork } from "../../src/laboratory/MemoryGossip.ts"
import { HintSigner, makeHintSigner } from "../../src/prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../src/prover/gossip/ProofGossip.ts"
import { TreePlanner } from "../../src/prover/roles/planner/TreePlanner.ts"
import { pass, virtual } from "./virtual.ts"
import { minute, said, until, worldOf } from "./world.ts"

const keys = ["0x01", "0x02", "0x03"].map((key) => pad(key, { size: 32 }))
const accounts = keys.map((key) => toAddress(privateKeyToAddress(key)))
const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const proofs = { blockTime: () => Duration.seconds(2), capacity: 2 }

const operatorOf = (i, settling, more = {}) =>
  makeOperator({ name: `prover-${i}`, account: accounts[i], proofs, settling: { redundancy: false, ...settling }, ...more })

const startSharing = Effect.fnUntraced(function*(i, settling, more = {}) {
  const operator = yield* operatorOf(i, settling, more)
  yield* operator.start.pipe(
    Effect.provideService(ProofGossip, yield* (yield* MemoryNetwork).join(operator.name)),
    Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[i])))
  )
  return operator
})

const first = (stream) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)
const alarmsOf = ({ alarms }) => Effect.map(first(alarms.changes), (all) => all.map(({ cause }) => cause._tag))
const idleOf = ({ roles }) => Effect.map(first(Context.get(roles, TreePlanner).changes()), ({ idle }) => explainIdle(idle))
const begunBy = ({ prover }) => Ref.get(prover.begun)
const tip = Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number ?? 0)
const settledTo = (number) => until(`block ${number} is settled`, Effect.map(tip, (at) => at >= number), 5)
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
