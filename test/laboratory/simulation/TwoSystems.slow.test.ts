/**
 * Whole nodes with two proof systems: one proves updates, the other redundancy turns (RW-4), until the first is
 * switched off (ST-11).
 */
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Stream } from "effect"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { ProofExchange } from "../../../src/prover/roles/exchange/ProofExchange.ts"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { modelProofSystems } from "../../../src/laboratory/ModelProofs.ts"
import { makeOperator } from "./EagerOperator.ts"
import { type OperatorOptions, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, creditsOf, hour, minute, said, until, worldOf } from "./world.ts"
import { stubOf } from "../../support/stub.ts"

const alice = simulatedAccount(1)
const bob = simulatedAccount(2)
const { groth16, ultrahonk } = modelProofSystems
const crossSystem = new ProtocolParameters({ ...defaultParameters, crossSystemRedundancy: true })
const world = (seed: string, length: number) =>
  worldOf(seed, {
    parameters: crossSystem,
    ledger: { length },
    provers: [alice, bob],
    chain: { gasPrice: 10_000_000n, proofSystems: ["groth16", "ultrahonk"] }
  })

/** Merges take a minute in the second system, and nothing in the first. */
const both: Pick<OperatorOptions, "settling" | "secondProofs"> = {
  settling: { blocksPerUpdate: 2 },
  secondProofs: { mergeTime: Duration.minutes(1) }
}

const now = <A, E>(changes: Stream.Stream<A, E>) => Effect.flatMap(Stream.runHead(changes), Effect.fromOption)

