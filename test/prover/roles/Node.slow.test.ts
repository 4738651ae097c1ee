import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Layer, Ref, Stream } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { BlockRef } from "../../../src/domain/Block.ts"
import { Proof, Statement } from "../../../src/domain/Proof.ts"
import { type LogLine, withLog } from "../../../src/cli/support/log.ts"
import { L1PollInterval, replaceable } from "../../../src/chains/l1/view/Follower.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { ProofSystem, ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { SettlementShare } from "../../../src/domain/fees/Quote.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { Outgoing, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import type { EventCode } from "../../../src/platform/telemetry/Log.ts"
import { assertDoing } from "./activity.ts"
import { account, Knobs, modelPorts, refOf, strangersProof } from "./model.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { stubOf } from "../../support/stub.ts"

const world = connectRoles.pipe(
  Layer.provideMerge(
    Layer.mergeAll(modelPorts, Alarms.layer, MemoryTransport.layer, Layer.succeed(L1PollInterval, "250 millis"))
  )
)

const now = <A, E>(stream: Stream.Stream<A, E>) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)

const updates = Effect.flatMap(
  Knobs,
  ({ events }) => Effect.map(events, (all) => all.filter((event) => event._tag === "StateUpdated"))
)
const reached = Effect.map(updates, (all) => all.map(({ to }) => to.number as number))

