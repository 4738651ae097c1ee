/**
 * Lets rivals settle a held run before price flags count (ST-12, FM-7). Times are in milliseconds.
 *
 * An operator with two bonds can be a run's leader and its deputy, hold the update back, and vote once it is late. It is
 * not enough that the run opens before `signalIdle`: a rival then still waits for the head starts of those two, and of
 * the provers that are drawn before it. Only then does it begin its proof for L1.
 *
 * Example: the leader has 24 minutes, and the deputy has 3. A proof for L1 of one minute makes a head start 2.4 minutes
 * long. Five head starts, the proof and its transaction take 14 minutes, so flags should count after 41.
 */
import { deputyTimeOf } from "../contracts/Lead.ts"
import { rulesOf } from "../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"
import { headStartsBehind, leastHeadStart, scaledHeadStart } from "./RaceOrder.ts"

/** Four slots of L1. */
const inclusionTime = 48_000

/** With more provers than these, head starts shrink. */
const plannedProvers = 8

/** The head starts that the last of so many provers waits, with those of the leader and the deputy. */
const startsOfLast = (provers: number): number => 2 + headStartsBehind(Math.max(provers - 1, 0))

const reservedTime = (parameters: Pick<ProtocolParameters, "market" | "targetLag">): number => {
  return 1_000 * ((rulesOf(parameters).leadTime ?? 0) + deputyTimeOf(parameters))
}

/**
 * The idle time after which a rival has settled a held run.
 *
 * @param encodeTime of the proof for L1
 */
export const takeoverTime = (parameters: ProtocolParameters, encodeTime: number): number => {
  // The present `signalIdle` may shorten the deputy's time, and a longer one would give that back.
  const market = { ...rulesOf(parameters), signalIdle: 0 }
  const least = leastHeadStart(parameters, undefined, false)
  const scaled = scaledHeadStart(least, encodeTime, 1_000 * market.updateInterval)
  const headStart = Math.max(scaled, least + encodeTime)
  return reservedTime({ ...parameters, market }) + startsOfLast(plannedProvers) * headStart + encodeTime + inclusionTime
}

/**
 * The longest head start with which every prover acts before flags count. One more is left for its own update.
 *
 * Without this limit, no `signalIdle` would be long enough. A node learns its head start from rivals that overtake it,
 * so an operator could settle one held run at the last moment, and hold the next one for much longer.
 *
 * @param starts the head starts that this node waits, which are more than the last prover's after lost races
 */
export const fittingHeadStart = (parameters: ProtocolParameters, provers: number, starts: number): number => {
  const room = 1_000 * rulesOf(parameters).signalIdle - reservedTime(parameters)
  return room / (Math.max(starts, startsOfLast(provers)) + 1)
}

/**
 * Whether rivals settle a held run in time once they have shortened their head starts. That is all that an upgrade can
 * aim at, because it cannot change `signalIdle`.
 *
 * @param encodeTime of the proof for L1
 */
export const fitsTakeover = (parameters: ProtocolParameters, encodeTime: number): boolean => {
  const shortest = leastHeadStart(parameters, undefined, false) + encodeTime
  return shortest <= fittingHeadStart(parameters, plannedProvers, 0)
}
