/** Whole nodes in a rollup with led runs. */
import { assert, describe, expect } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Logger, Metric, Option, Ref, References, Result, Stream } from "effect"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import {
  accounts,
  alarmsOf,
  begunBy,
  domain,
  paidBlocks,
  proofs,
  settledTo,
  startSharing,
  tip
} from "./sharingNodes.ts"
import { pass, virtual } from "./virtual.ts"
import { activityOf, deedsOf, minute, said, until, worldOf } from "./world.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { measures } from "../../../src/platform/telemetry/Measures.ts"

const inWorld = ({ blockTime = 10, checkpointInterval = 2, lead = 4 * minute, length, provers = 2, run, ...more }) => {
  const market = { ...noMarketRules, updateBlocks: run, leadTime: lead, ...more }
  const parameters = new ProtocolParameters({ ...defaultParameters, market })
  const ledger = { blockTime: Duration.seconds(blockTime), checkpointInterval, length, demand: () => 8_000n }
  const world = worldOf("led", {
    parameters,
    provers: accounts.slice(0, provers),
    ledger,
    chain: { emptyBlocks: Duration.seconds(10) }
  })
  return Effect.provide(Layer.merge(world, layerNetwork()))
}

const updates = Effect.map(
  said("StateUpdated"),
  (all) => all.map(({ submitter, to }) => [accounts.indexOf(submitter), to.number])
)
const line = ModelChain.use(({ head }) =>
  Effect.map(head, ({ state }) => (state.office.bookings ?? []).map(({ leader }) => accounts.indexOf(leader)))
)
const bookingsBy = ({ account }) =>
  Effect.map(deedsOf(account), (deeds) => deeds.filter((deed) => deed.startsWith("book")))
const lineIs = (...leaders) => until(`the line is ${leaders}`, Effect.map(line, (found) => `${found}` === `${leaders}`))
const merging = { proofs: { ...proofs, mergeTime: Duration.seconds(1) } }

/**
 * Gives the first runs to these provers, as they would have them later on. The next in the line is a leader's deputy.
 */
const bookFirstRuns = (...leaders) =>
  ModelChain.use(({ amend }) =>
    amend((state) => {
      const size = state.parameters.market.updateBlocks
      const bookings = leaders.map((i, place) => {
        const deputy = leaders.length > 1 ? accounts[leaders[(place + 1) % leaders.length]] : null
        return { leader: accounts[i], deputy, lastBlock: size * (place + 1), isEarned: true }
      })
      const effects = bookings.map((booking) => ({
        _tag: "RunBooked",
        ...booking,
        deputy: booking.deputy ?? zeroAddress
      }))
      return { state: { ...state, office: { ...state.office, bookings } }, effects }
    })
  )

const upgradeTo = (rules) =>
  ModelChain.use(({ amend }) =>
    amend((state, at) => {
      const named = { stateUpdate: domain.stateUpdate, systems: state.systems, rules, dueAt: at }
      return Result.getOrThrow(
        step({ ...state, office: { ...state.office, named } }, { _tag: "InstallSuccessor", sender: accounts[2], at })
      )
    })
  )

