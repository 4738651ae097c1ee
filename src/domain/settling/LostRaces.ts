/**
 * Stops a node from paying for one lost race after another (ST-5). Times are in milliseconds.
 *
 * A rival that ignores the order and outbids wins every race. Each node that goes first then pays for its update's
 * bytes, and no fund refunds them. So a node that keeps losing goes last, and sends only if the rival has not.
 *
 * Known limit: a rival that ignores the order still causes lost races in a backlog. A node yields after two losses in a
 * row, but each win resets that count.
 */
import { hasFund, type WithMarket } from "../contracts/MarketRules.ts"
import { headStartsBehind } from "./RaceOrder.ts"

/** The node's latest updates that all came too late, and the time of the last one. */
export interface LostRaces {
  readonly count: number
  readonly at: number
}

/** The number of lost races in a row after which a node goes last. One loss is bad luck. */
const maxLosses = 2

/** The time after its last loss at which the node takes its drawn place again. */
const yieldTime = 6 * 3_600_000

/** Counts one more lost race in a row. A win resets the count, and returns undefined. */
export const recordRaceResult = (before: LostRaces | undefined, won: boolean, now: number): LostRaces | undefined =>
  won ? undefined : { count: (before?.count ?? 0) + 1, at: now }

/**
 * Returns the extra head starts that put a node behind all `provers` after `maxLosses` lost races in a row, until
 * `yieldTime` has passed. Otherwise returns 0. It is also 0 without a settlement fund, where head starts are shorter
 * than a block of L1, and waiting would save nothing.
 */
export const startsYielded = (
  parameters: WithMarket,
  lost: LostRaces | undefined,
  provers: number,
  now: number
): number => {
  const yields = lost !== undefined && lost.count >= maxLosses && now - lost.at < yieldTime
  return yields && hasFund(parameters) ? headStartsBehind(provers) + 1 : 0
}
