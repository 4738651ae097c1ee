/**
 * What peers have answered about one file, and whom to ask next. It is pure: the caller gives it the time.
 *
 * Asking all peers at once would fetch the file many times, and asking only one would let that peer withhold it. So one
 * request at a time has the download to itself, for as long as it makes progress. A busy peer lists those that get the
 * file from it. The node asks these instead, and insists on a turn only if they are of no use.
 *
 * Times are in milliseconds.
 */
import { maxReferralBytes } from "../Messages.ts"
import type { PeerId } from "../ProofGossip.ts"

/** `asked`, `queued` and `sending` are the stages of an open request. A `failed` peer is not asked again. */
type State = "unasked" | "asked" | "queued" | "sending" | "busy" | "lacking" | "failed"

interface Source {
  readonly peer: PeerId
  state: State
  /** When the state began. */
  since: number
  /** Bytes of its latest answer. */
  bytes: number
  /** The peers that it referred to when it was last busy. */
  holders: ReadonlyArray<PeerId> | undefined
}

export type Step =
  | { readonly kind: "ask"; readonly peer: PeerId; readonly insists: boolean }
  /** Leave a peer's queue, because another peer is sending. */
  | { readonly kind: "withdraw"; readonly peer: PeerId }
  /** Choose further peers, and pass them to `add`. */
  | { readonly kind: "widen" }
  | { readonly kind: "wait" }
  | { readonly kind: "giveUp" }

/**
 * Returns the milliseconds to wait for `bytes` bytes before asking elsewhere: five seconds, plus their time at 2
 * Mbit/s.
 */
const timeoutForBytes = (bytes: number): number => 5_000 + bytes / 250

/** How long the node waits in a queue before it looks for a shorter one. */
const queueTimeoutMs = 2_000

/**
 * The pauses before a peer is asked again, and before further peers are chosen. They grow to a share of the search's
 * age, because the questions of many waiting peers would slow down a node that is already overloaded.
 */
const pauses = { ask: 500, widen: 2_000, shareOfAge: 0.4 }

/** The maximum number of peers that send at once. If they are all slow, this node's own line is probably the cause. */
const maxSenders = 3

/** Whether a request to this peer is still in progress. */
const isOpen = ({ state }: Source): boolean => state === "asked" || state === "queued" || state === "sending"

/**
 * Whether an open request is within its timeout: 2 seconds in a queue, else 5 seconds plus time for the bytes received.
 */
const isOnTime = ({ bytes, since, state }: Source, now: number): boolean => {
  return now < since + (state === "queued" ? queueTimeoutMs : timeoutForBytes(bytes))
}

export class Search {
  readonly #sources = new Map<PeerId, Source>()
  readonly #announcer: Source
  readonly #startedAt: number
  /** The time until which referrals are followed, because the referred peers may keep the file to themselves. */
  readonly #overdueAt: number
  #widenedAt: number | undefined

  constructor(announcer: PeerId, size: number, now: number) {
    this.#announcer = this.#source(announcer)
    this.#startedAt = now
    this.#overdueAt = now + timeoutForBytes(size)
  }