describe("OC-7: a node books only if it can lead", () => {
  const startAt = (i, seconds) => {
    const own = { ...merging.proofs, blockTime: () => Duration.seconds(seconds()) }
    return startSharing(i, { blocksPerUpdate: 6 }, { proofs: own, planning: { leaderProofTime: 6_000 } })
  }
  const verdictOf = ({ roles }) => {
    return Effect.map(
      Stream.runHead(Context.get(roles, Settler).changes()),
      (status) => Option.getOrThrow(status).leading.tooSlow
    )
  }

  virtual(
    "a running node books once the bound is raised",
    () =>
      Effect.gen(function*() {
        let bound = 6_000
        const planning = { readLeaderProofTime: Effect.sync(() => bound) }
        const proofs = { ...merging.proofs, blockTime: () => Duration.seconds(20) }
        yield* startAt(0, () => 2)
        const slow = yield* startSharing(1, { blocksPerUpdate: 6 }, { proofs, planning })
        yield* settledTo(12)
        expect([yield* bookingsBy(slow), (yield* verdictOf(slow)).bound]).toEqual([[], 6_000])
        bound = 60_000
        yield* pass(5 * minute)
        expect([(yield* line).toSorted(), yield* verdictOf(slow)]).toEqual([[0, 1], undefined])
      }).pipe(inWorld({ run: 6, length: 40, blockTime: 30 }))
  )

  virtual(
    "a slow node stays out across a restart, says why, and books once it is faster",
    () =>
      Effect.gen(function*() {
        let seconds = 20
        const fast = yield* startAt(0, () => 2)
        const slow = yield* startAt(1, () => seconds)
        yield* settledTo(12)
        expect([yield* line, yield* bookingsBy(slow), yield* verdictOf(fast)]).toEqual([[0], [], undefined])
        yield* Effect.andThen(slow.stop, slow.start)
        yield* pass(40)
        expect(Math.round((yield* verdictOf(slow)).pace / 10_000)).toBe(2)
        seconds = 4
        yield* pass(13 * minute)
        expect([(yield* line).toSorted(), yield* alarmsOf(slow)]).toEqual([[0, 1], []])
      }).pipe(inWorld({ run: 6, length: 40, blockTime: 30 }))
  )

  virtual(
    "a node whose trial is refused asks once in 12 minutes, says so, and books once its prover works",
    () =>
      Effect.gen(function*() {
        let refused = 0
        const refuse = Effect.fail(new ProvingFailed({ subject: "the block", reason: "it is refused", retry: false }))
        const programs = (model) => ({
          ...model,
          proveBlock: (...all) => Effect.suspend(() => refused < 2 ? (refused++, refuse) : model.proveBlock(...all))
        })
        yield* startAt(0, () => 2)
        yield* settledTo(6)
        const newcomer = yield* startSharing(
          1,
          { blocksPerUpdate: 6 },
          { ...merging, programs, planning: { leaderProofTime: 6_000 } }
        )
        yield* pass(11 * minute)
        expect([refused, yield* alarmsOf(newcomer)]).toEqual([1, ["NodeUntimed"]])
        yield* pass(18 * minute)
        expect([refused, yield* alarmsOf(newcomer), (yield* line).includes(1)]).toEqual([2, [], true])
      }).pipe(inWorld({ run: 6, length: 80, blockTime: 30 }))
  )

  virtual("if no prover is fast enough, the fastest ones book", () =>
    Effect.gen(function*() {
      yield* Effect.forEach([12, 14, 50], (seconds, i) => startAt(i, () => seconds))
      yield* settledTo(30)
      expect((yield* line).toSorted()).toEqual([0, 1])
    }).pipe(inWorld({ run: 6, length: 30, provers: 3, blockTime: 30 })))
})

describe("a leader that misses its run", () => {
  /** Runs a story, and returns its `RunMissed` entries and the metric. */
  const missesIn = (story) => {
    const logged = []
    const logger = Logger.make(({ fiber }) => void logged.push(fiber.getRef(References.CurrentLogAnnotations)))
    return Effect.andThen(story, Metric.value(measures.missedRuns)).pipe(
      Effect.map(({ count }) => [logged.filter(({ code }) => code === "RunMissed"), count]),
      Effect.provide(Logger.layer([logger])),
      Effect.provideService(Metric.MetricRegistry, new Map())
    )
  }

  virtual("reports once, after its restart, that it was stopped", () =>
    Effect.gen(function*() {
      const story = Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        const [leader] = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 2 }, merging))
        yield* Effect.andThen(leader.stop, settledTo(2))
        for (let restarts = 0; restarts < 2; restarts++) {
          yield* Effect.andThen(leader.start, pass(30)).pipe(Effect.andThen(leader.stop))
        }
      })
      const reason = expect.stringContaining("not running")
      expect(yield* missesIn(story)).toMatchObject([[{ to: 2, winner: accounts[1], reason }], 1])
    }).pipe(inWorld({ run: 2, length: 2 })))

  virtual("reports what it was waiting for", () =>
    Effect.gen(function*() {
      const story = Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        yield* startSharing(0, { blocksPerUpdate: 2, maxFeePerGas: 1n }, merging)
        yield* startSharing(1, { blocksPerUpdate: 2 }, merging)
        yield* Effect.andThen(settledTo(2), pass(30))
      })
      expect(yield* missesIn(story)).toMatchObject([[{ to: 2, reason: expect.stringMatching(/gas|fee/) }], 1])
    }).pipe(inWorld({ run: 2, length: 2 })))
})

