/** When the node pays for the booking of a run, and under which key (ST-12). */
import { expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { TestClock } from "effect/testing"
import { bookRuns } from "../../../../src/prover/roles/settler/Booker.ts"
import { IsPaused } from "../../../../src/prover/roles/settler/UpgradeWatch.ts"
import { Store } from "../../../../src/prover/store/Store.ts"
import { ref } from "../../../domain/builders.ts"
import { market, me, parameters, provideStandIn, rollup } from "./standIn.ts"

const led = { ...parameters, market: { ...market, leadTime: 60 } }
const failedTwice = [{ prover: me, runs: 2, lastBlock: 8, at: 89_999n }]

const collectBookings = Effect.fnUntraced(function*({ isPaused = false, retriedAt, tooSlow, ...seen }) {
  const intents = []
  const services = {
    l1: { registry: "registry" },
    view: { changes: Stream.make({ ...rollup, ...seen }) },
    outbox: { enqueue: (intent) => Effect.andThen(Effect.sync(() => intents.push(intent)), Effect.never) }
  }
  yield* bookRuns(led, "1 second", () => tooSlow).pipe(
    provideStandIn(services),
    Effect.provideService(IsPaused, isPaused),
    Effect.provideService(Store, { note: () => retriedAt ? Effect.succeedSome(retriedAt) : Effect.succeedNone }),
    Effect.forkChild
  )
  yield* TestClock.adjust(1)
  return intents
})

it.effect.each([
  ["one block of the first run is left", { tip: ref(7) }, "registry/0/8"],
  ["the first run is settled", { tip: ref(8) }, "registry/0/16"],
  ["the contracts were upgraded", { tip: ref(8), predecessors: 3 }, "registry/3/16"],
  ["another verifier is switched off", { switchedOff: [1] }, "registry/0/8"]
])("a booking's key names the contract and the present run: %s", ([, changes, key]) =>
  Effect.gen(function*() {
    expect(yield* collectBookings(changes)).toMatchObject([{ key, call: { kind: "book", prover: me }, worth: null }])
  }))

it.effect.each([
  ["it holds a booking", { bookings: [{ leader: me, lastBlock: 16 }] }],
  ["its verifier is switched off", { switchedOff: [2] }],
  ["it is paused", { isPaused: true }],
  ["it is too slow", { tooSlow: { pace: null, bound: 5 } }],
  ["it has just missed two runs", { misses: failedTwice }]
])("a node books nothing if %s", ([, changes]) =>
  Effect.gen(function*() {
    expect(yield* collectBookings(changes)).toEqual([])
  }))

it.effect("a node books again after two misses once the operator has reported a repair", () =>
  Effect.gen(function*() {
    yield* TestClock.adjust(90_000_000)
    expect(yield* collectBookings({ misses: failedTwice, retriedAt: "89999000" })).toHaveLength(1)
  }))