describe("a node under a virtual clock", () => {
  virtual("proves every block once, settles in threes, and is paid what it expects", () =>
    Effect.gen(function*() {
      const supervisor = yield* startRoles()
      yield* pass(90)
      const ends = yield* reached
      assert.isAtLeast(ends.length, 3)
      assert.deepStrictEqual(ends.slice(0, 3), [3, 6, 9])
      const { begun } = yield* Knobs
      const blocks = yield* Ref.get(begun)
      assert.strictEqual(new Set(blocks).size, blocks.length, "no block was begun twice")
      const audit = yield* now((yield* RewardAuditor).changes())
      assert.deepStrictEqual([audit.compared, audit.differences], [true, []])
      assert.isAtLeast(audit.checkedBlocks, 9)
      assert.strictEqual(audit.own.account, account)
      assert.isAbove(Number(audit.own.credited), 0)
      assert.isTrue((yield* supervisor.status).every(({ restarts, state }) => restarts === 0 && state === "running"))
    }).pipe(Effect.provide(world)))

  virtual("logs one line for each proof, checkpoint, transaction and reward, with what it is about", () => {
    const lines: Array<LogLine> = []
    return Effect.gen(function*() {
      yield* startRoles()
      yield* pass(30)
      const about = (code: EventCode, fact: string) =>
        lines.flatMap((line) => line.code === code ? [line.facts?.[fact]] : [])
      assert.deepStrictEqual(
        about("ProofMade", "subject").slice(0, 3).toSorted(),
        [1, 2, 3].map((number) => `the proof of block ${number}`)
      )
      assert.deepStrictEqual(about("CheckpointRegistered", "block").slice(0, 2), [2, 4])
      assert.deepStrictEqual(about("TransactionSent", "subject"), ["the update to block 3"])
      assert.deepStrictEqual(about("TransactionConfirmed", "subject"), ["the update to block 3"])
      assert.deepStrictEqual(about("BlocksSettled", "to"), [3])
      assert.strictEqual(about("RewardCredited", "earned").length, 1)
      assert.deepStrictEqual(about("RewardFinal", "transaction"), [], "L1 may still take the update back")
      const { mine } = yield* Knobs
      for (let block = 0; block <= replaceable; block++) yield* mine
      yield* pass(2)
      assert.strictEqual(about("RewardFinal", "transaction")[0], about("TransactionConfirmed", "transaction")[0])
      const proofs = about("ProofMade", "subject")
      assert.strictEqual(new Set(proofs).size, proofs.length)
    }).pipe(Effect.provide(world), withLog("Info", (line) => void lines.push(line)))
  })

  virtual("logs nothing while it has nothing to do", () => {
    const lines: Array<LogLine> = []
    return Effect.gen(function*() {
      yield* startRoles()
      // The ledger has 60 blocks, one every six seconds.
      yield* pass("7 minutes")
      const before = lines.length
      yield* pass("8 minutes")
      assert.deepStrictEqual(lines.slice(before).map(({ code, message }) => `${code} ${message}`), [])
    }).pipe(Effect.provide(world), withLog("Info", (line) => void lines.push(line)))
  })

  virtual("the planner publishes its view only when it has changed", () =>
    Effect.gen(function*() {
      yield* startRoles()
      const views = yield* (yield* TreePlanner).changes().pipe(Stream.interruptWhen(pass(60)), Stream.runCollect)
      assert.isAbove(views.length, 10)
      for (const [i, view] of views.entries()) assert.notDeepEqual(view, views[i - 1])
    }).pipe(Effect.provide(world)))

  virtual("OC-4: stops work that somebody else's update made superfluous", () =>
    Effect.gen(function*() {
      yield* startRoles()
      const { begun, interrupted, provingTime, settleForeign } = yield* Knobs
      yield* Ref.set(provingTime, Duration.minutes(2))
      yield* pass(30)
      assert.deepStrictEqual(yield* Ref.get(begun), [1, 2])
      yield* settleForeign(4)
      yield* pass(2)
      assert.deepStrictEqual([...yield* Ref.get(interrupted)].sort(), [1, 2])
      assert.deepStrictEqual((yield* Ref.get(begun)).slice(2), [5])
      assert.strictEqual((yield* now((yield* TreePlanner).changes())).tip.number, 4)
    }).pipe(Effect.provide(world)))

  virtual("OC-3: takes the oldest blocks without a proof, as many as there are workers", () =>
    Effect.gen(function*() {
      yield* startRoles()
      const { begun, provingTime } = yield* Knobs
      yield* Ref.set(provingTime, Duration.seconds(20))
      yield* pass(40)
      assert.deepStrictEqual(yield* Ref.get(begun), [1, 2, 3, 4])
    }).pipe(Effect.provide(world)))

  virtual(
    "OC-1, OC-4: a stranger's proof takes the place of work in progress, and its false block number is found out",
    () =>
      Effect.gen(function*() {
        yield* startRoles()
        const { interrupted, provingTime } = yield* Knobs
        yield* Ref.set(provingTime, Duration.minutes(2))
        yield* pass(20)
        const planner = yield* TreePlanner
        const theirs = strangersProof(1)
        const elsewhere = new Proof({
          ...theirs,
          statement: new Statement({
            ...theirs.statement,
            from: new BlockRef({ ...theirs.statement.from, number: BlockNumber.make(1) })
          })
        })
        assert.match(
          (yield* Effect.flip(planner.offer({ proof: elsewhere }))).message,
          /for other blocks than this ledger's/
        )
        assert.isTrue(yield* planner.offer({ proof: theirs }))
        assert.isFalse(yield* planner.offer({ proof: theirs }), "known already")
        yield* pass(1)
        assert.deepStrictEqual(yield* Ref.get(interrupted), [1])
        assert.deepStrictEqual((yield* now(planner.changes())).heaviest.map(({ id }) => id), [theirs.id])
      }).pipe(Effect.provide(world))
  )

  virtual(
    "OC-1: a stranger's proof is kept even if loading and verifying it takes minutes",
    () =>
      Effect.gen(function*() {
        yield* Ref.set((yield* Knobs).provingTime, Duration.hours(1))
        yield* Effect.updateService(startRoles(), ProofSystem, (system) => ({
          ...system,
          verify: (proof) => Effect.delay(system.verify(proof), "2 minutes")
        }))
        yield* pass(20)
        const planner = yield* TreePlanner
        const kept = Effect.map(now(planner.changes()), ({ heaviest }) => heaviest.length)
        yield* Effect.forkChild(planner.offer({ proof: strangersProof(1) }))
        yield* pass(110)
        assert.strictEqual(yield* kept, 0)
        yield* pass(20)
        assert.strictEqual(yield* kept, 1)
      }).pipe(Effect.provide(world))
  )

  virtual("OC-5: a proof that comes too late is no error", () =>
    Effect.gen(function*() {
      yield* startRoles()
      const { settleForeign } = yield* Knobs
      yield* pass(30)
      yield* settleForeign(4)
      yield* pass(2)
      assert.isFalse(yield* (yield* TreePlanner).offer({ proof: strangersProof(2) }))
    }).pipe(Effect.provide(world)))

  virtual("ND-5: whoever is idle says why", () =>
    Effect.gen(function*() {
      yield* startRoles()
      yield* pass(2)
      assertDoing((yield* now((yield* ProverPool).changes())).idle, { _tag: "NothingWaits" })
      assertDoing((yield* now((yield* Settler).changes())).activity, { _tag: "NoCheckpoint", tip: 0 })
      yield* pass(16)
      assertDoing((yield* now((yield* Settler).changes())).activity, { _tag: "TooFewBlocks", wanted: 3 })
    }).pipe(Effect.provide(world)))

  virtual(
    "ND-4: inputs that cannot succeed are quarantined and told, and nothing spins on them",
    () =>
      Effect.gen(function*() {
        yield* startRoles()
        const { begun, failure } = yield* Knobs
        yield* Ref.set(
          failure,
          (block) =>
            block === 2
              ? new ProvingFailed({
                subject: "block 2",
                reason: "the witness does not satisfy the circuit",
                retry: false
              })
              : undefined
        )
        yield* pass(60)
        const view = yield* now((yield* TreePlanner).changes())
        assert.deepStrictEqual<ReadonlyArray<number>>(view.quarantined, [2])
        assert.strictEqual(view.provenTo.number, 1)
        assert.strictEqual((yield* Ref.get(begun)).filter((block) => block === 2).length, 1)
        assert.deepStrictEqual(
          yield* reached,
          [],
          "an update without block 2 proves nothing beyond block 1, and one block is no update"
        )
      }).pipe(Effect.provide(world))
  )

  virtual("ND-4: a worker that is lost again and again is not tried for ever", () =>
    Effect.gen(function*() {
      yield* startRoles()
      const { begun, failure } = yield* Knobs
      yield* Ref.set(
        failure,
        (block) =>
          block === 1 ? new ProvingFailed({ subject: "block 1", reason: "the worker died", retry: true }) : undefined
      )
      yield* pass(120)
      assert.strictEqual(
        (yield* Ref.get(begun)).filter((block) => block === 1).length,
        7,
        "five times while other blocks are proven"
      )
      assert.deepStrictEqual<ReadonlyArray<number>>((yield* now((yield* TreePlanner).changes())).quarantined, [1])
    }).pipe(Effect.provide(world)))

  virtual(
    "ND-4: a broken prover is asked less and less often, and no block is blamed for it",
    () =>
      Effect.gen(function*() {
        yield* startRoles()
        const { begun, failure } = yield* Knobs
        yield* Ref.set(
          failure,
          (block) => new ProvingFailed({ subject: `block ${block}`, reason: "the prover is broken", retry: true })
        )
        yield* pass(180)
        assert.isAtMost((yield* Ref.get(begun)).length, 16)
        assert.deepStrictEqual((yield* now((yield* TreePlanner).changes())).quarantined, [])
        const alarms = Effect.map(now((yield* Alarms).changes), (on) => on.map(({ cause }) => cause._tag))
        assert.deepStrictEqual(yield* alarms, ["ProverFailing"])
        yield* Ref.set(failure, () => undefined)
        yield* pass(180)
        assert.deepStrictEqual(yield* alarms, [])
        assert.isNotEmpty(yield* reached, "and when it is mended, it goes on")
      }).pipe(Effect.provide(world))
  )

  virtual(
    "ND-3: a crash between sending and the receipt sends the same transaction again, and none beside it",
    () =>
      Effect.gen(function*() {
        const { holdBack, sent } = yield* Knobs
        yield* Ref.set(holdBack, true)
        yield* Effect.scoped(Effect.andThen(startRoles(), pass(40)))
        assert.strictEqual((yield* Ref.get(sent)).length >= 1, true)
        yield* Ref.set(holdBack, false)
        yield* startRoles()
        yield* pass(40)
        assert.strictEqual(new Set((yield* Ref.get(sent)).slice(0, 2)).size, 1)
        const ends = yield* reached
        assert.strictEqual(ends[0], 3)
        assert.strictEqual(new Set(ends).size, ends.length)
      }).pipe(Effect.provide(world))
  )

  virtual(
    "ND-3: an update that was included while the node was down is concluded, and the next one follows",
    () =>
      Effect.gen(function*() {
        const { settleForeign, updateTo } = yield* Knobs
        const store = yield* Store
        // Somebody else was faster; our transaction is still pending when the node starts.
        yield* pass(30)
        const { hash, nonce, raw } = yield* (yield* L1).sign(yield* updateTo(3), 0, 500_000n, {
          maxFeePerGas: 2n,
          maxPriorityFeePerGas: 1n
        })
        yield* settleForeign(3)
        yield* store.putOutgoing(
          new Outgoing({
            kind: "update",
            key: `${refOf(0).hash}..${refOf(3).hash}`,
            subject: "the update to block 3",
            block: BlockNumber.make(3),
            nonce,
            state: "pending",
            worth: 0n,
            expiresAt: null,
            variants: [new Variant({ raw, hash, cancels: false })]
          }),
          []
        )
        const supervisor = yield* startRoles()
        yield* pass(60)
        const [first, next] = yield* reached
        // The node first uses the nonce otherwise: whoever has the old transaction could still send it. Meanwhile more
        // blocks are proven.
        assert.strictEqual(first, 3)
        assert.isTrue(next !== undefined && next > 3 && next % 3 === 0, "the next update continues it")
        assert.isTrue((yield* supervisor.status).every(({ restarts }) => restarts === 0))
        assert.isTrue((yield* store.allOutgoing).every(({ id }) => id !== hash), "it is abandoned")
      }).pipe(Effect.provide(world))
  )

  virtual("FM-5: a quote takes the gas of settlement from L1", () =>
    Effect.gen(function*() {
      let asked = 0
      const recentGas = Effect.sync(() => ({
        updates: [{ blocks: 3, gas: 960_000n }],
        checkpoints: [asked++ === 0 ? 400_000n : 600_000n]
      }))
      yield* Effect.provideService(startRoles(), L1, stubOf(yield* L1, { recentGas }))
      yield* pass(7)
      const gasPerBlock = Effect.map(
        (yield* FeeController).quote({ proverGas: 11_000n as never, blocks: 1 }),
        ({ parts }) => parts.settlement?.gasPerBlock
      )
      assert.deepStrictEqual([yield* gasPerBlock, yield* gasPerBlock, asked], [537_700n, 537_700n, 1])
      yield* pass(6)
      assert.strictEqual(yield* gasPerBlock, 637_700n)
    }).pipe(Effect.provide(world)))

  virtual("FM-5: a quote's cap covers the dearest course of the next blocks", () =>
    Effect.gen(function*() {
      yield* startRoles()
      yield* pass(30)
      const fees = yield* FeeController
      const now1 = yield* fees.quote({ proverGas: 11_000n as never, blocks: 1 })
      const later = yield* fees.quote({ proverGas: 11_000n as never, blocks: 1_000 })
      assert.strictEqual(now1.fee, now1.price * 11_000n)
      assert.strictEqual(now1.parts.proverFee, now1.fee)
      assert.deepStrictEqual(
        now1.parts.settlement,
        new SettlementShare({ gasPerBlock: 260_000n, l1GasPrice: 7n, share: 7n * 260_000n })
      )
      const inTime = yield* fees.quote({ proverGas: 11_000n as never, blocks: 10, overdue: 0n as never })
      const late = yield* fees.quote({ proverGas: 11_000n as never, blocks: 10 })
      assert.isTrue(inTime.maxProverFee < late.maxProverFee, "a backlog that is ruled out needs no room in the cap")
      assert.isTrue(now1.maxProverFee > now1.fee && later.maxProverFee > now1.maxProverFee)
      assert.strictEqual(later.priceBound, (1n << 64n) - 1n, "the price has an end, and so has the bound")
    }).pipe(Effect.provide(world)))
})