describe("ST-12, OC-6: leaders and their helpers", () => {
  virtual(
    "each leader proves, merges and settles its runs, across a restart, and no block is proven twice",
    () =>
      Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        const nodes = yield* Effect.forEach([0, 1, 2], (i) => startSharing(i, { blocksPerUpdate: 6 }, merging))
        yield* pass(95)
        assert.include(yield* activityOf(nodes[0]), { _tag: "AnotherProversRun", leader: accounts[1], last: 12 })
        yield* Effect.andThen(nodes[1].stop, nodes[1].start)
        yield* settledTo(18)
        assert.deepStrictEqual(yield* updates, [[0, 6], [1, 12], [0, 18]])
        assert.deepStrictEqual([yield* paidBlocks(nodes[1]), yield* begunBy(nodes[2])], [[7, 8, 9, 10, 11, 12], []])
        assert.deepStrictEqual(
          [yield* Effect.forEach(nodes, alarmsOf), yield* Effect.forEach(nodes, bookingsBy)],
          [[[], [], []], [[], [], []]]
        )
      }).pipe(inWorld({ run: 6, length: 18 }))
  )

  virtual(
    "ND-3: a deputy whose low tip fails still settles before the next prover sends",
    () =>
      Effect.gen(function*() {
        const chain = yield* ModelChain
        const tip = 2n * 10n ** 9n
        yield* Ref.set(chain.gasPrice, tip / 100n)
        yield* Ref.set(chain.tips, { suggested: tip, wanted: tip })
        yield* bookFirstRuns(0, 1, 2)
        const settling = { blocksPerUpdate: 2, replaceAfter: "1 minute", profitableOnly: true }
        const [deputy, other] = yield* Effect.forEach(
          [1, 2],
          (i) => startSharing(i, settling, { tick: "5 seconds", l1Poll: "5 seconds" })
        )
        yield* settledTo(2)
        expect(yield* updates).toEqual([[1, 2]])
        expect((yield* deputy.store.allOutgoing).map(({ variants }) => variants.length)).toEqual([2])
        expect(yield* Ref.get(other.line.sent)).toEqual([])
      }).pipe(inWorld({ run: 2, length: 2, provers: 3, lead: 12 * minute }))
  )

  virtual("a slow leader pays its deputy for every proof", () =>
    Effect.gen(function*() {
      yield* bookFirstRuns(0, 1, 2)
      const slow = { proofs: { ...merging.proofs, blockTime: () => Duration.seconds(24), capacity: 1 } }
      const leader = yield* startSharing(0, { blocksPerUpdate: 16 }, slow)
      const deputy = yield* startSharing(1, { blocksPerUpdate: 16 }, { proofs: { ...slow.proofs, capacity: 2 } })
      const faster = yield* startSharing(2, { blocksPerUpdate: 16 }, merging)
      yield* settledTo(16)
      assert.deepStrictEqual(yield* updates, [[0, 16]])
      assert.isAtLeast((yield* paidBlocks(leader)).length, 5)
      assert.isAtLeast((yield* paidBlocks(deputy)).length, 5)
      assert.isEmpty(yield* begunBy(faster))
      assert.includeMembers(
        [...yield* paidBlocks(deputy), ...yield* Ref.get(deputy.prover.interrupted)],
        yield* begunBy(deputy)
      )
    }).pipe(inWorld({ run: 16, length: 16, lead: 5 * minute, provers: 3 })))

  virtual(
    "a leader makes its redundant proof after its own run, so that it needs no help",
    () =>
      Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        const tight = { proofs: { blockTime: () => Duration.seconds(8), capacity: 1 } }
        yield* startSharing(0, { blocksPerUpdate: 6 }, tight)
        const holder = yield* startSharing(1, { blocksPerUpdate: 6, redundancy: true }, tight)
        yield* Ref.set((yield* ModelChain).gasPrice, 10n)
        yield* pass(4 * minute)
        assert.deepStrictEqual((yield* begunBy(holder)).slice(0, 6), [7, 8, 9, 10, 11, 12])
        assert.deepStrictEqual(yield* deedsOf(holder.account), ["update to 12", "redundant to 6"])
      }).pipe(inWorld({ run: 6, length: 12 }))
  )

  virtual(
    "nodes that cannot hear each other stop proving for each other, and settle on time",
    () =>
      Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        yield* (yield* MemoryNetwork).connect(() => false)
        const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 12 }))
        yield* settledTo(36)
        assert.deepStrictEqual(yield* updates, [[0, 12], [1, 24], [0, 36]])
        assert.strictEqual(Math.max(...yield* begunBy(nodes[1])), 24)
        assert.include(yield* alarmsOf(nodes[1]), "LeaderShunned")
      }).pipe(inWorld({ run: 12, length: 36 }))
  )

  virtual(
    "nodes that start after an outage, and find each other late, blame no leader for the blocks that have waited",
    () =>
      Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        yield* pass(5 * minute)
        yield* (yield* MemoryNetwork).connect(() => false)
        const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 12 }))
        yield* settledTo(12)
        yield* pass(minute)
        assert.isAtLeast((yield* begunBy(nodes[1])).length, 8)
        assert.notInclude(yield* alarmsOf(nodes[1]), "LeaderShunned")
      }).pipe(inWorld({ run: 12, length: 12, blockTime: 30, checkpointInterval: 12 }))
  )

  virtual(
    "a leader is blamed by its run's checkpoint, also if the run is longer than the lead",
    () =>
      Effect.gen(function*() {
        yield* bookFirstRuns(0, 1)
        yield* (yield* MemoryNetwork).connect(() => false)
        const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 12 }))
        yield* settledTo(12)
        yield* pass(minute)
        assert.include(yield* alarmsOf(nodes[1]), "LeaderShunned")
      }).pipe(inWorld({ run: 12, length: 12, blockTime: 30, checkpointInterval: 12 }))
  )

  virtual(
    "a dead leader's deputy earns its run, although its final proof takes longer than its time",
    () =>
      Effect.gen(function*() {
        yield* bookFirstRuns(0, 1, 2)
        const slowWrap = {
          proofs: { ...merging.proofs, submissionTime: Duration.minutes(4), usualTimes: { submission: 240_000 } }
        }
        const [deputy, other] = yield* Effect.forEach([1, 2], (i) => startSharing(i, { blocksPerUpdate: 4 }, slowWrap))
        yield* settledTo(4)
        const [{ time }] = yield* said("StateUpdated")
        const [, registered] = yield* said("CheckpointRegistered")
        assert.closeTo(time - registered.time, 24 * minute + 30, 30)
        assert.deepStrictEqual(
          [yield* paidBlocks(deputy), yield* begunBy(other), yield* alarmsOf(deputy)],
          [[1, 2, 3, 4], [], []]
        )
        assert.deepStrictEqual([yield* updates, yield* line], [[[1, 4]], [1, 2]])
      }).pipe(inWorld({ run: 4, length: 4, blockTime: 60, lead: 24 * minute, provers: 3 }))
  )
})

