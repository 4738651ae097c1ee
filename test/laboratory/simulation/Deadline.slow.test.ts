/** The proof deadline with whole nodes (CP-4): what was in flight when it came, and what becomes of it. */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Ref } from "effect"
import { JobState } from "../../../src/prover/jobs/Jobs.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { blockIn, ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, deedsOf, hour, minute, said, until, worldOf } from "./world.ts"

/** The devnet's deadline is a day; most of it would be spent waiting. */
const parameters = { ...defaultParameters, proofDeadline: 8 * hour }
const { proofDeadline, turnLength } = parameters
const deadline = Duration.seconds(proofDeadline)
const past = (more: Duration.Input) => Duration.sum(deadline, Duration.fromInputUnsafe(more))
const before = (less: Duration.Input) => Duration.subtract(deadline, Duration.fromInputUnsafe(less))
const alice = simulatedAccount(1)
const bob = simulatedAccount(2)
/** Consensus finds that neither can be proven, and replaces them after a revert. */
const twoBlocks = { parameters, ledger: { length: 2, isProvable: () => false } }

const tipOf = Effect.flatMap(ModelLedger, (ledger) => ledger.rollup)
const registered = Effect.map(said("CheckpointRegistered"), (all) => all[1]!.time)

/** A prover that is as slow as said. It leaves others ten minutes to prove what is due, before it asks for a revert. */
const slow = (
  blockTime: Duration.Duration,
  { account = alice, name = "alice", patience = "10 minutes", revertUnproven = true, tick = "1 minute" }: {
    readonly account?: typeof alice
    readonly name?: string
    readonly patience?: Duration.Input
    readonly revertUnproven?: boolean
    readonly tick?: Duration.Input
  } = {}
) =>
  makeOperator({
    name,
    account,
    settling: { blocksPerUpdate: 2, patience, revertUnproven },
    proofs: { blockTime: () => blockTime, timeLimit: Duration.days(2) },
    tick
  })

