/**
 * The auditor must raise each of its alarms, however slow L1 is, and never take silence for agreement.
 */
import { assert, describe } from "@effect/vitest"
import { Effect, Equal, Layer, Logger, Ref, Stream } from "effect"
import { Wei } from "../../../../src/domain/Amount.ts"
import type { Difference, VaultBalances } from "../../../../src/domain/contracts/Audit.ts"
import { Credited, type L1Event } from "../../../../src/chains/l1/logs/Events.ts"
import { L1PollInterval } from "../../../../src/chains/l1/view/Follower.ts"
import { L1, L1Unavailable } from "../../../../src/chains/l1/L1.ts"
import { withLog } from "../../../../src/cli/support/log.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { connectRoles, startRoles } from "../../../../src/prover/node/ProverNode.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { RewardAuditor } from "../../../../src/prover/roles/auditor/RewardAuditor.ts"
import * as MemoryTransport from "../../../../src/prover/rpc/MemoryTransport.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { account, Knobs, modelPorts } from "../model.ts"
import { stubOf } from "../../../support/stub.ts"

const world = connectRoles.pipe(
  Layer.provideMerge(
    Layer.mergeAll(modelPorts, MemoryTransport.layer, Alarms.layer, Layer.succeed(L1PollInterval, "250 millis"))
  )
)

const now = <A, E>(stream: Stream.Stream<A, E>) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)
const report = Effect.flatMap(RewardAuditor, (auditor) => now(auditor.changes()))
const alarmed = Effect.map(
  Effect.flatMap(Alarms, ({ changes }) => now(changes)),
  (alarms) => alarms.some(({ cause }) => cause._tag === "MoneyDiffers")
)

/** What an L1 provider does to the truth. */
interface Provider {
  readonly balances?: (truth: VaultBalances) => VaultBalances
  readonly event?: (event: L1Event) => L1Event
  readonly answers?: Ref.Ref<boolean>
}

/** Starts a node behind such a provider. */
const startBehind = Effect.fnUntraced(
  function*({ answers, balances = (truth) => truth, event = (truth) => truth }: Provider) {
    const l1 = yield* L1
    const between = stubOf(l1, {
      events: (...asked) => Effect.map(l1.events(...asked), (events) => events.map(event)),
      factsAt: (block, question) =>
        Effect.gen(function*() {
          yield* Effect.sleep("2 seconds")
          if (answers !== undefined && !(yield* Ref.get(answers)))
            return yield* new L1Unavailable({ operation: "factsAt", reason: "too many requests" })
          const facts = yield* l1.factsAt(block, question)
          const { balance, ...vault } = balances({ ...facts.vault, balance: facts.ether ?? 0n })
          return { ...facts, vault, ether: question.withEther ? balance : undefined }
        })
    })
    return yield* Effect.provideService(startRoles(), L1, between)
  }
)

const lies: ReadonlyArray<
  { readonly name: string; readonly provider: Provider; readonly found: (difference: Difference) => boolean }
> = [
  {
    name: "a vault that holds half of what it owes",
    provider: { balances: (truth) => ({ ...truth, balance: truth.balance / 2n }) },
    found: ({ _tag }) => _tag === "Shortfall"
  },
  {
    name: "one wei too much in credit",
    provider: { balances: (truth) => ({ ...truth, credit: truth.credit + 1n }) },
    found: (difference) => difference.which === "credit" && difference.onL1 === difference.byEvents + 1n
  },
  // A deposit would have brought the ether for it.
  ...(["unallocated", "redundancyReserve", "protocolReserve", "settlementFund"] as const).map((which) => ({
    name: `one wei too much in ${which}`,
    provider: { balances: (truth: VaultBalances) => ({ ...truth, [which]: truth[which]! + 1n }) },
    found: (difference: Difference) => difference._tag === "Shortfall" && difference.owes === difference.holds + 1n
  })),
  {
    name: "a leaf that is paid one wei too little",
    provider: {
      event: (event) =>
        event._tag === "Credited" && event.account === account && event.kind === "leaf"
          ? new Credited({ ...event, amount: Wei.make(event.amount - 1n) })
          : event
    },
    found: (difference) =>
      difference._tag === "Reward" && difference.kind === "leaf" && difference.credited === difference.due - 1n
  }
]

