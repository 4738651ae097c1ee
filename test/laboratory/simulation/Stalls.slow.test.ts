/** Whole nodes: every stall has an alarm, and every alarm ends with its cause (ND-5). */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option, Ref, Stream } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { pass, virtual } from "./virtual.ts"
import { said, worldOf } from "./world.ts"

const world = (length = 8) => Effect.provide(worldOf("stalls", { ledger: { blockTime: Duration.minutes(1), length } }))
const alice = (options = {}) => makeOperator({ name: "alice", account: simulatedAccount(1), ...options })
const tip = Effect.flatMap(ModelChain, ({ head }) => Effect.map(head, ({ state }) => state.tip.number))
const alarmsOf = ({ alarms }) => Effect.map(Stream.runHead(alarms.changes), Option.getOrThrow)
const codesOf = (node) => Effect.map(alarmsOf(node), (alarms) => alarms.map(({ cause }) => cause._tag))

/** Collects the messages of all alarms that a node ever has. */
const everRaised = Effect.fnUntraced(function*({ alarms }) {
  const messages = new Set()
  yield* Effect.forkScoped(
    Stream.runForEach(alarms.changes, (on) => Effect.sync(() => on.forEach(({ message }) => messages.add(message))))
  )
  return messages
})

describe("ND-5: a stall", () => {
  virtual(
    "by a proof that hangs has an alarm, which outlasts a restart of the settler and ends with the proof",
    () =>
      Effect.gen(function*() {
        const node = yield* alice()
        yield* Ref.set(
          node.prover.blockTime,
          ({ header }) => header.number === 3 ? Duration.minutes(30) : Duration.seconds(5)
        )
        yield* node.start
        yield* pass("20 minutes")
        const [alarm] = yield* alarmsOf(node)
        assert.strictEqual(
          alarm?.message,
          "checkpoints wait, and settlement stays at block 2: the block job for block 3 makes no progress on alice (proving)"
        )
        assert.strictEqual(alarm.severity, "blocking")
        yield* node.crash("settler")
        yield* pass("4 minutes")
        assert.deepStrictEqual(yield* alarmsOf(node), [alarm])
        yield* pass("12 minutes")
        assert.deepStrictEqual([yield* tip, yield* codesOf(node)], [8, []])
      }).pipe(world())
  )

  virtual("is not forgotten at a revert", () => {
    const times = { idleFallback: 300, turnLength: 60, targetLag: 60, bonusRamp: 60, proofDeadline: 1_200 }
    // Each revert drops the blocks, so no checkpoint waits until there are new ones.
    const ledger = { blockTime: Duration.minutes(1), length: 2, isProvable: () => false }
    return Effect.gen(function*() {
      // A first proof may be silent for an hour, and each revert comes sooner.
      const node = yield* alice({ proofs: { blockTime: () => Duration.hours(5) }, settling: { revertUnproven: true } })
      const raised = yield* everRaised(node)
      yield* node.start
      yield* pass("2 hours")
      assert.isAtLeast((yield* said("CheckpointsReverted")).length, 2)
      assert.match([...raised].join(), /settlement stays at block 0: the block job for block 1 makes no progress/)
    }).pipe(Effect.provide(worldOf("reverts", { parameters: { ...defaultParameters, ...times }, ledger })))
  })

  virtual(
    "by a quarantined job has an alarm with the last failure, until the operator retries the job",
    () =>
      Effect.gen(function*() {
        const node = yield* alice()
        const killed = new ProvingFailed({ subject: "block 3", reason: "it was killed", retry: true })
        yield* Ref.set(node.prover.failure, (block) => block === 3 ? killed : undefined)
        yield* node.start
        yield* pass("30 minutes")
        const alarms = (yield* alarmsOf(node)).filter(({ cause }) => cause._tag !== "ProverFailing")
        assert.deepStrictEqual(alarms.map(({ message }) => message), [
          "the proof of block 3 is quarantined, and settlement cannot pass it: it was killed"
        ])
        yield* Ref.set(node.prover.failure, () => undefined)
        yield* node.jobs.retry(alarms[0].cause.job)
        yield* pass("3 minutes")
        assert.deepStrictEqual([yield* tip, yield* codesOf(node)], [8, []])
      }).pipe(world())
  )

  virtual("is not seen in slow proofs, or in the wait for a full update", () =>
    Effect.gen(function*() {
      const node = yield* alice({
        proofs: { blockTime: () => Duration.minutes(25), capacity: 1 },
        settling: { blocksPerUpdate: 8, patience: "45 minutes" }
      })
      const raised = yield* everRaised(node)
      yield* node.start
      yield* pass("100 minutes")
      // Such a wait is only late.
      assert.deepStrictEqual(
        [yield* tip, [...raised].filter((message) => !message.includes("has waited for 1 h"))],
        [2, []]
      )
    }).pipe(world(2)))
})

describe("ND-5: an alarm whose role restarts", () => {
  virtual("stays the same alarm while its cause lasts, and ends when the cause is gone", () =>
    Effect.gen(function*() {
      const { sick } = yield* ModelLedger
      const node = yield* alice()
      yield* node.start
      yield* Ref.set(sick, true)
      yield* pass("3 minutes")
      const [{ since }] = yield* alarmsOf(node)
      yield* node.crash("tree-planner")
      yield* pass("3 minutes")
      assert.deepStrictEqual((yield* alarmsOf(node)).map((alarm) => [alarm.cause._tag, alarm.since]), [[
        "LedgerUnavailable",
        since
      ]])
      yield* Ref.set(sick, false)
      yield* node.crash("tree-planner")
      yield* pass("1 minute")
      assert.deepStrictEqual(yield* codesOf(node), [])
    }).pipe(world()))
})
