import { Schema } from "effect"
import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { Leading, leadingOf, MissedRun, nextLed } from "../../../src/domain/settling/Leading.ts"
import { prover } from "../builders.ts"

const [me, bob, carol, gone] = [1, 2, 3, 4].map(prover)
const rules = { ...noMarketRules, updateBlocks: 8, leadTime: 100 }
const assignment = { order: [bob, me, carol], among: 3 }
const booked = (leader, lastBlock, deputy = null) => ({ leader, deputy, lastBlock })

describe("ST-12: the next run that has a leader", () => {
  it.each([
    ["does not exist without bookings", [], null],
    ["is the first booking", [booked(bob, 24, carol), booked(me, 32)], booked(bob, 24, carol)],
    ["is led by the deputy if the leader has left", [booked(gone, 24, carol)], booked(carol, 24)],
    ["has no deputy if the deputy has left", [booked(bob, 24, gone)], booked(bob, 24)],
    ["comes after a run whose provers have left", [booked(gone, 24), booked(me, 32)], booked(me, 32)]
  ])("%s", (_, bookings, next) => expect(nextLed(rules, { assignment, bookings }, 11)).toEqual(next))

  it.each([[7, bob, 8], [8, me, 16], [16, carol, 24]])(
    "is the run after the tip at block %i if leaders rotate",
    (tip, leader, lastBlock) => {
      expect(nextLed({ ...rules, rotates: true }, { assignment, bookings: [] }, tip)).toEqual(booked(leader, lastBlock))
    }
  )
})

describe("ST-12: a prover's status of led runs", () => {
  const facts = { me, now: 1_100n, idleFallback: 900, assignment, bookings: [booked(bob, 16)], misses: [] }
  const usual = { next: booked(bob, 16), rotates: false, own: null, restsUntil: null, missed: [] }
  const miss = (prover) => ({ prover, runs: 2, lastBlock: 8, at: 1_000n, waitingSince: 950n })
  const shown = (prover) => ({ prover, runs: 2, lastBlock: 8, at: 1_000_000 })
  const tooSlow = { pace: 3_000, bound: 2_000 }
  const withOwnBooking = { bookings: [booked(bob, 16), booked(me, 24, bob)] }
  const unregistered = { assignment: { order: [bob], among: 1 } }

  it.each([
    ["shows the next leader", {}, {}],
    ["shows its own booking", withOwnBooking, { own: booked(me, 24, bob) }],
    ["hides its booking once it has left", { ...withOwnBooking, ...unregistered }, {}],
    ["lists the misses of registered provers only", { misses: [miss(gone), miss(bob)] }, { missed: [shown(bob)] }],
    ["shows the end of its backoff", { misses: [miss(me)] }, { missed: [shown(me)], restsUntil: 1_400_000 }],
    ["shows no backoff that has ended", { misses: [miss(me)], now: 1_400n }, { missed: [shown(me)] }],
    ["shows no backoff after a retry", { misses: [miss(me)], retriedAt: 1_050_000 }, { missed: [shown(me)] }],
    ["shows no backoff once it has left", { misses: [miss(me)], ...unregistered }, {}],
    [
      "shows no backoff beside a booking",
      { misses: [miss(me)], ...withOwnBooking },
      { missed: [shown(me)], own: booked(me, 24, bob) }
    ],
    ["shows that it is too slow to book", { tooSlow }, { tooSlow }],
    ["hides its pace beside a booking", { tooSlow, ...withOwnBooking }, { own: booked(me, 24, bob) }],
    ["hides its pace once it has left", { tooSlow, ...unregistered }, {}]
  ])("%s", (_, change, expected) => {
    const status = leadingOf(rules, { ...facts, ...change }, 8)
    expect(status).toStrictEqual({ ...usual, ...expected })
    expect(Schema.encodeSync(Leading)(status)).toStrictEqual(status)
  })

  it("says that leaders rotate", () => {
    expect(leadingOf({ ...rules, rotates: true }, facts, 8)).toEqual({ ...usual, rotates: true, next: booked(me, 16) })
  })

  it("does not exist in an open race", () => {
    expect([leadingOf({ ...rules, leadTime: 0 }, facts, 8), leadingOf(noMarketRules, facts, 8)])
      .toEqual([undefined, undefined])
  })

  it("publishes a miss without the time of its checkpoint", () => {
    expect(Schema.encodeSync(Leading)({ ...usual, missed: [{ ...shown(bob), waitingSince: 950n }] }))
      .toEqual({ ...usual, missed: [shown(bob)] })
  })

  it("keeps the names under which the API publishes its schemas", () => {
    expect([Leading, MissedRun].map((schema) => Schema.resolveAnnotations(schema).identifier))
      .toEqual(["Leading", "MissedRun"])
  })
})