describe("ST-12, OC-7: bookings", () => {
  virtual("a node books once, and again after a pause in which it has missed a run", () =>
    Effect.gen(function*() {
      const first = yield* startSharing(0, { blocksPerUpdate: 4 })
      yield* lineIs(0)
      const second = yield* startSharing(1, { blocksPerUpdate: 4 })
      yield* lineIs(0, 1)
      yield* Effect.andThen(first.stop, first.start)
      yield* settledTo(8)
      yield* second.stop
      yield* settledTo(32)
      assert.deepStrictEqual((yield* updates).slice(0, 8), [
        [0, 4],
        [1, 8],
        [0, 12],
        [0, 16],
        [0, 20],
        [0, 24],
        [0, 28],
        [0, 32]
      ])
      assert.deepStrictEqual(yield* line, [0])
      yield* second.start
      yield* until("it settles a run again", Effect.map(updates, (all) => all.slice(8).some(([by]) => by === 1)), {
        every: "5 seconds"
      })
      assert.deepStrictEqual([yield* bookingsBy(first), yield* bookingsBy(second)], [["book"], ["book", "book"]])
      assert.deepStrictEqual(yield* Effect.forEach([first, second], alarmsOf), [[], []])
    }).pipe(inWorld({ run: 4, length: 60, lead: 80 })))

  virtual(
    "a node that misses two runs in a row rests, also across a restart, and then books again",
    () =>
      Effect.gen(function*() {
        yield* startSharing(0, { blocksPerUpdate: 4 })
        const stuck = yield* startSharing(
          1,
          { blocksPerUpdate: 4 },
          { proofs: { ...proofs, submissionTime: Duration.hours(1) } }
        )
        const own = Effect.map(
          said("RunBooked"),
          (all) => all.filter(({ booking }) => booking.leader === stuck.account)
        )
        yield* until("it has booked twice", Effect.map(own, (all) => all.length === 2))
        yield* settledTo((yield* own)[1].booking.lastBlock)
        const missed = (yield* said("StateUpdated")).at(-1).time
        yield* Effect.andThen(stuck.stop, stuck.start)
        yield* until("it has booked again", Effect.map(own, (all) => all.length === 3), { every: "5 seconds" })
        assert.closeTo((yield* own)[2].time - missed, 4 * 60 + 10, 10)

        yield* settledTo((yield* own)[2].booking.lastBlock)
        yield* Effect.andThen(stuck.jobs.endPauses, pass(minute))
        assert.lengthOf(yield* own, 4, "`lignum jobs retry` ends the next rest")
      }).pipe(inWorld({ run: 4, length: 60, lead: 60 }))
  )

  virtual("a booking that a reorganisation removes is sent again, and paid once", () =>
    Effect.gen(function*() {
      const node = yield* startSharing(0, { blocksPerUpdate: 4 })
      yield* lineIs(0)
      yield* pass(15)
      const chain = yield* ModelChain
      const { number } = yield* chain.head
      yield* chain.reorg(
        number + 1 - (yield* said("RunBooked"))[0].at.block,
        ({ transaction }) => transaction.call.kind !== "book"
      )
      assert.isEmpty(yield* line)
      yield* lineIs(0)
      yield* pass(minute)
      assert.deepStrictEqual([yield* bookingsBy(node), yield* alarmsOf(node)], [["book"], []])
    }).pipe(inWorld({ run: 4, length: 2, blockTime: 600 })))

  virtual("a node books only when gas is within its limit", () =>
    Effect.gen(function*() {
      const { gasPrice } = yield* ModelChain
      const usual = yield* Ref.getAndSet(gasPrice, 10n ** 15n)
      yield* pass(15)
      const node = yield* startSharing(0, { blocksPerUpdate: 4 })
      yield* pass(2 * minute)
      assert.isEmpty(yield* deedsOf(node.account))
      yield* Ref.set(gasPrice, usual)
      yield* pass(minute)
      assert.deepStrictEqual(yield* line, [0])
    }).pipe(inWorld({ run: 4, length: 2, blockTime: 600 })))

  virtual("a node books no run while its verifier is switched off", () =>
    Effect.gen(function*() {
      const { amend } = yield* ModelChain
      yield* amend((state) => {
        // Without any verifier, L1 itself would refuse the booking.
        const systems = new Map([[2, state.systems.get(1)]])
        return { state: { ...state, systems }, effects: [{ _tag: "VerifierSwitchedOff", system: 1 }] }
      })
      const node = yield* startSharing(0, { blocksPerUpdate: 4 })
      yield* pass(2 * minute)
      assert.deepStrictEqual([yield* bookingsBy(node), yield* line], [[], []])
    }).pipe(inWorld({ run: 4, length: 2, blockTime: 600 })))

  virtual("running nodes book after an upgrade that switches led runs on", () =>
    Effect.gen(function*() {
      const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 6 }, merging))
      yield* settledTo(4)
      yield* upgradeTo({ leadTime: 4 * minute })
      yield* settledTo(24)
      const [[second], [third]] = (yield* updates).slice(-2)
      assert.notStrictEqual(second, third)
      assert.includeMembers(yield* paidBlocks(nodes[third]), [19, 20, 21, 22, 23, 24])
    }).pipe(inWorld({ run: 6, length: 24, lead: 0 })))

  virtual(
    "nodes keep to the rotation of an earlier state update, and book after its upgrade",
    () =>
      Effect.gen(function*() {
        const nodes = yield* Effect.forEach([0, 1], (i) => startSharing(i, { blocksPerUpdate: 4 }))
        yield* settledTo(12)
        assert.deepStrictEqual(
          [yield* updates, yield* tip, yield* paidBlocks(nodes[1])],
          [[[0, 4], [1, 8], [0, 12]], 12, [5, 6, 7, 8]]
        )
        assert.deepStrictEqual(yield* Effect.forEach(nodes, bookingsBy), [[], []])
        yield* upgradeTo({ rotates: false })
        yield* settledTo(24)
        assert.deepStrictEqual(yield* Effect.forEach(nodes, bookingsBy), [["book"], ["book"]])
        assert.sameMembers((yield* updates).slice(-2).map(([by]) => by), [0, 1])
      }).pipe(inWorld({ run: 4, length: 24, rotates: true }))
  )
})

