/**
 * The peers that a node could dial. Each source has limited room, so none can push out the others.
 */
import { Array, Order, Schema } from "effect"
import { PeerId } from "../ProofGossip.ts"
import { endpointOf, rangeOf } from "./AddressRule.ts"
import { isTrusted, type Source } from "./Places.ts"

/**
 * The maximum number of entries: in all, of one source, and of one source in one address range. Provers always get in.
 */
export const maxEntries = { inAll: 256, ofSource: 32, ofRange: 8 } as const

const maxAddressesPerPeer = 8

const day = 24 * 60 * 60_000

/** After how many days an unreachable peer that no source has listed is forgotten. */
const daysRemembered = 30

/** Where a peer can be reached. */
export interface Listing {
  readonly peer: PeerId
  readonly addresses: ReadonlyArray<string>
  /** A listing replaces those with a lower number. */
  readonly sequence: bigint
}

/** What the book keeps over a restart. */
export const StoredEntry = Schema.Struct({
  peer: PeerId,
  addresses: Schema.Array(Schema.String),
  sequence: Schema.BigInt,
  source: Schema.Union([Schema.Literals(["bootstrap", "local", "inbound"]), PeerId]),
  /** The last day on which a source listed it, counted from 1970. */
  namedOn: Schema.Int
})
export type StoredEntry = typeof StoredEntry.Type

/** When to dial again. */
export interface Backoff {
  failures: number
  /** By `uptime`. */
  nextTry: number
}

export interface Entry extends Listing, Backoff {
  sequence: bigint
  source: Source
  namedOn: number
  /** The address range of its first address, and later of the address that was dialled last. */
  range: string | undefined
}

/** Builds an address book entry that is due at once, with no failures and the range of its first address. */
const entryOf = (stored: StoredEntry): Entry => {
  const range = rangeOf(endpointOf(stored.addresses[0] ?? "")?.host ?? "")
  return { ...stored, range, failures: 0, nextTry: 0 }
}

/** Returns the entry with the most failed dials, or undefined for an empty list. */
const worstOf = (entries: ReadonlyArray<Entry>): Entry | undefined => {
  return Array.sortWith(entries, ({ failures }) => failures, Order.Number).at(-1)
}

export class AddressBook {
  readonly #entries = new Map<PeerId, Entry>()
  readonly #isProver: (peer: PeerId) => boolean

  constructor(isProver: (peer: PeerId) => boolean) {
    this.#isProver = isProver
  }

  get entries(): ReadonlyArray<Entry> {
    return [...this.#entries.values()]
  }

  get(peer: PeerId): Entry | undefined {
    return this.#entries.get(peer)
  }

  /** Returns the source to record for the peers that `peer` lists. */
  sourceBehind(peer: PeerId): Source {
    const source = this.#entries.get(peer)?.source ?? "inbound"
    return isTrusted(source) ? peer : source
  }

  /** Adds a peer if its source has room, or updates it. */
  add(listing: Listing, source: Source, now: number): void {
    const { peer, sequence } = listing
    const addresses = listing.addresses.slice(0, maxAddressesPerPeer)
    const namedOn = Math.floor(now / day)
    const known = this.#entries.get(peer)
    if (known === undefined) return this.#insert(entryOf({ peer, addresses, sequence, source, namedOn }))
    known.namedOn = namedOn
    // Otherwise an attacker could list honest peers first, and they would all share its places.
    if (source === "bootstrap" && known.source !== "local") known.source = source
    // Listings by mDNS have no number.
    if (sequence <= known.sequence && !(source === "local" && known.source === "local")) return
    const hasMoved = addresses.join() !== known.addresses.join()
    if (hasMoved) this.#entries.set(peer, entryOf({ ...known, addresses, sequence }))
    else known.sequence = sequence
  }

  remove(peer: PeerId): void {
    this.#entries.delete(peer)
  }

  /** Removes the peers that failed to connect and that no source has listed for `daysRemembered` days. */
  expire(now: number): void {
    for (const { failures, namedOn, peer } of this.entries) {
      if (failures > 0 && now / day - namedOn > daysRemembered) this.remove(peer)
    }
  }

  /** The entries to keep over a restart. Peers of the local network are left out, because mDNS finds them again. */
  get stored(): ReadonlyArray<StoredEntry> {
    return this.entries.filter(({ source }) => source !== "local")
  }

  /** Adds entries that were stored before a restart, without checking the limits. Known peers are left unchanged. */
  restore(stored: ReadonlyArray<StoredEntry>): void {
    for (const each of stored) this.#entries.getOrInsertComputed(each.peer, () => entryOf(each))
  }

  /**
   * Adds an entry within the limits. If its source or range is full, it replaces an entry that has failed, or is
   * dropped. Otherwise, if the book is full, the largest source loses an entry. A prover's entry is always added, and
   * is never removed to make room.
   */
  #insert(entry: Entry): void {
    const strangers = this.entries.filter(({ peer }) => !this.#isProver(peer))
    const rivals = this.#isProver(entry.peer) ? undefined : rivalsOf(entry, strangers)
    if (rivals !== undefined) {
      // Only a peer that could not be reached makes room for another one of its kind.
      const worst = worstOf(rivals)!
      if (worst.failures === 0) return
      this.remove(worst.peer)
    } else if (this.#entries.size >= maxEntries.inAll) {
      const bySource = Object.values(Array.groupBy(strangers, ({ source }): string => source))
      const worst = worstOf(bySource.toSorted((left, right) => right.length - left.length)[0] ?? [])
      if (worst !== undefined) this.remove(worst.peer)
    }
    this.#entries.set(entry.peer, entry)
  }
}

/** The entries that fill the room which a new one needs. Undefined if there is room. */
const rivalsOf = ({ range, source }: Entry, entries: ReadonlyArray<Entry>): ReadonlyArray<Entry> | undefined => {
  const ofSource = entries.filter((each) => each.source === source)
  const ofRange = ofSource.filter((each) => range !== undefined && each.range === range)
  if (ofRange.length >= maxEntries.ofRange) return ofRange
  return ofSource.length >= maxEntries.ofSource ? ofSource : undefined
}
