/** When the planner learns that it may prove at a loss to earn its vote on the price (OC-3, FM-3). */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { FeeOptions } from "../../../../src/prover/roles/fees/FeeOptions.ts"
import { makeOwnVote } from "../../../../src/prover/roles/planner/OwnVote.ts"
import { PlannerOptions } from "../../../../src/prover/roles/planner/PlannerOptions.ts"

const signal = { registered: true, flagged: false, updates: 2, minUpdates: 3, reputation: 40n }
const missing = { price: 77n, othersNeed: 840 }
const viewAt = (hash, order = ["rival", "me"]) => ({ tip: { hash }, assignment: { order } })

/** STAND-IN for L1, whose answers a test may change through `l1`. */
const setUp = ({ fees = { flagging: {} }, options, total = 41n } = {}) => {
  const l1 = { account: "me", signal: Effect.succeed(signal), totalReputation: Effect.succeed(total) }
  const usual = { unblockAtLoss: true, reservationPrice: Effect.succeed(1n), pricing: { ceiling: 77n }, raiseTime: 840 }
  return makeOwnVote.pipe(
    Effect.provideService(L1, l1),
    Effect.provideService(FeeOptions, fees),
    Effect.provideService(PlannerOptions, { ...usual, ...options }),
    Effect.map((vote) => ({ l1, missingAt: (view) => Effect.map(vote.onView(view), vote.missing) }))
  )
}

it.effect.each([
  ["waits for the others if they have reputation", {}, missing],
  ["does not wait if it has all reputation", { total: 40n }, { price: 77n, othersNeed: 0 }],
  ["takes no loss if it never votes", { fees: {} }, undefined],
  ["takes no loss if the operator forbids that", { options: { unblockAtLoss: false } }, undefined],
  ["needs no loss without a reservation price", { options: { reservationPrice: Effect.succeed(0n) } }, undefined]
])("a node without a vote %s", ([, changes, expected]) =>
  Effect.gen(function*() {
    const { missingAt } = yield* setUp(changes)
    expect(yield* missingAt(viewAt("tip"))).toEqual(expected)
  }))

it.effect.each([
  ["lasts while the tip stays", viewAt("tip"), Effect.fail("not asked"), missing],
  ["ends at the tip that has earned the vote", viewAt("next"), Effect.succeed({ ...signal, updates: 3 }), undefined],
  ["ends at a new tip if L1 fails", viewAt("next"), Effect.fail("unavailable"), undefined],
  ["ends when the node leaves the order", viewAt("tip", ["rival"]), Effect.succeed(signal), undefined]
])("the permission to lose %s", ([, view, answer, expected]) =>
  Effect.gen(function*() {
    const { l1, missingAt } = yield* setUp()
    yield* missingAt(viewAt("tip"))
    l1.signal = answer
    expect(yield* missingAt(view)).toEqual(expected)
  }))

it.effect("L1 is asked again at the same tip after a failure", () =>
  Effect.gen(function*() {
    const { l1, missingAt } = yield* setUp()
    l1.signal = Effect.fail("unavailable")
    yield* missingAt(viewAt("tip"))
    l1.signal = Effect.succeed(signal)
    expect(yield* missingAt(viewAt("tip"))).toEqual(missing)
  }))
