/**
 * A node whose state update is switched off and replaced (ST-10, ST-11), under a virtual clock.
 */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Layer, Result, Stream } from "effect"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { SystemsInUse } from "../../../src/prover/node/SystemsInUse.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { prover } from "../../domain/builders.ts"
import { type Calling, signed, stateUpdate } from "../../domain/contracts/scenario.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { assertDoing } from "./activity.ts"
import { Knobs, modelPorts } from "./model.ts"
import { stubOf } from "../../support/stub.ts"

const world = connectRoles.pipe(
  Layer.provideMerge(
    Layer.mergeAll(modelPorts, Alarms.layer, MemoryTransport.layer, Layer.succeed(L1PollInterval, "250 millis"))
  )
)

const forever = 2n ** 63n
const successor = { stateUpdate: prover(0x51), systems: new Map([[1, { bindsMergers: false }]]) }

/** The validators decide something, and L1 carries it out in a block of its own. */
const decide = Effect.fnUntraced(function*(call: Calling) {
  const { amend } = yield* ModelChain
  const at = BigInt(Math.ceil((yield* Clock.currentTimeMillis) / 1_000))
  yield* amend((state) => Result.getOrThrow(step(state, { sender: prover(8), ...call, at } as never)))
  yield* pass(2)
})

const alarms = Effect.gen(function*() {
  const on = yield* Effect.flatMap(Stream.runHead((yield* Alarms).changes), Effect.fromOption)
  return on.map(({ cause }) => cause._tag)
})
const activity = Effect.gen(function*() {
  return (yield* Effect.flatMap(Stream.runHead((yield* Settler).changes()), Effect.fromOption)).activity
})
const reached = Effect.flatMap(
  Knobs,
  ({ events }) =>
    Effect.map(
      events,
      (all) => all.flatMap((event) => event._tag === "StateUpdated" ? [event.to.number as number] : [])
    )
)

describe("a node and its state update", () => {
  virtual("ST-11: one wrong answer about the verifier raises no alarm that stays", () =>
    Effect.gen(function*() {
      const l1 = yield* L1
      let questions = 0
      const takesProofs: typeof l1.takesProofs = (...about) =>
        Effect.map(l1.takesProofs(...about), (takes) => ++questions > 1 && takes)
      yield* Effect.provideService(startRoles(), L1, stubOf(l1, { takesProofs }))
      yield* pass(2)
      assert.deepStrictEqual(yield* alarms, ["ProofsNotTaken"])
      yield* pass(400)
      assert.notInclude(yield* alarms, "ProofsNotTaken")
    }).pipe(Effect.provide(world)))

  virtual("ST-10: the alarm about a successor ends when no one can install it any more", () =>
    Effect.gen(function*() {
      yield* startRoles()
      yield* decide({ _tag: "NameSuccessor", successor, validUntil: forever, ...signed() })
      yield* pass(110)
      assert.include(yield* alarms, "SuccessorNamed")
      yield* pass(30)
      assert.notInclude(yield* alarms, "SuccessorNamed")
    }).pipe(Effect.provide(world)))

  virtual(
    "ST-10: a node with the file of an expired successor keeps the parameters in office",
    () =>
      Effect.gen(function*() {
        yield* startRoles()
        yield* decide({ _tag: "NameSuccessor", successor, validUntil: forever, ...signed() })
        const l1 = yield* L1
        const options = yield* SettlerOptions
        const inOffice = options.parameters
        const inFile = new ProtocolParameters({ ...inOffice, proofDeadline: 2 * inOffice.proofDeadline })
        const { changes } = Context.get(
          yield* Layer.build(Layer.provide(SystemsInUse.layer, RollupView.layer)).pipe(
            Effect.provideService(L1, stubOf(l1, { deployedParameters: () => Effect.succeed(inOffice) })),
            Effect.provideService(SettlerOptions, { ...options, parameters: inFile })
          ),
          SystemsInUse
        )
        const used = Effect.map(
          Effect.flatMap(Stream.runHead(changes), Effect.fromOption),
          ({ parameters }) => parameters
        )
        yield* pass(70)
        assert.deepStrictEqual(yield* used, inOffice)
        yield* pass(140)
        assert.notInclude(yield* alarms, "SuccessorNamed")
        assert.deepStrictEqual(yield* used, inOffice)
      }).pipe(Effect.provide(world))
  )

  virtual(
    "ST-10, ST-11: waits while its verifier is off, tells its operator, and settles again under the successor",
    () =>
      Effect.gen(function*() {
        yield* startRoles()
        yield* pass(40)
        const before = yield* reached
        assert.isAtLeast(before.length, 1)
        assert.deepStrictEqual(yield* alarms, [])

        yield* decide({ _tag: "SwitchOff", stateUpdate, system: 1, validUntil: forever, ...signed() })
        assertDoing(yield* activity, { _tag: "VerifierOff" })
        assert.deepStrictEqual(yield* alarms, ["ProofsNotTaken"])

        yield* decide({ _tag: "NameSuccessor", successor, validUntil: forever, ...signed() })
        assert.deepStrictEqual(yield* alarms, ["ProofsNotTaken", "SuccessorNamed"])
        yield* pass(60)
        assert.deepStrictEqual(yield* reached, before, "nothing is settled, and nothing is reverted")

        yield* decide({ _tag: "InstallSuccessor" })
        assert.deepStrictEqual(yield* alarms, [])
        yield* pass(20)
        assert.isAbove((yield* reached).length, before.length)
      }).pipe(Effect.provide(world))
  )
})
