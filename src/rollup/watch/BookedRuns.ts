/**
 * Says who leads next, and who has missed a run, where provers book their runs (ST-12). Pure.
 */
import { beyondTip, type Booking } from "../../domain/contracts/Bookings.ts"
import type { MarketRules } from "../../domain/contracts/MarketRules.ts"
import type { Address } from "../../domain/Hash.ts"
import { type Miss, missesAfter } from "../../domain/settling/Booking.ts"
import { missedRunOf, nextLed } from "../../domain/settling/Leading.ts"
import { type Events, sinceUpgrade } from "./WindowActivity.ts"
import type { Summary } from "./Status.ts"
import type { WatchedState } from "./WatchedState.ts"

/** Replays the events to find the missed runs. A run that was booked before the window does not count. */
const missesIn = (events: Events): ReadonlyArray<Miss> => {
  let line: ReadonlyArray<Booking> = []
  let misses: ReadonlyArray<Miss> = []
  for (const event of sinceUpgrade(events)) {
    if (event._tag === "RunBooked") line = [...line, event.booking]
    if (event._tag === "ProverLeft") misses = misses.filter(({ prover }) => prover !== event.prover)
    if (event._tag !== "StateUpdated") continue
    const { at, submitter, to } = event
    misses = missesAfter(misses, line, { submitter, toNumber: to.number, at: at.timestamp })
    line = beyondTip(line, to.number)
  }
  return misses
}

/** Returns the number of booked runs, the next led run and the missed runs. Null if provers book none. */
export const bookedRunsIn = (events: Events, l1State: WatchedState, rules: MarketRules): Summary["bookedRuns"] => {
  const { line, proverCount, provers, tip } = l1State
  if (line === undefined) return null
  // Among very many provers, only the first ones are known.
  const isRegistered = (prover: Address): boolean => provers.length < proverCount || provers.includes(prover)
  const order = line.page.flatMap(({ deputy, leader }) => deputy === null ? [leader] : [leader, deputy])
  const assignment = { order: order.filter(isRegistered), among: 0 }
  return {
    count: line.length,
    next: nextLed(rules, { assignment, bookings: line.page }, tip),
    missed: missesIn(events).filter(({ prover }) => isRegistered(prover)).map(missedRunOf)
  }
}