describe("RW-5, RW-7: the auditor", () => {
  // L1 makes a block of what it is sent within a second: several pass while it answers.
  for (const { found, name, provider } of lies) {
    virtual(`finds ${name}, where L1 takes two seconds to answer`, () =>
      Effect.gen(function*() {
        yield* startBehind(provider)
        // The view first reads the logs again.
        yield* pass(150)
        const { compared, differences, own } = yield* report
        assert.isAbove(Number(own.credited), 0, "there is something to compare")
        assert.isTrue(compared)
        assert.isTrue(
          differences.some(found),
          JSON.stringify(differences, (_, value: unknown) => typeof value === "bigint" ? `${value}` : value)
        )
        assert.isTrue(yield* alarmed)
      }).pipe(Effect.provide(world)))
  }

  virtual(
    "finds nothing where L1 answers about its newest block from the state of the next, as anvil does while it mines",
    () =>
      Effect.gen(function*() {
        const l1 = yield* L1
        const chain = yield* ModelChain
        const alarms = yield* Alarms
        let early = 0
        let doubts = 0
        const mining = stubOf(l1, {
          factsAt: Effect.fnUntraced(function*(block, question) {
            if ((yield* chain.head).number > block.number) return yield* l1.factsAt(block, question)
            // The question arrives just as the next block is made.
            yield* Stream.runHead(Stream.filter(chain.changes, ({ number }) => number > block.number))
            const right = yield* l1.factsAt(block, question)
            const next = yield* l1.factsAt(yield* l1.latest, question)
            if (!Equal.equals(right, next)) early++
            return next
          })
        })
        const codes = new Set<string>()
        yield* Effect.forkChild(
          Stream.runForEach(
            alarms.changes,
            (all) => Effect.sync(() => all.forEach(({ cause }) => codes.add(cause._tag)))
          )
        )
        const logger = Logger.make(({ message }) => void (doubts += Number(String(message).includes("do not explain"))))
        yield* startRoles().pipe(
          Effect.provideService(L1, mining),
          Effect.provide(Logger.layer([logger]))
        )
        yield* pass(300)
        assert.isAbove(early, 2)
        assert.deepStrictEqual([doubts, codes.has("MoneyDiffers")], [0, false])
      }).pipe(Effect.provide(world))
  )

  virtual("finds nothing where each answer lacks the events of its newest block", () =>
    Effect.gen(function*() {
      const l1 = yield* L1
      const alarms = yield* Alarms
      const late = stubOf(l1, {
        events: (from, to) =>
          Effect.map(l1.events(from, to), (all) => all.filter(({ at }) => at.block < to || to === 1))
      })
      const codes = new Set<string>()
      yield* Effect.forkChild(
        Stream.runForEach(alarms.changes, (all) => Effect.sync(() => all.forEach(({ cause }) => codes.add(cause._tag))))
      )
      yield* Effect.provideService(startRoles(), L1, late)
      yield* pass(120)
      assert.isAbove(Number((yield* report).own.credited), 0)
      assert.isFalse(codes.has("MoneyDiffers"))
    }).pipe(Effect.provide(world)))

  virtual(
    "calls a reward final once, after L1 has finalized it and the outbox has concluded it",
    () =>
      Effect.gen(function*() {
        const l1 = yield* L1
        const { mine } = yield* Knobs
        let finalized = 0
        let hasReceipts = false
        const receipt = (hash) => hasReceipts ? l1.receipt(hash) : Effect.succeedNone
        const final = []
        yield* startRoles().pipe(
          Effect.provideService(L1, stubOf(l1, { receipt, finalized: Effect.sync(() => finalized) })),
          withLog("Info", ({ code, facts }) => void (code === "RewardFinal" && final.push(facts.transaction)))
        )
        const linesAfter = Effect.fnUntraced(function*(blocks) {
          for (let block = 0; block < blocks; block++) yield* Effect.andThen(mine, pass(2))
          return final.length
        })
        yield* pass(30)
        finalized = (yield* l1.latest).number
        assert.strictEqual(yield* linesAfter(70), 0, "the outbox still waits for the receipt")
        finalized = 0
        yield* linesAfter(70)
        hasReceipts = true
        assert.strictEqual(yield* linesAfter(70), 0, "L1 does not finalize")
        finalized = (yield* l1.latest).number
        assert.isAbove(yield* linesAfter(70), 0)
        assert.deepStrictEqual(final, [...new Set(final)])
      }).pipe(Effect.provide(world))
  )

  virtual(
    "says that it compared nothing while L1 does not answer, and no alarm ends by that",
    () =>
      Effect.gen(function*() {
        const answers = yield* Ref.make(true)
        const honest = yield* Ref.make(false)
        yield* startBehind({ answers, balances: (truth) => Ref.getUnsafe(honest) ? truth : { ...truth, balance: 0n } })
        yield* pass(120)
        assert.isTrue(yield* alarmed)
        yield* Ref.set(answers, false)
        yield* Ref.set(honest, true)
        yield* pass(40)
        const silent = yield* report
        assert.deepStrictEqual([silent.compared, silent.differences.length], [false, 1])
        assert.include(silent.notCompared, "too many requests")
        assert.isTrue(yield* alarmed, "silence is no agreement")
        yield* Ref.set(answers, true)
        yield* pass(40)
        const mended = yield* report
        assert.deepStrictEqual([mended.compared, mended.notCompared, mended.differences], [true, null, []])
        assert.isFalse(yield* alarmed)
      }).pipe(Effect.provide(world))
  )
})