  /** Adds peers that may have the file. */
  add(peers: ReadonlyArray<PeerId>): void {
    for (const peer of peers) if (this.#source(peer).state === "lacking") this.#source(peer).state = "unasked"
  }

  /** Notes a part of an answer. A peer sends one byte when it queues a request, so the first bytes prove no more. */
  noteBytes(peer: PeerId, bytes: number, now: number): void {
    const source = this.#source(peer)
    if (!isOpen(source)) return
    source.bytes += bytes
    this.#enter(source, source.bytes > maxReferralBytes ? "sending" : "queued", now)
  }

  /**
   * Records that a peer is busy and has referred to others.
   *
   * @param holders the referred peers that this node is connected to
   */
  noteBusy(peer: PeerId, holders: ReadonlyArray<PeerId>, now: number): void {
    this.#source(peer).holders = holders.filter((holder) => holder !== peer)
    this.#enter(this.#source(peer), "busy", now)
    for (const holder of holders) this.#source(holder)
  }

  /** Records that a peer lacks the file. It may get it later, unless it has already claimed to have it. */
  noteLacking(peer: PeerId, now: number): void {
    const source = this.#source(peer)
    this.#enter(source, source === this.#announcer || source.holders !== undefined ? "failed" : "lacking", now)
  }

  noteFailed(peer: PeerId, now: number): void {
    this.#enter(this.#source(peer), "failed", now)
  }

  /** Returns the next step, and notes that it is taken. */
  next(now: number): Step {
    const senders = this.#in("sending")
    const [queued] = this.#in("queued")
    if (queued !== undefined && senders.some((sender) => isOnTime(sender, now))) {
      this.#enter(queued, "unasked", now)
      return { kind: "withdraw", peer: queued.peer }
    }
    const open = [...this.#sources.values()].filter(isOpen)
    if (senders.length >= maxSenders || open.some((source) => isOnTime(source, now))) return { kind: "wait" }
    if (this.#shouldWiden(now)) {
      this.#widenedAt = now
      return { kind: "widen" }
    }
    const due = this.#whoIsNext(now)
    if (due === undefined) return { kind: open.length > 0 || this.#in("busy").length > 0 ? "wait" : "giveUp" }
    const insists = this.#mustInsist(due, now)
    due.bytes = 0
    this.#enter(due, "asked", now)
    return { kind: "ask", peer: due.peer, insists }
  }

  /**
   * Chooses the next peer to ask, in turn. Before the node insists on the announcer's line, the referred peers get a
   * last chance.
   */
  #whoIsNext(now: number): Source | undefined {
    const all = [...this.#sources.values()].toSorted((left, right) => left.since - right.since)
    const hasLastChance = ({ peer, since, state }: Source) =>
      now >= this.#overdueAt && this.#announcer.holders?.includes(peer) &&
      (state === "busy" || (state === "lacking" && since < this.#overdueAt))
    return all.find(hasLastChance) ?? all.find((source) => this.#isDue(source, now))
  }

  /**
   * Whether to ask a peer now. An unasked one is due, a busy one after a pause or to insist, and one that lacked the
   * file after a pause if a busy peer refers to it.
   */
  #isDue(source: Source, now: number): boolean {
    const hasPaused = this.#hasPaused("ask", source.since, now)
    switch (source.state) {
      case "busy":
        return hasPaused || this.#mustInsist(source, now)
      case "lacking":
        return hasPaused && this.#in("busy").some(({ holders }) => holders?.includes(source.peer))
      default:
        return source.state === "unasked"
    }
  }

  /**
   * Whether to insist on a turn at a peer that referred elsewhere: the search is overdue, or no request is queued and
   * all its holders have failed.
   */
  #mustInsist({ holders }: Source, now: number): boolean {
    if (holders === undefined) return false
    if (now >= this.#overdueAt) return true
    return this.#in("queued").length === 0 && holders.every((holder) => this.#source(holder).state === "failed")
  }

  /** Whether to try further peers: while the announcer is late, and at least once if it fails. */
  #shouldWiden(now: number): boolean {
    const { state } = this.#announcer
    if (this.#in("unasked").length > 0 || (state === "busy" && now < this.#startedAt + timeoutForBytes(0))) return false
    return this.#widenedAt === undefined || (state !== "failed" && this.#hasPaused("widen", this.#widenedAt, now))
  }

  /** Whether the backoff that began at `since` has ended. It grows with the age of the search. */
  #hasPaused(before: "ask" | "widen", since: number, now: number): boolean {
    return now >= since + Math.max(pauses[before], pauses.shareOfAge * (since - this.#startedAt))
  }

  /** Returns the peers that are in the given state. */
  #in(state: State): ReadonlyArray<Source> {
    return [...this.#sources.values()].filter((source) => source.state === state)
  }

  /** Sets a peer's state, and records the time if the state changed. */
  #enter(source: Source, state: State, now: number): void {
    if (source.state !== state) source.since = now
    source.state = state
  }

  /** Returns a peer's record in this search, and adds the peer as `unasked` if it is new. */
  #source(peer: PeerId): Source {
    return this.#sources.getOrInsertComputed(peer, () => ({
      peer,
      state: "unasked",
      since: 0,
      bytes: 0,
      holders: undefined
    }))
  }
}
