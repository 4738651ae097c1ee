/** A whole node on a rollup whose tip no update can continue. */
import { assert } from "@effect/vitest"
import { Effect, Result } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { BlockHash, toHex32 } from "../../../src/domain/Hash.ts"
import { installSuccessor } from "../../../src/domain/contracts/Succession.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, hour, minute, said, until, defaultWorldOf } from "./world.ts"

const alice = simulatedAccount(1)
const thief = simulatedAccount(2)
const successor = simulatedAccount(3)

virtual("ST-11: a node goes on from the checkpoint at which a successor resumes", () =>
  Effect.gen(function*() {
    const chain = yield* ModelChain
    const operator = yield* makeOperator({ name: "alice", account: alice, settling: { blocksPerUpdate: 2 } })
    yield* until("a checkpoint", Effect.map(said("CheckpointRegistered"), (all) => all.length > 1))
    const { checkpoint } = (yield* said("CheckpointRegistered"))[1]!
    const toHash = BlockHash.make(toHex32(0xbadn))
    const toNumber = BlockNumber.make(1)
    yield* chain.amend((state) => {
      const forged = { toHash, toNumber, system: 1, submitter: thief, checkpointId: checkpoint.id, baseFee: 0n }
      return {
        state: { ...state, tip: { ...state.tip, hash: toHash, number: toNumber } },
        effects: [{ _tag: "StateUpdated", fromHash: state.tip.hash, fromNumber: state.tip.number, ...forged }]
      }
    })
    yield* operator.start
    yield* pass(10 * minute)
    assert.lengthOf(yield* said("StateUpdated"), 1)

    const now = (yield* said("CheckpointRegistered")).at(-1)!.at.timestamp
    yield* chain.amend((state) => {
      const named = { stateUpdate: successor, systems: state.systems, resumeAt: checkpoint, dueAt: now }
      const installed = Result.getOrThrow(installSuccessor({ ...state, office: { ...state.office, named } }, now))
      return { ...installed, state: { ...state, ...installed.state } }
    })
    yield* pass(hour)
    const [, ...later] = yield* said("StateUpdated")
    assert.deepStrictEqual([later[0]?.from.number, later.at(-1)?.to.number], [checkpoint.number, 8])
    yield* assertSound(operator)
  }).pipe(Effect.provide(defaultWorldOf("false tip", { ledger: { length: 8 }, provers: [alice] }))))
