/**
 * Decides which registered provers get a head start in a race (`RaceOrder.ts`). Times are in milliseconds.
 *
 * A registration outlives its node, and a head start lasts longer than a final proof. So a node waits only for provers
 * of which it has heard. A running node sends hints several times a minute. One that is on no common network shows
 * itself only by its updates, which may be hours apart. It counts until it has let its place pass twice. A node without
 * gossip learns nothing from silence, so it gives each prover those two chances.
 */
import type { BlockRef } from "../Block.ts"
import type { Address } from "../Hash.ts"
import { isDrawnBefore } from "./RaceOrder.ts"

/** The time without hints after which a prover may count as absent. It is long enough for the peer to restart. */
export const silence = 5 * 60_000

const mostMisses = 2

export interface PastUpdate {
  readonly from: BlockRef
  readonly submitter: Address
}

export interface Signs {
  readonly now: number
  readonly hasGossip: boolean
  readonly tip: number
  readonly registered: ReadonlyArray<Address>
  /** The provers whose hints hold, and this node. */
  readonly hinting: ReadonlySet<Address>
  /** The newest updates, oldest first. */
  readonly updates: ReadonlyArray<PastUpdate>
}

/**
 * Whether L1's updates suggest that a silent prover still races: it has let its place pass fewer than twice since its
 * last update. With gossip, it must also have sent one of these updates.
 */
const racesOnL1 = (prover: Address, updates: ReadonlyArray<PastUpdate>, hasGossip: boolean): boolean => {
  const last = updates.findLastIndex(({ submitter }) => submitter === prover)
  if (last < 0 && hasGossip) return false
  let misses = 0
  for (const { from, submitter } of updates.slice(last + 1)) {
    if (isDrawnBefore(from.hash, prover, submitter) && ++misses === mostMisses) return false
  }
  return true
}

export class Presence {
  /** The time and the tip at each prover's last hint. Before its first one: when this node saw it registered. */
  #heard: ReadonlyMap<Address, { readonly at: number; readonly tip: number }> = new Map()

  /** Notes the signs, and returns the registered provers that are taken to be absent. */
  absent({ hasGossip, hinting, now, registered, tip, updates }: Signs): ReadonlySet<Address> {
    this.#heard = new Map(registered.map((prover) => {
      return [prover, hinting.has(prover) ? { at: now, tip } : this.#heard.get(prover) ?? { at: now, tip: -1 }]
    }))
    const isAbsent = (prover: Address): boolean => {
      const heard = this.#heard.get(prover)!
      // Updates from before a prover fell silent do not show that it still runs.
      const later = updates.filter(({ from }) => from.number >= heard.tip)
      return now - heard.at > silence && !racesOnL1(prover, later, hasGossip)
    }
    return new Set(registered.filter(isAbsent))
  }
}
