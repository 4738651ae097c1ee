/** Whole nodes in front of a block that they cannot prove (ND-4). */
import { assert } from "@effect/vitest"
import { Duration, Effect, Layer, Ref } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { pass, virtual } from "./virtual.ts"
import { hour, minute, said, until, worldOf } from "./world.ts"

const length = 20
const parameters = { ...defaultParameters, idleFallback: hour / 2, turnLength: 5 * minute, proofDeadline: hour }

const world = (seed, isProvable = (_block: number) => true) => {
  const ledger = { blockTime: Duration.seconds(30), length, isProvable }
  return Layer.merge(worldOf(seed, { parameters, ledger }), layerNetwork({ seed }))
}

const tip = Effect.map(Effect.flatMap(ModelChain, ({ head }) => head), ({ state }) => state.tip.number)

const startProver = Effect.fnUntraced(function*(place: number, refuses: (block: number) => boolean, shares = true) {
  const name = `prover-${place}`
  const node = yield* makeOperator({ name, account: simulatedAccount(place), settling: { blocksPerUpdate: 2 } })
  const refusal = new ProvingFailed({ subject: "the block", reason: "an assertion failed", retry: false })
  yield* Ref.set(node.prover.failure, (block) => refuses(block) ? refusal : undefined)
  yield* shares ? Effect.provideService(node.start, ProofGossip, yield* (yield* MemoryNetwork).join(name)) : node.start
  return { furthest: Effect.map(Ref.get(node.prover.begun), (begun) => Math.max(...begun)) }
})

for (const shares of [true, false]) {
  virtual(
    `provers stop an update beyond it, and go on when ${shares ? "a peer has proven" : "a stranger has settled"} it`,
    () =>
      Effect.gen(function*() {
        const stopped = yield* Effect.forEach([1, 2], (place) => startProver(place, (block) => block === 3))
        yield* pass(15 * minute)
        assert.strictEqual(yield* tip, 2)
        for (const { furthest } of stopped) assert.isAtMost(yield* furthest, 5)
        yield* startProver(3, (block) => block > 4, shares)
        yield* until("the last update", Effect.map(tip, (number) => number === length), { within: "20 minutes" })
      }).pipe(Effect.provide(world("a stop")))
  )
}

virtual(
  "a prover goes on when a revert has replaced it, although a successor is pending",
  () =>
    Effect.gen(function*() {
      const chain = yield* ModelChain
      yield* chain.amend((state, at) => {
        const named = { stateUpdate: simulatedAccount(0x51), systems: state.systems, dueAt: at + BigInt(100 * hour) }
        const event = { _tag: "SuccessorNamed", successor: named.stateUpdate, dueAt: named.dueAt }
        return { state: { ...state, office: { ...state.office, named } }, effects: [event] }
      })
      let isReverted = false
      const { furthest } = yield* startProver(1, (block) => block === 3 && !isReverted)
      yield* pass(50 * minute)
      assert.deepStrictEqual([yield* tip, yield* furthest], [2, 5])
      yield* until("the revert", Effect.map(said("CheckpointsReverted"), (all) => all.length === 1), {
        within: "1 hour"
      })
      isReverted = true
      yield* until("later updates", Effect.map(tip, (number) => number >= 8), { within: "20 minutes" })
    }).pipe(Effect.provide(world("a revert", (block) => block !== 3)))
)