describe("a rollup with two proof systems", () => {
  virtual("RW-4: the holder's redundant proof is of the other system than the update's", () =>
    Effect.gen(function*() {
      const first = yield* makeOperator({ ...both, name: "alice", account: alice })
      const second = yield* makeOperator({
        ...both,
        name: "bob",
        account: bob,
        proofs: { blockTime: () => Duration.minutes(30) }
      })
      yield* first.start
      yield* second.start
      yield* until("the redundant proof", Effect.map(said("RedundancyProven"), (all) => all.length === 1))
      const [update] = yield* said("StateUpdated")
      const [proven] = yield* said("RedundancyProven")
      assert.deepStrictEqual([update!.system, proven!.system], [groth16.id, ultrahonk.id])
      yield* pass(5 * minute)
      assert.deepStrictEqual(yield* creditsOf(bob), { redundancy: proven!.earned })
      yield* assertSound(first)
      yield* assertSound(second)
    }).pipe(Effect.provide(world("other system", 2))))

  virtual("ST-11: the other system takes over when the first is switched off", () =>
    Effect.gen(function*() {
      const operator = yield* makeOperator({ ...both, name: "alice", account: alice })
      yield* operator.start
      yield* until("an update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
      yield* (yield* ModelChain).amend((state) => ({
        state: { ...state, systems: new Map([...state.systems].filter(([id]) => id !== groth16.id)) },
        effects: [{ _tag: "VerifierSwitchedOff", system: groth16.id }]
      }))
      yield* pass(3 * hour)
      const [before, ...after] = yield* said("StateUpdated")
      assert.deepStrictEqual([before!.system, before!.to.number], [groth16.id, 2])
      assert.isTrue(after.every(({ system }) => system === ultrahonk.id))
      assert.strictEqual(after.at(-1)?.to.number, 8)
      // Pool, planner, exchange and settler start again with the other system, once.
      yield* assertSound(operator, 4)
    }).pipe(Effect.provide(world("switched off", 8))))

  virtual("ST-11: a provider of L1 that is behind costs no proof and no restart", () =>
    Effect.gen(function*() {
      const operator = yield* makeOperator({
        ...both,
        name: "alice",
        account: alice,
        provider: (l1) => stubOf(l1, { takesProofs: (system) => Effect.succeed(system !== groth16.id) })
      })
      yield* operator.start
      yield* until("an update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
      yield* assertSound(operator)
    }).pipe(Effect.provide(world("behind", 2))))

  virtual("ST-10: a successor that takes only the node's second system takes its proofs", () =>
    Effect.gen(function*() {
      const operator = yield* makeOperator({
        ...both,
        name: "alice",
        account: alice,
        provider: (l1) =>
          stubOf(l1, {
            takesProofs: (system, keys, contract) =>
              contract === undefined ? l1.takesProofs(system, keys) : Effect.succeed(system === ultrahonk.id)
          })
      })
      yield* operator.start
      yield* (yield* ModelChain).amend((state) => ({
        state: {
          ...state,
          office: { ...state.office, named: { stateUpdate: bob, systems: state.systems, dueAt: 604_800n } }
        },
        effects: [{ _tag: "SuccessorNamed", successor: bob, dueAt: 604_800n }]
      }))
      yield* pass(minute)
      assert.deepStrictEqual(
        (yield* now(operator.alarms.changes)).map(({ cause }) => "takesProofs" in cause && cause.takesProofs),
        [true]
      )
    }).pipe(Effect.provide(world("successor", 2))))

  virtual("OC-1: a prover that has only the other system is not blamed for its proofs", () =>
    Effect.gen(function*() {
      const { join } = yield* MemoryNetwork
      const start = Effect.fnUntraced(function*(options: OperatorOptions) {
        const operator = yield* makeOperator(options)
        yield* Effect.provideService(operator.start, ProofGossip, yield* join(options.name))
        return operator
      })
      const first = yield* start({ ...both, name: "alice", account: alice })
      yield* start({ name: "bob", account: bob, proofs: { system: "ultrahonk", mergeTime: Duration.seconds(2) } })
      yield* pass(10 * minute)
      const { gossip } = yield* now(Context.get(first.roles, ProofExchange).changes())
      assert.deepStrictEqual(gossip.cutOff, [])
    }).pipe(Effect.provide(Layer.merge(
      worldOf("one system", {
        ledger: { length: 60, blockTime: Duration.seconds(10) },
        chain: { proofSystems: ["groth16", "ultrahonk"] }
      }),
      layerNetwork()
    ))))

  virtual("RW-4: a turn in a slower system does not hold up the chain", () =>
    Effect.gen(function*() {
      const settling = { blocksPerUpdate: 8 }
      const first = yield* makeOperator({ name: "alice", account: alice, settling, proofs: { capacity: 8 } })
      const second = yield* makeOperator({
        name: "bob",
        account: bob,
        settling,
        proofs: { blockTime: () => Duration.minutes(1) },
        secondProofs: { blockTime: () => Duration.minutes(9), mergeTime: Duration.minutes(1) }
      })
      yield* first.start
      yield* until("an update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
      yield* first.stop
      yield* second.start
      yield* pass(hour)
      const [, next] = yield* said("StateUpdated")
      // Its last block is of minute 16. If the turn came first, the update would come in minute 34.
      assert.isAtMost(next!.time, 28 * minute)
    }).pipe(Effect.provide(worldOf("slow turn", {
      parameters: crossSystem,
      provers: [alice, bob],
      ledger: { blockTime: Duration.minutes(1), checkpointInterval: 8, length: 32 },
      chain: { gasPrice: 10_000_000n, proofSystems: ["groth16", "ultrahonk"] }
    }))))

  virtual("ND-5: each host counts with what it can do", () =>
    Effect.gen(function*() {
      const operator = yield* makeOperator({
        name: "alice",
        account: alice,
        proofs: { capacity: 1 },
        secondProofs: { capacity: 1, mergeTime: Duration.minutes(1) }
      })
      yield* operator.start
      yield* pass(10)
      const capacity = Effect.map(now(Context.get(operator.roles, ProverPool).changes()), ({ capacity }) => capacity)
      assert.strictEqual(yield* capacity, 1, "one slot is for the proofs of updates")
      const proofSystems = [`groth16:${Context.get(operator.ports, ProofSystem).verifyingKeys}`]
      yield* operator.jobs.host({
        name: "another",
        can: { sizes: ["small", "big"], cores: 2, memory: 4_096, proofSystems, slots: 1 }
      })
      yield* pass(10)
      assert.strictEqual(yield* capacity, 2, "a host that does not merge has no such slot")
    }).pipe(Effect.provide(world("capacity", 2))))
})
