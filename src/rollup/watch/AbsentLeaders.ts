/**
 * Finds the registered provers that leave their runs to others (ST-12). Pure.
 *
 * Where runs still rotate, no event identifies a run's leader. But each of n provers leads once in n runs. So if three
 * provers are registered, and nine runs have settled since one's last update, it has missed three of its own.
 */
import type { MarketRules } from "../../domain/contracts/MarketRules.ts"
import type { Address } from "../../domain/Hash.ts"
import type { MissedRun } from "../../domain/settling/Leading.ts"
import { type Events, only, sinceUpgrade } from "./WindowActivity.ts"
import type { WatchedState } from "./WatchedState.ts"

/**
 * The number of missed runs from which a prover is absent. If it shows no work at all, one is enough: a day may have no
 * more.
 */
const missesInARow = 3

/**
 * Returns the absent provers where runs are booked. A dead prover misses one run and delays no other, so only repeated
 * misses count.
 */
export const absentAmong = (missed: ReadonlyArray<MissedRun>): ReadonlyArray<Address> => {
  return missed.filter(({ runs }) => runs >= missesInARow).map(({ prover }) => prover)
}

/** Returns the absent provers of a `StateUpdate` contract whose runs rotate. Returns none in an open race. */
export const absentLeadersIn = (
  events: Events,
  { proverCount, provers }: WatchedState,
  { leadTime, updateBlocks }: MarketRules
): ReadonlyArray<Address> => {
  if (!leadTime) return []
  const updates = only(sinceUpgrade(events), "StateUpdated")
  const joinedAt = new Map(only(events, "ProverRegistered").map(({ at, prover }) => [prover, at.timestamp]))
  const credited = new Set(only(events, "Credited").map(({ account }) => account))
  return provers.filter((prover) => {
    const ownLast = updates.findLastIndex(({ submitter }) => submitter === prover)
    const later = updates.slice(ownLast + 1).filter(({ at }) => at.timestamp > (joinedAt.get(prover) ?? 0n))
    const runs = new Set(later.map(({ from }) => Math.floor(from.number / updateBlocks))).size
    const showsLife = ownLast >= 0 || joinedAt.has(prover) || credited.has(prover)
    return runs >= proverCount * (showsLife ? missesInARow : 1)
  })
}