describe("small updates restart no clock", () => {
  /** Settles one block at any price every five minutes. */
  const split = Effect.gen(function*() {
    const splitter = yield* startSharing(0, { blocksPerUpdate: 1, maxBlocks: 1, profitableOnly: false })
    const piece = Effect.flatMap(tip, (at) => settledTo(at + 1))
    yield* Effect.forkScoped(Effect.forever(Effect.all([piece, splitter.stop, pass(5 * minute), splitter.start])))
  })

  for (const [name, lead] of [["beside a leader that splits its run", 4 * minute], ["in the open race", 0]]) {
    virtual(`the rest is settled after one patience, ${name}`, () =>
      Effect.gen(function*() {
        if (lead > 0) yield* bookFirstRuns(0, 1)
        yield* Ref.set((yield* ModelChain).gasPrice, 3n * 10n ** 9n)
        yield* split
        yield* startSharing(1, { blocksPerUpdate: 12, patience: Duration.minutes(8), maxLoss: 10n ** 18n })
        yield* pass(13 * minute)
        expect((yield* updates).at(0)).toEqual([0, 1])
        expect((yield* updates).at(-1)).toEqual([1, 12])
      }).pipe(inWorld({ run: 12, length: 12, lead })))
  }

  virtual(
    "a node warns of a checkpoint that has waited for `targetLag`, although pieces keep settling",
    () =>
      Effect.gen(function*() {
        yield* split
        const watching = yield* startSharing(1, { blocksPerUpdate: 12, when: "turns", patience: Duration.minutes(2) })
        yield* pass(30 * minute)
        expect(yield* alarmsOf(watching)).toEqual([])
        yield* pass(6 * minute)
        expect([yield* alarmsOf(watching), (yield* tip) > 4]).toEqual([["SettlingLate"], true])
      }).pipe(inWorld({ run: 12, length: 12, checkpointInterval: 12, lead: 0 }))
  )
})
