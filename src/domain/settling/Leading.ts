/**
 * What people see of led runs (ST-12): who leads next, who has missed a run, and where one prover stands.
 */
import { Schema, Struct } from "effect"
import { Booking, bookingBy, endOfRun } from "../contracts/Bookings.ts"
import { leadersOf, type LeaderSchedule } from "../contracts/Lead.ts"
import type { MarketRules } from "../contracts/MarketRules.ts"
import type { Address } from "../Hash.ts"
import { TooSlow } from "../planning/sharing/LeaderPace.ts"
import { type BookingFacts, Miss, restsUntil, unrepairedMiss } from "./Booking.ts"
import { type Activity, explainActivity } from "./Activity.ts"
import type { Unit } from "../BatchWords.ts"

/** A prover's missed run, for the status. Times are L1's, in milliseconds since 1970. */
export const MissedRun = Schema.Struct({ ...Struct.omit(Miss.fields, ["waitingSince"]), at: Schema.Finite }).annotate({
  identifier: "MissedRun"
})
export type MissedRun = typeof MissedRun.Type

export const Leading = Schema.Struct({
  /** The first unsettled run that has a leader. Any run before it is an open race. */
  next: Schema.NullOr(Booking),
  /** Whether the state update has no bookings yet. Then only `next` says anything. */
  rotates: Schema.Boolean,
  /** This prover's booking. */
  own: Schema.NullOr(Booking),
  /** The time until which this prover does not book, because it has missed its last runs. */
  restsUntil: Schema.NullOr(Schema.Finite),
  /** Set while this prover does not book because of its pace. */
  tooSlow: Schema.optionalKey(TooSlow),
  /** The registered provers that have missed their last run, as far as this node has seen. The newest comes last. */
  missed: Schema.Array(MissedRun)
}).annotate({ identifier: "Leading" })
export type Leading = typeof Leading.Type

/** Converts an L1 time in seconds to milliseconds. */
const milliseconds = (seconds: bigint): number => 1_000 * Number(seconds)

/** Converts a miss to its form in the status, with the time in milliseconds. */
export const missedRunOf = ({ at, lastBlock, prover, runs }: Miss): MissedRun => ({
  prover,
  runs,
  lastBlock,
  at: milliseconds(at)
})

/** What a node has seen of a run that it has missed. */
export interface MissObserver {
  /** When its settler started, in milliseconds since 1970. */
  readonly startedAt: number
  /** What its settler did last before the run was settled, if that is known. */
  readonly activity: Activity | undefined
}

/** Says why a node has missed its run: it did not run, or what it last did or waited for. */
export const explainMiss = (
  { at, waitingSince = at }: Miss,
  { activity, startedAt }: MissObserver,
  unit: Unit
): string => {
  if (startedAt >= milliseconds(at) || activity === undefined) return "the node was not running, or could not read L1"
  const last = explainActivity(activity, unit)
  return startedAt > milliseconds(waitingSince) ? `the node started after the lead had begun, and then: ${last}` : last
}

/**
 * Returns the first unsettled run that has a leader, or null. If leaders rotate, it checks only the run after the tip.
 * Provers that have left do not count.
 */
export const nextLed = (rules: MarketRules, rota: LeaderSchedule, tip: number): Booking | null => {
  const ends = rules.rotates ? [endOfRun(tip + 1, rules.updateBlocks)] : rota.bookings.map((each) => each.lastBlock)
  for (const lastBlock of ends) {
    const [leader, deputy = null] = leadersOf(rules, rota, lastBlock)
    if (leader !== undefined) return { leader, deputy, lastBlock }
  }
  return null
}

/** Builds the status of led runs for one prover. Undefined in an open race. */
export const leadingOf = (rules: MarketRules, facts: BookingFacts, tip: number): Leading | undefined => {
  const { assignment, bookings, me, misses, now, tooSlow } = facts
  if (!rules.leadTime) return undefined
  const isRegistered = (prover: Address): boolean => assignment.order.includes(prover)
  const missed = misses.filter(({ prover }) => isRegistered(prover))
  const own = isRegistered(me) ? bookingBy(bookings, me) : undefined
  const miss = unrepairedMiss({ ...facts, misses: missed })
  const restEnd = miss === undefined || own !== undefined ? now : restsUntil(miss, rules, facts.idleFallback)
  return {
    next: nextLed(rules, facts, tip),
    rotates: rules.rotates === true,
    own: own ?? null,
    restsUntil: restEnd > now ? milliseconds(restEnd) : null,
    ...tooSlow && isRegistered(me) && own === undefined && { tooSlow },
    missed: missed.map(missedRunOf)
  }
}
