/** A rollup's own proof system that makes bad final proofs: what the node tells its operator, and how it goes on. */
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { concat } from "viem"
import { type LogLine, withLog } from "../../../src/cli/support/log.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { ProofSystem, ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { Knobs, modelPorts } from "./model.ts"

const world = connectRoles.pipe(
  Layer.provideMerge(
    Layer.mergeAll(modelPorts, Alarms.layer, MemoryTransport.layer, Layer.succeed(L1PollInterval, "250 millis"))
  )
)
const alarms = Effect.gen(function*() {
  return yield* Effect.flatMap(Stream.runHead((yield* Alarms).changes), Effect.fromOption)
})
const updates = Effect.flatMap(
  Knobs,
  ({ events }) => Effect.map(events, (all) => all.filter(({ _tag }) => _tag === "StateUpdated").length)
)

/** Starts a node whose final proofs are made like this. */
const startWith = Effect.fnUntraced(
  function*(own: (system: ProofSystem["Service"]) => Partial<ProofSystem["Service"]>) {
    const system = yield* ProofSystem
    yield* Effect.provideService(startRoles(), ProofSystem, ProofSystem.of({ ...system, ...own(system) }))
  }
)

describe("a proof system of the rollup's own", () => {
  virtual(
    "ST-3: encodes proofs as L1's verifier does not expect: the operator is told, and nothing is sent until it is mended",
    () =>
      Effect.gen(function*() {
        let wrong = true
        yield* startWith((system) => ({
          proveForL1: (submission, onProgress) =>
            Effect.map(system.proveForL1(submission, onProgress), (bytes) => wrong ? concat([bytes, "0x00"]) : bytes)
        }))
        yield* pass(40)
        const [alarm] = yield* alarms
        assert.match(
          alarm!.message,
          /L1 refuses the groth16 proof of the update to block \d+, although this node accepts the proof of each block/
        )
        assert.match(alarm!.cure, /docs\/rollup\/proof-systems.md/)
        assert.strictEqual(yield* updates, 0)
        wrong = false
        yield* pass(10)
        assert.deepStrictEqual(yield* alarms, [])
        assert.isAtLeast(yield* updates, 1)
      }).pipe(Effect.provide(world))
  )

  for (const { retry, told } of [
    { retry: true, told: "a host tries again later and later" },
    { retry: false, told: "the operator finds them in quarantine" }
  ]) {
    virtual(`ND-4: fails to encode proofs: ${told}, and the log names each failure once`, () => {
      const lines: Array<LogLine> = []
      let attempts = 0
      return Effect.gen(function*() {
        yield* startWith(() => ({
          updateWork: true,
          proveForL1: () =>
            Effect.suspend(() =>
              Effect.fail(new ProvingFailed({ subject: `update ${++attempts}`, reason: "out of luck", retry }))
            )
        }))
        yield* pass(120)
        assert.isAtLeast(attempts, 2)
        assert.isAtMost(attempts, 20)
        const messages = lines.map(({ message }) => message)
        assert.lengthOf(
          messages.filter((message) => /^proving update \d+ failed: out of luck$/.test(message)),
          attempts
        )
        assert.lengthOf(messages, new Set(messages).size)
        assert.deepStrictEqual((yield* alarms).map(({ cause }) => cause._tag), [
          retry ? "ProverFailing" : "JobQuarantined"
        ])
        assert.strictEqual(messages.some((message) => message.includes("lignum jobs show submission:")), !retry)
      }).pipe(Effect.provide(world), withLog("Warn", (line) => void lines.push(line)))
    })
  }
})
