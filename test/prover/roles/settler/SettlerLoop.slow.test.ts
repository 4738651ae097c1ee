/** What the settler hands to the outbox, and when (ST-1, CP-4, ND-3). */
import { expect, it } from "@effect/vitest"
import { Effect, Option, Result } from "effect"
import { TestClock } from "effect/testing"
import { OutboxBusy } from "../../../../src/domain/outbox/OutboxActivity.ts"
import { FactReader } from "../../../../src/prover/roles/settler/FactReader.ts"
import { SettlerLoop } from "../../../../src/prover/roles/settler/SettlerLoop.ts"
import { checkpoint, range, ref } from "../../../domain/builders.ts"
import { race } from "../../../domain/settling/states.ts"
import { me, parameters, policy, provideStandIn, rival, rollup, submit } from "./standIn.ts"

const settling = { ...policy, patience: 300_000, headStart: 0, races: true, revertsUnproven: true }
const { open, plan } = submit(0, 4)

/** Starts a settler with proofs of blocks 1 and 2, and an idle outbox. A test may change `world`. */
const start = Effect.fnUntraced(function*(changes) {
  const world = {
    seen: { ...rollup, checkpoints: open, beyond: open, behind: checkpoint(0), revertDueAt: null, provers: [me] },
    heaviest: plan.pieces.slice(0, 2),
    proving: Effect.succeed("0x01"),
    enqueuing: Effect.void,
    bid: Result.succeed({}),
    intents: [],
    finalProofs: 0,
    ...changes
  }
  const provide = provideStandIn({
    bidFor: () => world.bid,
    l1: { dryRun: () => Effect.succeed(432_100n) },
    pool: {
      merge: ({ parts }) => Effect.succeed(range(0, parts.length, 1)),
      proveForL1: () => Effect.andThen(Effect.sync(() => world.finalProofs++), world.proving)
    },
    outbox: {
      setOverdue: (overdue) => world.overdue = overdue,
      checkFeeLimits: ({ subject }) => Effect.fail(new OutboxBusy({ subject, hold: world.bid.failure })),
      enqueue: (intent) => Effect.andThen(world.enqueuing, Effect.sync(() => void world.intents.push(intent)))
    }
  })
  const reader = new FactReader(parameters, Effect.succeed({ ...race, endsAt: Option.none() }), false)
  const loop = new SettlerLoop(settling, reader, {}, () => Effect.void)
  const publish = (state) => provide(loop.onOutboxState({ isKnown: true, ...state }))
  const runAfter = Effect.fnUntraced(function*(...delays) {
    for (const ms of delays) {
      yield* TestClock.adjust(ms)
      yield* provide(loop.runOnce(world.seen, { heaviest: world.heaviest, provers: [] }, 1_000))
    }
  })
  yield* publish()
  return { world, publish, runAfter }
})

it.effect("an update is queued with L1's estimate, its earnings and its credits, and without later blocks", () =>
  Effect.gen(function*() {
    const { runAfter, world } = yield* start()
    yield* runAfter(0)
    world.heaviest = plan.pieces
    yield* runAfter(1)
    const leaf = { account: rival, kind: "leaf", amount: 750n, proverFees: 1_000n }
    expect(world.intents).toMatchObject([{
      key: `${ref(0).hash}..${ref(2).hash}`,
      block: 2,
      call: { kind: "update", update: { submitter: me, system: 2, checkpoints: [checkpoint(1), checkpoint(2)] } },
      gas: 432_100n,
      worth: 1_740n,
      mustPay: false,
      expiresAt: null,
      expected: [
        { ...leaf, block: 1 },
        { ...leaf, block: 2 },
        { block: 2, account: me, kind: "refund", amount: 1_540n },
        { block: 2, account: me, kind: "submission", amount: 200n }
      ]
    }])
  }))

it.effect.each([[14_999, 1], [15_000, 2]])(
  "a queued update is built again only if the outbox does not report it for 15 seconds: %i ms",
  ([ms, finalProofs]) =>
    Effect.gen(function*() {
      const { runAfter, world } = yield* start()
      yield* runAfter(0, 1, ms)
      yield* TestClock.adjust(0)
      expect(world.finalProofs).toBe(finalProofs)
    })
)

it.effect.each([
  ["has not started", { isKnown: false }],
  ["is blocked", { obstacle: { _tag: "Failed" } }],
  ["has a pending transaction", { pending: { outgoing: { kind: "claim", newest: {} }, activity: {} } }]
])("an assembled update waits while the outbox %s", ([, state]) =>
  Effect.gen(function*() {
    const { publish, runAfter, world } = yield* start()
    yield* runAfter(0)
    yield* publish(state)
    yield* runAfter(1)
    expect(world.intents).toEqual([])
    yield* publish()
    yield* runAfter(1)
    expect(world.intents).toHaveLength(1)
  }))

it.effect("an assembled update is dropped if a rival has moved the tip", () =>
  Effect.gen(function*() {
    const { runAfter, world } = yield* start()
    yield* runAfter(0)
    world.seen = { ...world.seen, tip: ref(1) }
    yield* runAfter(1, 1)
    expect(world.intents).toEqual([])
  }))

it.effect("an update keeps its final proof if another role's transaction was queued first", () =>
  Effect.gen(function*() {
    const enqueuing = Effect.fail(new OutboxBusy({ subject: "it", hold: { _tag: "AnotherFirst", subject: "a claim" } }))
    const { runAfter, world } = yield* start({ enqueuing })
    yield* runAfter(0, 1)
    world.enqueuing = Effect.void
    yield* runAfter(1)
    expect([world.intents.length, world.finalProofs]).toEqual([1, 1])
  }))

it.effect("the outbox stays free for other roles for two ticks after an update", () =>
  Effect.gen(function*() {
    const { publish, runAfter, world } = yield* start()
    yield* publish({ lastEnded: { outgoing: { kind: "update", key: "older", variants: [] }, succeeded: false } })
    yield* runAfter(0, 1_999)
    expect(world.intents).toEqual([])
    yield* runAfter(1)
    expect(world.intents).toHaveLength(1)
  }))

it.effect("no final proof is made while gas is too expensive, and a loss is allowed only after the patience", () =>
  Effect.gen(function*() {
    const bid = Result.fail({ _tag: "GasTooDear", price: 9n, bound: { _tag: "StopLoss", price: 8n } })
    const { runAfter, world } = yield* start({ bid, heaviest: submit(0, 4).plan.pieces })
    yield* runAfter(0, 300_000)
    expect(world).toMatchObject({ finalProofs: 0, overdue: false })
    yield* runAfter(1)
    expect(world).toMatchObject({ finalProofs: 0, overdue: true })
  }))

const oldest = checkpoint(1)
const revertKey = `${oldest.id}/${ref(0).hash}`

it.effect.each([
  ["an announcement", {}, { kind: "announce" }, revertKey],
  ["an announcement after two upgrades", { predecessors: 2 }, { kind: "announce" }, `${revertKey}/2`],
  ["a revert", { revertDueAt: 199_999n }, { kind: "revert", fallback: checkpoint(0), oldest }, revertKey]
])("unproven checkpoints get one transaction with its own key: %s", ([, changes, call, key]) =>
  Effect.gen(function*() {
    const { runAfter, world } = yield* start({ heaviest: [] })
    world.seen = { ...world.seen, block: { timestamp: 200_000n }, ...changes }
    yield* runAfter(0, 300_001, 1)
    expect(world.intents).toMatchObject([{ call, key, block: 1, worth: null }])
  }))
