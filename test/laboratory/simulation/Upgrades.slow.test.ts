/** Whole nodes through upgrades of the program (ST-10). No operator acts at an installation. */
import { assert } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Result, Stream } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { installSuccessor } from "../../../src/domain/contracts/Succession.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { plannedWait } from "../../../src/domain/source/PlannedWait.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { layer as layerProofs, modelProofSystems, modelVerifyingKeys } from "../../../src/laboratory/ModelProofs.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { OtherSystems, ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { pass, virtual } from "./virtual.ts"
import { minute, said, until, worldOf } from "./world.ts"

const accounts = [1, 2, 3].map(simulatedAccount)
const blockTime = Duration.minutes(2)

const world = (seed, length, proofSystems = ["groth16"]) => {
  const ledger = { blockTime, length, checkpointInterval: 4 }
  return Layer.merge(
    worldOf(seed, { ledger, provers: accounts, chain: { proofSystems, emptyBlocks: Duration.seconds(30) } }),
    layerNetwork({ seed })
  )
}

const now = (changes) => Effect.flatMap(Stream.runHead(changes), Effect.fromOption)

/**
 * A node with the first keys, and with those of `later` successors. `begun` has the blocks that it has begun to prove.
 */
const startProver = Effect.fnUntraced(function*(place: number, later: ReadonlyArray<string>) {
  const name = `prover-${place}`
  const begun: Array<{ readonly block: number; readonly keys: string }> = []
  const optionsFor = (keys) => ({
    seed: name,
    keysOf: () => keys,
    blockTime: ({ header }) => (begun.push({ block: header.number, keys }), Duration.seconds(40))
  })
  const spare = yield* Effect.forEach(
    later,
    (keys) =>
      Effect.map(Layer.build(Layer.fresh(layerProofs(optionsFor(keys)))), (built) => {
        return { ...Context.get(built, ProofSystem), verifyingKeys: modelVerifyingKeys("groth16", keys) }
      })
  )
  const gossip = yield* (yield* MemoryNetwork).join(name)
  const withKeys = Effect.provideService(OtherSystems, spare)
  const settling = { blocksPerUpdate: 4 }
  const operator = yield* withKeys(makeOperator({ name, account: accounts[place], proofs: optionsFor(""), settling }))
  const start = withKeys(Effect.provideService(operator.start, ProofGossip, gossip))
  yield* start
  const alarms = Effect.map(now(operator.alarms.changes), (all) => all.map(({ cause }) => cause._tag))
  return { begun, alarms, gossip, restart: Effect.andThen(operator.stop, start) }
})

const amend = (change) => Effect.flatMap(ModelChain, (chain) => chain.amend(change))

const name = (keys: string, delay: number) =>
  amend((state, at) => {
    const systems = new Map([...state.systems].map(([id, system]) => [id, { ...system, keys }]))
    const named = { stateUpdate: simulatedAccount(Number(at)), systems, dueAt: at + BigInt(delay) }
    const event = { _tag: "SuccessorNamed", successor: named.stateUpdate, dueAt: named.dueAt }
    return { state: { ...state, office: { ...state.office, named } }, effects: [event] }
  })

const install = amend((state, at) => {
  const installed = Result.getOrThrow(installSuccessor(state, at))
  return { state: { ...state, ...installed.state }, effects: installed.effects }
})

const withdraw = amend((state) => {
  const event = { _tag: "SuccessorNamed", successor: zeroAddress, dueAt: 0n }
  return { state: { ...state, office: { ...state.office, named: undefined } }, effects: [event] }
})

const tip = Effect.map(Effect.flatMap(ModelChain, ({ head }) => head), ({ state }) => state.tip.number)

