/** A node asks for an update at a revision that it does not know, and never calls that a loss of money. */
import { assert } from "@effect/vitest"
import { Effect, Layer, Result, Stream } from "effect"
import { Credited } from "../../../../src/chains/l1/logs/Events.ts"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { L1PollInterval } from "../../../../src/chains/l1/view/Follower.ts"
import { presentRevision } from "../../../../src/domain/contracts/Revision.ts"
import { step } from "../../../../src/domain/contracts/Settlement.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { connectRoles, startRoles } from "../../../../src/prover/node/ProverNode.ts"
import { RewardAuditor } from "../../../../src/prover/roles/auditor/RewardAuditor.ts"
import * as MemoryTransport from "../../../../src/prover/rpc/MemoryTransport.ts"
import { prover } from "../../../domain/builders.ts"
import { signed } from "../../../domain/contracts/scenario.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { stubOf } from "../../../support/stub.ts"
import { modelPorts } from "../model.ts"

const ports = Layer.mergeAll(
  modelPorts,
  MemoryTransport.layer,
  Alarms.layer,
  Layer.succeed(L1PollInterval, "250 millis")
)
const world = Layer.provideMerge(connectRoles, ports)

const causes = Effect.gen(function*() {
  const alarms = yield* Effect.flatMap(Stream.runHead((yield* Alarms).changes), Effect.fromOption)
  return alarms.map(({ cause }) => cause)
})

/** Other rules for the same money: the submission share is called a bonus. */
const underOtherRules = (event) =>
  event._tag === "Credited" && event.kind === "submission" ? new Credited({ ...event, kind: "bonus" }) : event

for (const [revision, alarm] of [[presentRevision, "MoneyDiffers"], [presentRevision + 1, "RevisionUnknown"]]) {
  virtual(`other credits under revision ${revision} raise only ${alarm}`, () =>
    Effect.gen(function*() {
      const l1 = yield* L1
      const events = (...asked) => Effect.map(l1.events(...asked), (all) => all.map(underOtherRules))
      yield* Effect.provideService(startRoles(), L1, stubOf(l1, { events, revision: () => Effect.succeed(revision) }))
      yield* pass(100)
      assert.deepStrictEqual((yield* causes).map(({ _tag }) => _tag), [alarm])
      const report = yield* Effect.flatMap(Stream.runHead((yield* RewardAuditor).changes()), Effect.fromOption)
      assert.strictEqual(report.notCompared === null, revision === presentRevision, "no agreement without an audit")
    }).pipe(Effect.provide(world)))
}

virtual(
  "a named successor of an unknown revision raises the alarm before it is installed",
  () =>
    Effect.gen(function*() {
      const l1 = yield* L1
      const successor = { stateUpdate: prover(0x51), systems: new Map([[1, { bindsMergers: false }]]) }
      const revision = (which) => Effect.succeed(presentRevision + Number(which === successor.stateUpdate))
      yield* Effect.provideService(startRoles(), L1, stubOf(l1, { revision }))
      yield* pass(5)
      assert.isEmpty(yield* causes)
      const chain = yield* ModelChain
      const { timestamp } = yield* l1.latest
      const naming = { _tag: "NameSuccessor", successor, validUntil: 2n ** 63n, sender: prover(8), at: timestamp + 5n }
      yield* chain.amend((state) => Result.getOrThrow(step(state, { ...naming, ...signed() })))
      yield* pass(10)
      assert.deepInclude(yield* causes, { _tag: "RevisionUnknown", revision: presentRevision + 1, isActive: false })
    }).pipe(Effect.provide(world))
)
