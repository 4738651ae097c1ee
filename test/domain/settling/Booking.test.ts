import { Schema } from "effect"
import { expect, it } from "vitest"
import { expectedBooking, nextBooking } from "../../../src/domain/contracts/Bookings.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { Miss, missesAfter, restsUntil, wantsBooking } from "../../../src/domain/settling/Booking.ts"
import { prover } from "../builders.ts"

const [me, bob, carol] = [1, 2, 3].map(prover)
const rules = { ...noMarketRules, updateBlocks: 8, leadTime: 100 }
const booked = (leader, lastBlock) => ({ leader, deputy: null, lastBlock })
const missed = (runs) => [{ prover: me, runs, lastBlock: 8, at: 1_000n }]
const usual = {
  me,
  now: 1_000n,
  idleFallback: 900,
  assignment: { order: [bob, me], among: 2 },
  bookings: [booked(bob, 16)],
  misses: []
}

it.each([
  ["is registered", {}, true],
  ["has missed one run", { misses: missed(1) }, true],
  ["has missed two runs", { misses: missed(2) }, false],
  ["sees another prover miss two runs", { misses: [{ ...missed(2)[0], prover: bob }] }, true],
  ["was retried before its second miss", { misses: missed(2), retriedAt: 999_999 }, false],
  ["was retried at its second miss", { misses: missed(2), retriedAt: 1_000_000 }, true],
  ["has missed two runs at time 0", { misses: [{ ...missed(2)[0], at: 0n }], now: 0n }, false],
  ["is too slow to lead", { tooSlow: { pace: 3_000, bound: 2_000 } }, false],
  ["holds a booking", { bookings: [booked(me, 16)] }, false],
  ["is not registered", { assignment: { order: [bob], among: 1 } }, false]
])(
  "OC-7: whether a node books that %s",
  (_, facts, books) => expect(wantsBooking(rules, { ...usual, ...facts })).toBe(books)
)

it("OC-7: a node books nothing in an open race, or while runs rotate", () => {
  expect([{ leadTime: 0 }, { rotates: true }].map((other) => wantsBooking({ ...rules, ...other }, usual))).toEqual([
    false,
    false
  ])
})

it.each([[2, 400n], [3, 800n], [4, 1_600n], [2_000, 1_600n]])(
  "OC-7: after %i misses in a row, a node rests for %i s",
  (runs, rest) => {
    const books = (waited) => wantsBooking(rules, { ...usual, misses: missed(runs), now: 1_000n + waited })
    expect([books(rest - 1n), books(rest)]).toEqual([false, true])
  }
)

it("OC-7: a node does not rest after a run that had waited until it was an open race", () => {
  const books = (waitingSince) => {
    const misses = missesAfter(missed(1), [booked(me, 16)], { submitter: bob, toNumber: 16, at: 1_000n, waitingSince })
    return wantsBooking(rules, { ...usual, misses })
  }
  expect([books(101n), books(100n)]).toEqual([false, true])
})

it("OC-7: a miss counts when another account ends the run, and a settled run ends the count", () => {
  const line = [booked(me, 16), booked(bob, 24)]
  const after = (submitter, toNumber) =>
    missesAfter(missed(1), line, { submitter, toNumber, at: 2_000n }).map(({ prover, runs }) => [prover, runs])
  expect(after(bob, 15)).toEqual([[me, 1]])
  expect(after(bob, 16)).toEqual([[me, 2]])
  expect(after(me, 16)).toEqual([])
  expect(after(carol, 24)).toEqual([[me, 2], [bob, 1]])
})

it.each([1, 2, 3, 5])("ST-12: a node foresees the bookings that %i leaders earn in a backlog", (count) => {
  const first = Array.from({ length: count }, (_, i) => ({ ...booked(prover(i + 1), 24 + 8 * i), isEarned: true }))
  let line = first
  for (let run = 0; run < 12; run++) {
    const [{ lastBlock, leader }, ...ahead] = line
    const earned = nextBooking(ahead, { leader, isEarned: true }, lastBlock + 8, 8)
    expect(earned).toMatchObject(expectedBooking(first, 8, earned.lastBlock - 7))
    line = [...ahead, earned]
  }
  expect([expectedBooking(first, 8, 16), expectedBooking([], 8, 16)]).toEqual([undefined, undefined])
})

it("OC-7: the backoff after a short lead counts in priority times, which are 1.5 update intervals", () => {
  expect(restsUntil(missed(2)[0], { ...rules, updateInterval: 200 }, 900)).toBe(2_200n)
})

it("OC-7: a miss records its run and its times, and leaves the misses of other provers alone", () => {
  const ofBob = { prover: bob, runs: 5, lastBlock: 8, at: 700n }
  const update = { submitter: carol, toNumber: 20, at: 2_000n, waitingSince: 1_900n }
  expect(missesAfter([ofBob, ...missed(2)], [booked(me, 16), booked(bob, 24)], update))
    .toEqual([ofBob, { prover: me, runs: 3, lastBlock: 16, at: 2_000n, waitingSince: 1_900n }])
})

it("OC-7: a miss is encoded with its times as text, under the name MissedRuns", () => {
  expect(Schema.encodeSync(Miss)({ ...missed(2)[0], waitingSince: 900n }))
    .toEqual({ prover: me, runs: 2, lastBlock: 8, at: "1000", waitingSince: "900" })
  expect(Schema.resolveAnnotations(Miss).identifier).toBe("MissedRuns")
})