virtual("three provers go through five upgrades, and one of them is never prepared", () =>
  Effect.gen(function*() {
    const versions = ["1", "2", "3", "4", "5"]
    const alice = yield* startProver(0, versions)
    const bob = yield* startProver(1, versions)
    const carol = yield* startProver(2, [])
    let stoppedAt: number | undefined
    for (const keys of versions) {
      yield* name(keys, 10 * minute)
      yield* pass(11 * minute)
      yield* alice.restart
      yield* install
      yield* pass(2 * minute)
      stoppedAt ??= carol.begun.length
      yield* pass(6 * minute)
      assert.deepStrictEqual(
        [yield* alice.alarms, yield* bob.alarms, yield* carol.alarms],
        [[], [], ["ProofsNotTaken"]]
      )
    }
    yield* until("the last update", Effect.map(tip, (number) => number === 48))
    assert.lengthOf(carol.begun, stoppedAt)
    for (const { gossip } of [alice, bob, carol]) assert.isEmpty((yield* now(gossip.changes)).cutOff)

    const planned = plannedWait({ blockTime, checkpointInterval: 4, blocksPerUpdate: 4, parameters: defaultParameters })
    const waits = (yield* said("StateUpdated")).map(({ from, time }) =>
      1_000 * time - (from.number + 1) * Duration.toMillis(blockTime)
    )
    assert.isBelow(Math.max(...waits), planned)
    const paid = (yield* said("Credited")).filter(({ kind }) => kind === "leaf").map(({ block }) => block)
    assert.deepStrictEqual(paid, Array.from({ length: 48 }, (_, i) => i + 1))
    const installations = yield* said("SuccessorInstalled")
    const updates = yield* said("StateUpdated")
    const isWasted = ({ block, keys }) => {
      const { time } = updates.find(({ to }) => to.number >= block)
      return Number(keys) < installations.filter((each) => each.time <= time).length
    }
    const wasted = [alice, bob, carol].flatMap(({ begun }) => begun.filter(isWasted)).length
    assert.isAtMost(wasted, 5 * 8, "an upgrade wastes at most the proofs of two updates")
  }).pipe(Effect.provide(world("five upgrades", 48))))

virtual(
  "a prepared node keeps its proofs through a restart, and follows a reorganisation back",
  () =>
    Effect.gen(function*() {
      const { alarms, begun, restart } = yield* startProver(0, ["1"])
      const chain = yield* ModelChain
      yield* name("1", minute)
      yield* pass(3 * minute)
      const before = (yield* chain.head).number
      yield* install
      yield* pass(2 * minute)
      assert.deepStrictEqual(begun.map(({ block }) => block), [1, 1, 2])
      yield* restart
      yield* pass(30)
      assert.deepStrictEqual(begun.map(({ block }) => block), [1, 1, 2])

      yield* chain.reorg((yield* chain.head).number - before, () => true)
      yield* until("both updates", Effect.map(tip, (number) => number === 8))
      assert.isEmpty(yield* said("SuccessorInstalled"))
      assert.deepStrictEqual(yield* alarms, ["SuccessorNamed"])
    }).pipe(Effect.provide(world("taken back", 8)))
)

virtual(
  "a node that gets the keys after the decision goes on with the old ones when the successor is withdrawn",
  () =>
    Effect.gen(function*() {
      yield* name("1", 60 * minute)
      const { alarms, begun, restart } = yield* startProver(0, ["1"])
      yield* pass(3 * minute)
      assert.deepStrictEqual(yield* alarms, ["SuccessorNamed"])
      yield* withdraw
      yield* pass(2 * minute)
      yield* restart
      yield* until("an update", Effect.map(tip, (number) => number === 4))
      assert.deepStrictEqual([begun.map(({ block, keys }) => block + keys), yield* alarms], [["1", "2", "3", "4"], []])
    }).pipe(Effect.provide(world("withdrawn", 4)))
)

virtual(
  "a node rests while its verifier is off and the successor has other keys, and goes on if that is withdrawn",
  () =>
    Effect.gen(function*() {
      const { begun } = yield* startProver(0, ["1"])
      yield* name("1", 60 * minute)
      yield* amend((state) => ({
        state: { ...state, systems: new Map() },
        effects: [{ _tag: "VerifierSwitchedOff", system: 1 }]
      }))
      yield* pass(9 * minute)
      assert.isEmpty(begun)
      yield* withdraw
      yield* pass(4 * minute)
      assert.lengthOf(begun, 4)
    }).pipe(Effect.provide(world("switched off", 4)))
)

virtual("a node takes the successor's order of proof systems and its parameters from L1", () =>
  Effect.gen(function*() {
    const { groth16, ultrahonk } = modelProofSystems
    const node = yield* makeOperator({
      name: "alice",
      account: accounts[0],
      secondProofs: {},
      settling: { blocksPerUpdate: 4 },
      // Its file is from before the upgrade, and has the other order.
      provider: (l1) => ({ ...l1, proofSystems: { groth16: ultrahonk, ultrahonk: groth16 } })
    })
    yield* name("", minute)
    yield* pass(2 * minute)
    yield* install
    yield* amend((state) => ({
      state: { ...state, parameters: { ...state.parameters, submissionGas: 1_000, targetLag: 1 } },
      effects: []
    }))
    yield* node.start
    yield* until("an update", Effect.map(tip, (number) => number === 4), { within: "30 minutes" })
    yield* pass(2 * minute)
    assert.deepStrictEqual((yield* said("StateUpdated")).map(({ system }) => system), [groth16.id])
    assert.isEmpty(yield* now(node.alarms.changes))
  }).pipe(Effect.provide(world("another order", 4, ["groth16", "ultrahonk"]))))
