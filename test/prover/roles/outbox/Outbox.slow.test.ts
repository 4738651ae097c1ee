/**
 * The life of a transaction, for every kind of them, over the models in virtual time (ND-3). What the outbox decides is
 * in `test/domain/outbox`; here it does it, through crashes, reorganisations and strangers' transactions.
 */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Exit, Fiber, Layer, Option, Ref, Result, type Scope, Stream } from "effect"
import type { ConditionCode } from "../../../../src/domain/Condition.ts"
import { Wei } from "../../../../src/domain/Amount.ts"
import type { Hold, OutboxBusy } from "../../../../src/domain/outbox/OutboxActivity.ts"
import { day, type Spending } from "../../../../src/domain/outbox/Budget.ts"
import { Outgoing, type OutgoingKind, Variant } from "../../../../src/domain/outbox/Outgoing.ts"
import { concatStatements, type Statement } from "../../../../src/domain/Proof.ts"
import type { ProtocolParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { Transition } from "../../../../src/domain/contracts/Transition.ts"
import type { State } from "../../../../src/domain/contracts/Settlement.ts"
import type { L1Event } from "../../../../src/chains/l1/logs/Events.ts"
import { L1PollInterval } from "../../../../src/chains/l1/view/Follower.ts"
import { type Call, L1, SignatureMissing, TransactionRefused } from "../../../../src/chains/l1/L1.ts"
import { withLog } from "../../../../src/cli/support/log.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { type Intent, Outbox, OutboxOptions } from "../../../../src/prover/roles/outbox/Outbox.ts"
import { RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { execute } from "../../../../src/laboratory/ModelExecution.ts"
import { modelBlockProof, modelProofOnL1 } from "../../../../src/laboratory/ModelProofs.ts"
import { hashOf, ModelTransaction, rawOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { Database } from "../../../../src/prover/store/Database.ts"
import { noteRetry } from "../../../../src/prover/store/LastRetry.ts"
import { Store } from "../../../../src/prover/store/Store.ts"
import { prover } from "../../../domain/builders.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { lowEstimates } from "../../../support/lowEstimates.ts"
import {
  account,
  firstRollup,
  gwei,
  headerOf,
  Knobs,
  modelPorts,
  modelSettling,
  refOf,
  strangersProof
} from "../model.ts"
import { activityOf } from "../outboxState.ts"
import { stubOf } from "../../../support/stub.ts"

const stranger = prover(9)

/** The outbox of one process, with its own view of L1 and its own alarms, on the store that all share. */
const anotherOutbox = Effect.fnUntraced(function*(options: Partial<OutboxOptions> = {}) {
  const built = yield* Layer.build(Layer.fresh(Outbox.layer.pipe(
    Layer.provideMerge(RollupView.layer),
    Layer.provideMerge(Alarms.layer),
    Layer.provide([
      Layer.succeed(OutboxOptions, { ...modelSettling, ...options }),
      Layer.succeed(L1PollInterval, "250 millis")
    ])
  )))
  const outbox = Context.get(built, Outbox)
  return {
    ...outbox,
    step: outbox.advance,
    last: activityOf(outbox),
    alarms: Effect.map(
      Stream.runHead(Context.get(built, Alarms).changes),
      (all) => Option.getOrThrow(all).map(({ cause }): ConditionCode => cause._tag)
    )
  }
})
type AnOutbox = Effect.Success<ReturnType<typeof anotherOutbox>>

/** A look every second, as its loop does it, until something is so. */
const bringForward = Effect.fnUntraced(
  function*<E, R>(outbox: AnOutbox, isSo: Effect.Effect<boolean, E, R>, seconds = 90) {
    for (let second = 0; second < seconds; second++) {
      yield* outbox.step
      yield* pass(1)
      if (yield* isSo) return
    }
    assert.fail(`not in ${seconds} s: ${JSON.stringify(yield* outbox.last)}`)
  }
)

const stored = Effect.flatMap(Store, (store) => store.allOutgoing)
const isFree = Effect.flatMap(Store, (store) => Effect.map(store.inFlight, Option.isNone))
const spent = Effect.flatMap(Store, (store) => store.spendings(0))
/** Changes the contracts' state. The view believes no change without its events. */
const amend = (change: (state: State) => State, effectsOf = () => []) =>
  Effect.flatMap(
    ModelChain,
    (chain) => chain.amend((state) => ({ state: change(state), effects: effectsOf(change(state)) }))
  )
/** Hashes of what L1 has of this account in its blocks, with what they call. */
const included = Effect.flatMap(
  ModelChain,
  (chain) =>
    Effect.map(
      chain.blocks,
      (blocks) =>
        blocks.flatMap(({ transactions }) => transactions).filter(({ transaction }) => transaction.sender === account)
          .map(({ hash, transaction }) => ({
            hash,
            kind: transaction.call.kind
          }))
    )
)
const kindsIncluded = Effect.map(included, (all) => all.map(({ kind }) => kind))

const statementBy = (owner: typeof account, to: number): Statement =>
  Array.from({ length: to }, (_, i) => modelBlockProof(refOf(i), headerOf(firstRollup, i + 1), owner).statement)
    .reduce((whole, next) => Option.getOrThrow(concatStatements(whole, next)))

/** Makes a revert possible, and answers the checkpoints around the tip (CP-4). */
const overdue = Effect.gen(function*() {
  const short = { proofDeadline: 1, idleFallback: 1, turnLength: 1 }
  yield* amend((state) => ({ ...state, parameters: { ...state.parameters, ...short } as ProtocolParameters }))
  const registered = (yield* (yield* Knobs).events).flatMap((event) =>
    event._tag === "CheckpointRegistered" ? [event.checkpoint] : []
  )
  return { fallback: registered[0]!, oldest: registered[1]! }
})

/** Makes L1 take a call of each kind, and answers it. */
const calls: Readonly<Record<OutgoingKind, Effect.Effect<Call, never, Knobs | ModelChain>>> = {
  update: Effect.gen(function*() {
    yield* pass(30)
    return yield* (yield* Knobs).updateTo(3)
  }),
  redundant: Effect.gen(function*() {
    // Who alone is registered when checkpoints come holds every turn.
    yield* (yield* ModelChain).amend((state) =>
      Result.getOrThrow(execute(state, { kind: "join" }, account, { timestamp: 0n, baseFee: 0n }, () => false))
    )
    yield* pass(30)
    const { events, settleForeign } = yield* Knobs
    yield* settleForeign(3)
    const opened = (yield* events).find((event): event is Extract<L1Event, { readonly _tag: "RedundancyOpened" }> =>
      event._tag === "RedundancyOpened"
    )!
    const own = statementBy(account, 3)
    const transition = new Transition({
      from: own.from,
      system: 1,
      leaves: [
        strangersProof(1).statement.leaves[0],
        strangersProof(2).statement.leaves[0],
        strangersProof(3).statement.leaves[0]
      ],
      shares: opened.shares,
      holder: opened.holder,
      settledAt: opened.closesAt - BigInt(modelSettling.parameters.redundancyWindow)
    })
    const provers = own.leaves.map((leaf) => leaf.prover)
    return {
      kind: "redundant",
      redundant: { transition, system: 1, provers, mergers: [], proof: modelProofOnL1(own, own.to) }
    } as const
  }),
  announce: Effect.gen(function*() {
    yield* pass(30)
    yield* overdue
    return { kind: "announce" } as const
  }),
  revert: Effect.gen(function*() {
    yield* pass(30)
    const around = yield* overdue
    yield* amend(
      (state) => ({ ...state, tip: { ...state.tip, revertAnnouncedAt: state.tip.updatedAt + 1n } }),
      ({ tip }) => [{ _tag: "RevertAnnounced", tipNumber: tip.number, dueAt: tip.revertAnnouncedAt + 1n }]
    )
    return { kind: "revert", ...around } as const
  }),
  claim: Effect.as(
    amend((state) => {
      const { accounts, balance } = state.vault
      const credit = Wei.make(10n ** 16n)
      const owed = { credit, reputation: { amount: 0n, workedAt: 0n, updates: 0 } }
      return {
        ...state,
        vault: { ...state.vault, accounts: new Map(accounts).set(account, owed), balance: balance + credit }
      }
    }, () => [
      { _tag: "Funded", by: account, amount: 10n ** 16n },
      { _tag: "Credited", number: 1, account, kind: "leaf", amount: 10n ** 16n }
    ]),
    { kind: "claim", account } as const
  ),
  flag: Effect.as(Effect.flatMap(Knobs, ({ standing }) => standing(1_000_000n, 3)), { kind: "flag" } as const)
}

const intentOf = (call: Call, key = "1", rest: Partial<Intent> = {}): Intent => ({
  call,
  key,
  subject: `the ${call.kind} ${key}`,
  block: null,
  worth: null,
  expiresAt: null,
  expected: [],
  ...rest
})

/** The operator sends something of its own from the same account. */
const sendOwn = (maxFeePerGas: bigint) =>
  Effect.gen(function*() {
    const nonce = yield* (yield* L1).pendingNonce
    const raw = rawOf(
      new ModelTransaction({
        sender: account,
        nonce,
        gas: 21_000n,
        maxFeePerGas,
        maxPriorityFeePerGas: maxFeePerGas,
        call: { kind: "nothing" }
      })
    )
    yield* (yield* ModelChain).send(raw)
    return hashOf(raw)
  })

const assertHeld = (failure: { readonly _tag: string }, hold: Partial<Hold>) => {
  assert.strictEqual(failure._tag, "OutboxBusy")
  assert.containSubset((failure as OutboxBusy).hold, hold)
}

type Surroundings = Layer.Success<typeof modelPorts>

/** What may happen to a transaction, told by the call that L1 would take. */
const stories: ReadonlyArray<
  readonly [story: string, happens: (call: Call) => Effect.Effect<void, unknown, Surroundings | Scope.Scope>]
> = [
  [
    "of two processes that offer it at once, one is taken; it is done once, and not again",
    (call) =>
      Effect.gen(function*() {
        const a = yield* anotherOutbox()
        const b = yield* anotherOutbox()
        const exits = yield* Effect.all([a, b, a, b].map((outbox) => Effect.exit(outbox.enqueue(intentOf(call)))), {
          concurrency: "unbounded"
        })
        assert.strictEqual(exits.filter(Exit.isSuccess).length, 1)
        yield* Effect.all([bringForward(a, isFree), bringForward(b, isFree)], { concurrency: "unbounded" })
        assert.deepStrictEqual(yield* kindsIncluded, [call.kind])
        assert.deepStrictEqual((yield* stored).map(({ state }) => state), ["confirmed"])
        assert.deepStrictEqual((yield* spent).map(({ kind, outcome }) => [kind, outcome]), [[call.kind, "done"]])
        const again = yield* Effect.flip(a.enqueue(intentOf(call)))
        assertHeld(again, { _tag: "Done" })
      })
  ],

  ["a crash between storing and sending sends the same bytes", (call) =>
    Effect.gen(function*() {
      const { deafen, sent } = yield* Knobs
      yield* deafen(true)
      yield* Effect.scoped(Effect.gen(function*() {
        const dies = yield* anotherOutbox()
        yield* dies.enqueue(intentOf(call))
        const sending = yield* Effect.forkChild(dies.step)
        yield* pass(5)
        yield* Fiber.interrupt(sending)
      }))
      assert.deepStrictEqual(yield* Ref.get(sent), [], "L1 never got it")
      yield* deafen(false)
      yield* bringForward(yield* anotherOutbox(), isFree)
      assert.deepStrictEqual(yield* included, [{ hash: (yield* stored)[0]!.id, kind: call.kind }])
    })],

  [
    "what L1 does not include is replaced by a dearer one with the same nonce, over a crash",
    (call) =>
      Effect.gen(function*() {
        const { gasPrice } = yield* Knobs
        const first = yield* anotherOutbox()
        yield* first.enqueue(intentOf(call))
        yield* Ref.set(gasPrice, 3n * gwei)
        yield* bringForward(first, Effect.map(stored, ([one]) => one!.variants.length === 2))
        yield* bringForward(yield* anotherOutbox(), isFree)
        const [one] = yield* stored
        assert.deepStrictEqual(yield* included, [{ hash: one!.newest.hash, kind: call.kind }])
        assert.deepStrictEqual([one!.nonce, one!.state], [0, "confirmed"])
      })
  ],

  ["what L1 took back is sent again as it is, before anything else", (call) =>
    Effect.gen(function*() {
      const outbox = yield* anotherOutbox()
      yield* outbox.enqueue(intentOf(call))
      yield* bringForward(outbox, isFree)
      const before = yield* included
      yield* (yield* Knobs).reorg(1)
      assert.deepStrictEqual(yield* included, [])
      yield* pass(1)
      const behind = yield* Effect.flip(outbox.enqueue(intentOf({ kind: "flag" }, "other")))
      assertHeld(behind, { _tag: "AnotherFirst", subject: `the ${call.kind} 1` })
      yield* bringForward(outbox, Effect.map(included, (all) => all.length > 0))
      assert.deepStrictEqual(yield* included, before)
    })],

  ["it is given up when the operator used its nonce, and may be offered again", (call) =>
    Effect.gen(function*() {
      const { holdBack, useNonce } = yield* Knobs
      const outbox = yield* anotherOutbox()
      yield* Ref.set(holdBack, true)
      yield* outbox.enqueue(intentOf(call))
      yield* outbox.step
      yield* useNonce
      yield* Ref.set(holdBack, false)
      yield* bringForward(outbox, isFree)
      assert.deepStrictEqual((yield* spent).map(({ outcome }) => outcome), ["foreign"])
      yield* outbox.enqueue(intentOf(call))
      yield* bringForward(outbox, isFree)
      assert.deepStrictEqual(yield* kindsIncluded, ["nothing", call.kind])
    })],

  ["it is undone once its time has run out", (call) =>
    Effect.gen(function*() {
      const { gasPrice, mine } = yield* Knobs
      const outbox = yield* anotherOutbox()
      const { block } = yield* Effect.provide(
        Effect.flatMap(RollupView, (view) => view.present),
        Layer.provide(RollupView.layer, Alarms.layer)
      )
      yield* outbox.enqueue(intentOf(call, "1", { expiresAt: block.timestamp + 5n }))
      yield* Ref.set(gasPrice, 3n * gwei)
      yield* outbox.step
      yield* pass(10)
      yield* mine
      yield* bringForward(outbox, isFree)
      assert.deepStrictEqual(yield* kindsIncluded, ["nothing"])
      assert.deepStrictEqual((yield* spent).map(({ outcome }) => outcome), ["undone"])
    })],

  ["it waits while the operator's own transaction does, and does not outbid it", (call) =>
    Effect.gen(function*() {
      const { gasPrice } = yield* Knobs
      yield* Ref.set(gasPrice, 3n * gwei)
      const own = yield* sendOwn(2n * gwei)
      const outbox = yield* anotherOutbox()
      const refused = yield* Effect.flip(outbox.enqueue(intentOf(call)))
      assertHeld(refused, { _tag: "ForeignTransaction", nonce: 0 })
      yield* Ref.set(gasPrice, gwei)
      yield* pass(3)
      yield* outbox.enqueue(intentOf(call))
      yield* bringForward(outbox, isFree)
      assert.deepStrictEqual((yield* included).map(({ hash, kind }) => hash === own ? "own" : kind), ["own", call.kind])
    })],

  [
    "what it cost counts against the budget of a day, and the operator hears when that is spent",
    (call) =>
      Effect.gen(function*() {
        const gas = yield* (yield* L1).dryRun(call)
        // Enough for one transaction at 1 gwei per gas, and not for two.
        const budget = 2n * gas * gwei
        const outbox = yield* anotherOutbox({ dailyBudget: budget })
        yield* outbox.enqueue(intentOf(call))
        yield* bringForward(outbox, isFree)
        const [{ at, cost }] = (yield* spent) as readonly [Spending]
        assert.strictEqual(cost, gas * gwei)
        const next = yield* Effect.flip(
          outbox.checkFeeLimits({ kind: call.kind, subject: "the next", gas, worth: null })
        )
        assertHeld(next, { _tag: "BudgetSpent", budget, spent: cost, resumesAt: at + day })
        assert.deepStrictEqual(yield* outbox.alarms, ["BudgetSpent"])
      })
  ]
]

describe("ND-3: a transaction of any kind", () => {
  for (const [story, happens] of stories) {
    for (const [kind, prepare] of Object.entries(calls)) {
      virtual(
        `${kind}: ${story}`,
        () => Effect.flatMap(prepare, happens).pipe(Effect.scoped, Effect.provide(modelPorts))
      )
    }
  }
})

/** The outbox with a flag that L1 would take. */
const flagging = Effect.fnUntraced(function*(options: Partial<OutboxOptions> = {}) {
  const call = yield* calls.flag
  const outbox = yield* anotherOutbox(options)
  return { ...outbox, flag: (key: string, rest: Partial<Intent> = {}) => outbox.enqueue(intentOf(call, key, rest)) }
})

describe("ND-3: the hot account", () => {
  const inModel = <A, E>(program: Effect.Effect<A, E, Surroundings | Scope.Scope>) =>
    program.pipe(Effect.scoped, Effect.provide(modelPorts))

  virtual("a transaction never costs more than it is worth", () =>
    inModel(Effect.gen(function*() {
      const { gasPrice } = yield* Knobs
      yield* Ref.set(gasPrice, 2n * gwei)
      const outbox = yield* flagging()
      // A flag uses 60,000 gas.
      const worth = 60_000n * gwei
      assertHeld(yield* Effect.flip(outbox.flag("1", { worth })), {
        _tag: "GasTooDear",
        price: 2n * gwei,
        bound: { _tag: "Worth", price: gwei, gas: 60_000n, worth }
      })
      assert.deepStrictEqual(yield* stored, [])
      yield* Ref.set(gasPrice, gwei)
      yield* pass(15)
      yield* outbox.flag("1", { worth })
      assert.strictEqual((yield* L1).feesOf((yield* stored)[0]!.newest).maxFeePerGas, gwei)
    })))

  virtual(
    "a confirmed transaction that reverts after a reorganisation can be offered again",
    () =>
      inModel(Effect.gen(function*() {
        const { reorg, standing } = yield* Knobs
        const outbox = yield* flagging()
        yield* Effect.andThen(outbox.flag("1"), bringForward(outbox, isFree))
        const { transaction, number } = (yield* (yield* ModelChain).blocks)
          .flatMap(({ number, transactions }) => transactions.map((mined) => ({ ...mined, number })))
          .find(({ transaction }) => transaction.call.kind === "flag")
        yield* reorg((yield* (yield* ModelChain).head).number + 1 - number)
        yield* standing(0n, 0)
        yield* Effect.andThen((yield* L1).send((yield* stored)[0].newest), pass(30))
        const next = yield* flagging()
        yield* Effect.flip(next.flag("1"))
        yield* Effect.andThen(next.flag("1"), bringForward(next, isFree))
        assert.deepStrictEqual((yield* stored).map(({ nonce, state }) => [nonce, state]), [[
          transaction.nonce + 1,
          "confirmed"
        ]])
      }))
  )

  virtual(
    "three reverts in a row, and their kind rests, in other processes, too; other kinds go on",
    () =>
      inModel(Effect.gen(function*() {
        const { standing } = yield* Knobs
        const outbox = yield* flagging()
        for (const key of ["1", "2", "3"]) {
          yield* standing(1_000_000n, 3)
          yield* outbox.flag(key)
          yield* outbox.step
          // It is sent; meanwhile L1 has changed its mind.
          yield* standing(0n, 0)
          yield* bringForward(outbox, isFree)
        }
        assert.deepStrictEqual((yield* spent).map(({ outcome }) => outcome), ["reverted", "reverted", "reverted"])
        const next = yield* flagging()
        assertHeld(yield* Effect.flip(next.flag("4")), { _tag: "RepeatedReverts", kind: "flag", reverts: 3 })
        assert.deepStrictEqual(yield* next.alarms, ["RepeatedReverts"])
        yield* next.enqueue(intentOf(yield* calls.claim))
        yield* bringForward(next, isFree)
        yield* noteRetry
        yield* (yield* flagging()).flag("after the operator's retry")
      }))
  )

  virtual(
    "after a transaction has run out of gas, another process signs with a wider limit",
    () =>
      inModel(Effect.gen(function*() {
        const low = lowEstimates(yield* L1, 65n, 70n)
        for (const key of ["1", "2"]) {
          const outbox = yield* Effect.provideService(flagging(), L1, low)
          yield* Effect.andThen(outbox.flag(key), bringForward(outbox, isFree))
        }
        assert.deepStrictEqual((yield* spent).map(({ outcome }) => outcome), ["reverted", "done"])
      }))
  )

  virtual(
    "if no limit is wide enough, the rest names the transaction and its gas",
    () =>
      inModel(Effect.gen(function*() {
        const outbox = yield* Effect.provideService(flagging(), L1, lowEstimates(yield* L1, 0n))
        for (const key of ["1", "2", "3"]) yield* Effect.andThen(outbox.flag(key), bringForward(outbox, isFree))
        const { message } = yield* Effect.flip(outbox.flag("4"))
        assert.include(message, `the transaction ${(yield* included).at(-1).hash} ran out of gas`)
      }))
  )

  virtual(
    "a stored transaction that this node did not sign is refused with an alarm, and does not hold up others",
    () =>
      inModel(Effect.gen(function*() {
        const foreign = new ModelTransaction({
          sender: stranger,
          nonce: 0,
          gas: 60_000n,
          maxFeePerGas: 1n,
          maxPriorityFeePerGas: 1n,
          call: { kind: "claim", account: stranger }
        })
        const forbidden = new ModelTransaction({ ...foreign, sender: account, call: { kind: "leave" } })
        const store = yield* Store
        const outbox = yield* flagging()
        for (const transaction of [foreign, forbidden]) {
          const raw = rawOf(transaction)
          const variants = [new Variant({ raw, hash: hashOf(raw), cancels: false })] as const
          yield* store.putOutgoing(
            new Outgoing({
              kind: "claim",
              key: hashOf(raw),
              subject: "a claim",
              block: null,
              nonce: 0,
              state: "pending",
              worth: null,
              expiresAt: null,
              variants
            }),
            []
          )
          yield* outbox.step
        }
        assert.deepStrictEqual(yield* outbox.alarms, ["StoredTransactionForeign", "StoredTransactionForeign"])
        assert.deepStrictEqual(yield* Ref.get((yield* Knobs).sent), [])
        yield* outbox.flag("1")
        yield* bringForward(outbox, isFree)
        assert.deepStrictEqual(yield* kindsIncluded, ["flag"])
      }))
  )

  for (const damage of ["UPDATE outgoing SET body = '{'", "UPDATE variants SET body = '{'"]) {
    virtual(
      `while L1 may include a stored transaction that cannot be read, nothing else is signed (${damage})`,
      () =>
        inModel(Effect.gen(function*() {
          const { gasPrice } = yield* Knobs
          const { sql } = yield* Database
          yield* (yield* flagging()).flag("1")
          const claim = intentOf(yield* calls.claim)
          const outbox = yield* flagging()
          yield* outbox.step
          const sent = yield* Effect.map(stored, ([one]) => one!.id)
          // L1 includes it when gas is cheap again.
          yield* Ref.set(gasPrice, 3n * gwei)
          yield* sql.unsafe(damage)
          const next = yield* flagging()
          assertHeld(yield* Effect.flip(next.step), { _tag: "StoredTransactionUnreadable", id: sent, nonce: 0 })
          assertHeld(yield* Effect.flip(next.enqueue(claim)), {
            _tag: "StoredTransactionUnreadable",
            id: sent,
            nonce: 0
          })
          assert.deepStrictEqual(yield* next.alarms, ["StoredTransactionUnreadable"])
          yield* Ref.set(gasPrice, gwei)
          yield* pass(5)
          yield* next.enqueue(claim)
          yield* bringForward(next, isFree)
          assert.deepStrictEqual(yield* kindsIncluded, ["flag", "claim"])
          assert.deepStrictEqual((yield* spent).map(({ outcome }) => outcome), ["done", "done"], "what it cost counts")
        }))
    )
  }

  virtual(
    "nor while L1 may include one again that it took back; after a day without a sign of it, it is given up",
    () =>
      inModel(Effect.gen(function*() {
        const { sql } = yield* Database
        const first = yield* flagging()
        yield* first.flag("1")
        yield* bringForward(first, isFree)
        yield* (yield* Knobs).reorg(1)
        yield* sql`UPDATE outgoing SET body = '{'`
        yield* pass(1)
        const next = yield* flagging()
        for (const key of ["1", "2"])
          assertHeld(yield* Effect.flip(next.flag(key)), { _tag: "StoredTransactionUnreadable", nonce: 0 })
        const later = { ...(yield* Clock.Clock) }
        const now = later.currentTimeMillisUnsafe() + day
        const jumped = { ...later, currentTimeMillisUnsafe: () => now, currentTimeMillis: Effect.succeed(now) }
        assertHeld(yield* Effect.flip(Effect.provideService(next.flag("1"), Clock.Clock, jumped)), { nonce: 0 })
        const nanos = (yield* Clock.monotonicTimeNanos) + BigInt(day) * 1_000_000n
        const tomorrow = { ...jumped, monotonicTimeNanos: Effect.succeed(nanos) }
        yield* Effect.provideService(next.flag("1"), Clock.Clock, tomorrow)
        yield* bringForward(next, isFree)
        assert.deepStrictEqual(yield* kindsIncluded, ["flag"])
      }))
  )

  virtual(
    "the operator hears that the account runs low, and an empty one is named",
    () =>
      inModel(Effect.gen(function*() {
        const { funds, mine } = yield* Knobs
        const outbox = yield* flagging()
        // Before the first update, 800,000 gas are reckoned with.
        yield* Ref.set(funds, 800_000n * gwei * 19n)
        yield* outbox.step
        assert.deepStrictEqual(yield* outbox.alarms, ["AccountLow"])
        yield* Ref.set(funds, 1n)
        yield* pass(15)
        assertHeld(yield* Effect.flip(outbox.flag("1")), { _tag: "AccountEmpty", balance: 1n })
        assert.deepStrictEqual(yield* outbox.alarms, ["AccountLow", "AccountEmpty"])
        yield* Ref.set(funds, 10n ** 18n)
        yield* mine
        yield* pass(15)
        yield* outbox.step
        assert.notInclude(yield* outbox.alarms, "AccountLow")
        yield* pass("10 minutes")
        assert.deepStrictEqual(yield* outbox.alarms, [])
        yield* outbox.flag("1")
      }))
  )

  virtual("the alarm of an empty account ends with the next transaction", () =>
    inModel(Effect.gen(function*() {
      const { funds } = yield* Knobs
      const outbox = yield* flagging()
      yield* Ref.set(funds, 1n)
      yield* Effect.flip(outbox.flag("1"))
      yield* Ref.set(funds, 10n ** 18n)
      yield* pass(15)
      yield* outbox.flag("1")
      assert.deepStrictEqual(yield* outbox.alarms, [])
    })))

  virtual(
    "a remote signer that gives no signature is asked again, and the operator hears of it",
    () =>
      inModel(Effect.gen(function*() {
        const l1 = yield* L1
        const signs = yield* Ref.make(false)
        const missing = Effect.fail(new SignatureMissing({ reason: "the request timed out", answered: false }))
        const sign: typeof l1.sign = (...args) =>
          Effect.flatMap(Ref.get(signs), (does) => does ? l1.sign(...args) : missing)
        const outbox = yield* Effect.provideService(flagging(), L1, stubOf(l1, { sign }))
        assertHeld(yield* Effect.flip(outbox.flag("1")), { _tag: "SignatureMissing", reason: "the request timed out" })
        assert.deepStrictEqual(yield* stored, [])
        yield* pass(61)
        yield* Effect.flip(outbox.flag("1"))
        assert.deepStrictEqual(yield* outbox.alarms, ["SignatureMissing"])
        yield* Ref.set(signs, true)
        yield* outbox.flag("1")
        yield* bringForward(outbox, isFree)
        assert.deepStrictEqual(yield* kindsIncluded, ["flag"])
      }))
  )

  virtual(
    "a transaction that only the first provider shows in a block is not cancelled, and returns after a reorg",
    () =>
      inModel(Effect.gen(function*() {
        const l1 = yield* L1
        let isSplit = true
        const nextNonce = Effect.suspend(() => isSplit ? Effect.succeed(0) : l1.nextNonce)
        const outbox = yield* Effect.provideService(anotherOutbox(), L1, stubOf(l1, { nextNonce }))
        yield* outbox.enqueue(intentOf(yield* calls.update))
        yield* bringForward(outbox, Effect.map(included, (all) => all.length > 0))
        yield* outbox.step
        yield* (yield* Knobs).reorg(1)
        isSplit = false
        yield* bringForward(outbox, isFree)
        assert.deepStrictEqual(yield* kindsIncluded, ["update"])
      }))
  )

  virtual(
    "an alarm quotes the refusal of a replacement, and the log names the offer that L1 has included",
    () =>
      inModel(Effect.gen(function*() {
        const l1 = yield* L1
        const { gasPrice } = yield* Knobs
        const reason = "tx fee (2 ether) exceeds the configured cap (1 ether)"
        let first
        const send = (signed) =>
          (first ??= signed.hash) === signed.hash ? l1.send(signed) : new TransactionRefused({ reason })
        const outbox = yield* Effect.provideService(anotherOutbox(), L1, stubOf(l1, { send }))
        yield* outbox.enqueue(intentOf(yield* calls.claim))
        yield* Ref.set(gasPrice, 3n * gwei)
        // The refusal shows while the node still raises its offer.
        yield* bringForward(outbox, Effect.map(stored, ([{ variants }]) => variants.length > 2), 900)
        assert.deepStrictEqual((yield* outbox.last).held, { _tag: "TransactionRefused", reason })
        yield* bringForward(outbox, Effect.map(outbox.alarms, (codes) => codes.includes("TransactionRefused")), 900)
        assert.deepStrictEqual((yield* outbox.last).held, { _tag: "TransactionRefused", reason })

        yield* Ref.set(gasPrice, gwei)
        const lines = []
        yield* withLog("Info", (line) => void lines.push(line))(bringForward(outbox, isFree))
        assert.strictEqual(lines.find(({ code }) => code === "TransactionConfirmed").facts.transaction, first)
      }))
  )

  virtual(
    "an outbox without anything to do asks L1 once for a new block, if five minutes have passed",
    () =>
      inModel(Effect.gen(function*() {
        let asked = 0
        const counted = <A, E>(question: Effect.Effect<A, E>) =>
          Effect.andThen(Effect.sync(() => void asked++), question)
        const l1 = yield* L1
        const outbox = yield* anotherOutbox().pipe(Effect.provideService(
          L1,
          stubOf(l1, {
            nextNonce: counted(l1.nextNonce),
            pendingNonce: counted(l1.pendingNonce),
            balance: counted(l1.balance),
            gasMarket: counted(l1.gasMarket),
            latest: l1.latest
          })
        ))
        const asksIn = Effect.fnUntraced(function*(seconds: number) {
          const before = asked
          for (let second = 0; second < seconds; second++) yield* Effect.andThen(outbox.step, pass(1))
          return asked - before
        })
        // The ledger ends, and with it the last block of L1.
        yield* pass(400)
        const { mine } = yield* Knobs
        yield* asksIn(1)
        assert.strictEqual(yield* asksIn(300), 0)
        yield* mine
        yield* pass(1)
        assert.strictEqual(yield* asksIn(60), 1)
      }))
  )
})