describe("CP-4: the proof deadline", () => {
  virtual(
    "CP-4, OC-4: comes while a proof is in the making: the checkpoint is reverted, the work dropped, and the blocks in its place are settled",
    () =>
      Effect.gen(function*() {
        const node = yield* slow(past("3 hours"))
        yield* node.start
        yield* pass(deadline)
        assert.deepStrictEqual((yield* Ref.get(node.prover.begun)).toSorted(), [1, 2])
        const replaced = yield* tipOf
        yield* Ref.set(node.prover.blockTime, () => Duration.seconds(4))
        yield* until("the revert", Effect.map(said("CheckpointsReverted"), (all) => all.length > 0), {
          every: "10 seconds"
        })
        const [revert] = yield* said("CheckpointsReverted")
        const due = (yield* registered) + proofDeadline
        assert.isAbove(revert!.time, due)
        // An empty L1 block, two looks a minute apart, and patience; then a turn, an empty L1 block and another look.
        assert.isAtMost(revert!.time, due + 17 * minute + turnLength + 7 * minute)
        const [announced] = yield* said("RevertAnnounced")
        assert.isAbove(revert!.time, announced!.time + turnLength)

        yield* pass(hour)
        assert.deepStrictEqual(
          (yield* Ref.get(node.prover.interrupted)).toSorted(),
          [1, 2],
          "nobody needs them any more"
        )
        const after = yield* tipOf
        const [update, ...more] = yield* said("StateUpdated")
        assert.deepStrictEqual(more, [])
        assert.strictEqual(update!.to.hash, blockIn(after, 2)!.hash)
        assert.notStrictEqual(update!.to.hash, blockIn(replaced, 2)!.hash)
        assert.deepStrictEqual(yield* deedsOf(alice), ["announce", "revert", "update to 2"])
        assert.deepStrictEqual(
          yield* node.jobs.list({ states: JobState.literals, most: 100 }),
          [],
          "what is behind the tip is forgotten"
        )
        yield* assertSound(node)
      }).pipe(Effect.provide(worldOf("making", twoBlocks)))
  )

  virtual(
    "CP-4, ND-3: comes while an update is on its way: it is undone, and the next one follows",
    () =>
      Effect.gen(function*() {
        // Alice's proofs are ready just in time, but her line is down. Bob has no proofs at all.
        const first = yield* slow(before("5 minutes"), { patience: "100 days", revertUnproven: false })
        const second = yield* slow(past("3 days"), { account: bob, name: "bob" })
        yield* Ref.set(first.line.loses, true)
        yield* first.start
        yield* second.start
        yield* until("the update is signed", Effect.map(first.store.allOutgoing, (all) => all.length > 0), {
          every: "10 seconds"
        })
        yield* Ref.set(first.prover.blockTime, () => Duration.seconds(4))
        yield* until("the revert", Effect.map(said("CheckpointsReverted"), (all) => all.length > 0), {
          every: "10 seconds"
        })
        yield* Ref.set(first.line.loses, false)
        yield* pass(hour)
        assert.deepStrictEqual(yield* deedsOf(bob), ["announce", "revert"])
        assert.deepStrictEqual(yield* deedsOf(alice), ["nothing", "update to 2"])
        const [update] = yield* said("StateUpdated")
        assert.strictEqual(update!.to.hash, blockIn(yield* tipOf, 2)!.hash)
        yield* assertSound(first)
        yield* assertSound(second)
      }).pipe(Effect.provide(worldOf("sending", twoBlocks)))
  )

  virtual(
    "CP-4: takes nothing from a proof that is late: the same blocks get another checkpoint, and the work on them goes on",
    () =>
      Effect.gen(function*() {
        const node = yield* slow(past("3 hours"))
        yield* node.start
        const earlier = yield* until("the revert", Effect.map(said("CheckpointsReverted"), (all) => all.length > 0), {
          every: "10 seconds"
        }).pipe(
          Effect.andThen(tipOf)
        )
        assert.deepStrictEqual(yield* said("StateUpdated"), [])
        yield* until("an update", Effect.map(said("StateUpdated"), (all) => all.length > 0), { every: "10 seconds" })
        const [update] = yield* said("StateUpdated")
        assert.strictEqual(update!.to.hash, blockIn(earlier, update!.to.number)!.hash)
        assert.deepStrictEqual(yield* Ref.get(node.prover.interrupted), [])
        assert.deepStrictEqual((yield* deedsOf(alice)).slice(0, 2), ["announce", "revert"])
        // Genesis, 2 and 4. L1 refuses 2 behind genesis for ever, so 1 comes between them.
        const checkpoints = (yield* said("CheckpointRegistered")).map(({ checkpoint }) => checkpoint)
        assert.deepStrictEqual(checkpoints.map(({ number }) => Number(number)), [0, 2, 4, 1, 2, 4])
        assert.strictEqual(checkpoints[3]!.parent, checkpoints[0]!.id)
        assert.strictEqual(checkpoints[5]!.blockHash, checkpoints[2]!.blockHash)
        yield* assertSound(node)
      }).pipe(Effect.provide(worldOf("late", { parameters })))
  )

  virtual(
    "CP-4: an announced revert is cancelled by the proof that comes before its turn is over",
    () =>
      Effect.gen(function*() {
        // Ready some minutes after the announcement.
        const node = yield* slow(past("35 minutes"))
        yield* node.start
        yield* pass(past("4 hours"))
        assert.strictEqual((yield* said("RevertAnnounced")).length, 1)
        assert.deepStrictEqual(yield* said("CheckpointsReverted"), [])
        assert.deepStrictEqual(yield* deedsOf(alice), ["announce", "update to 1", "update to 2"])
        yield* assertSound(node)
      }).pipe(Effect.provide(worldOf("cancelled", twoBlocks)))
  )

  virtual("CP-4: does not come for who proves at the last minute", () =>
    Effect.gen(function*() {
      // Block 2 and its checkpoint are 20 minutes old when the ledger starts to count.
      const node = yield* slow(before("1 minute"), { patience: "100 days", tick: "20 seconds" })
      yield* node.start
      yield* pass(past("2 hours"))
      const [update] = yield* said("StateUpdated")
      assert.isAtMost(update!.time, (yield* registered) + proofDeadline)
      assert.isAtLeast(update!.time, (yield* registered) + proofDeadline - 2 * minute)
      assert.deepStrictEqual(yield* said("CheckpointsReverted"), [])
      yield* assertSound(node)
    }).pipe(Effect.provide(worldOf("minute", twoBlocks))))
})
