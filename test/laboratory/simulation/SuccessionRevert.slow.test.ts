import { assert, describe } from "@effect/vitest"
import { Clock, Duration, Effect, Result } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { prover } from "../../domain/builders.ts"
import { pass, virtual } from "./virtual.ts"
import { hour, said, until, worldOf } from "./world.ts"

/** The usual deadline is a day, which the test would spend waiting. */
const parameters = { ...defaultParameters, proofDeadline: 8 * hour }
const successor = { stateUpdate: prover(0x51), systems: new Map([[1, { bindsMergers: false }]]) }

describe("ST-10: a successor while a revert is announced", () => {
  virtual("ST-10, CP-4: the node announces the revert again, and carries it out", () =>
    Effect.gen(function*() {
      const node = yield* makeOperator({
        name: "alice",
        account: simulatedAccount(1),
        settling: { blocksPerUpdate: 2, patience: "10 minutes" },
        proofs: { blockTime: () => Duration.hours(2_000) },
        tick: "1 minute"
      })
      yield* node.start
      yield* until("the announcement", Effect.map(said("RevertAnnounced"), (all) => all.length > 0), {
        every: "10 seconds"
      })
      const { amend } = yield* ModelChain
      const at = BigInt(Math.ceil((yield* Clock.currentTimeMillis) / 1_000))
      yield* amend((state) =>
        Result.getOrThrow(
          step(
            { ...state, office: { ...state.office, named: { ...successor, dueAt: at } } },
            { _tag: "InstallSuccessor", sender: prover(8), at }
          )
        )
      )
      yield* pass(10 * hour)
      assert.isAtLeast((yield* said("RevertAnnounced")).length, 2)
      assert.isAtLeast((yield* said("CheckpointsReverted")).length, 1)
    }).pipe(Effect.provide(worldOf("succession", { parameters, ledger: { length: 2, isProvable: () => false } }))))
})
