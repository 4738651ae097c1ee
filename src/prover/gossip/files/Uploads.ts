/**
 * Decides which peers get the file of a large proof from this node, and when. It is pure: the caller gives it the time.
 *
 * All peers ask for a new proof at the same moment. If they shared a slow line, no copy would be complete, and none
 * could be relayed, until all were. So a file goes to few peers, and the node refers the others to those. Peers that
 * have no other source take turns. No fixed number suits both a home and a data centre, so the limits follow from the
 * rate of recent uploads.
 *
 * Times are in milliseconds, and rates in bytes per second.
 */
import type { ProofId } from "../../../domain/Hash.ts"
import { type FileRequest, maxHolders } from "../Messages.ts"
import type { PeerId } from "../ProofGossip.ts"

/** One copy of a file for one peer. */
export interface Upload {
  readonly peer: PeerId
  readonly id: ProofId
  readonly size: number
  /** Whether the peer is a bootstrap peer, belongs to a prover, or has merits. */
  readonly isKnown: boolean
}

interface Progress {
  /** Undefined while the upload waits for its turn. */
  startedAt: number | undefined
  /** Bytes sent since then. */
  sent: number
  /** When the upload loses its turn, unless more is sent. */
  turnEndsAt: number
}

interface Delivered extends Upload {
  readonly startedAt: number
  readonly sent: number
  readonly endedAt: number
  /** The rate that the line had shown by then. */
  readonly rate: number
}

/** The assumed upload rate until a better one has been measured, in bytes per second. */
const minUploadRate = 125_000

/** A line carries two uploads at once for each multiple of this rate. The spare upload discovers a higher rate. */
const homeRate = 1_000_000

/**
 * An upload keeps its turn while it has this share of a home's line. Its lead is limited, or a peer could read fast at
 * first and then stall. The last bytes leave the buffers without a sign of progress, so they get extra time.
 */
const pace = { share: 0.4, longestLead: 3_000, bufferedBytes: 512 * 1_024 }

/** How long a peer gets to verify a file and pass it on: the time of some copies, so a fast line hardly pauses. */
const relayTime = { copies: 3, longest: 10_000 }

const remembered = { uploads: 64, time: 10 * 60_000 }

const sum = (values: ReadonlyArray<number>): number => values.reduce((total, value) => total + value, 0)

/**
 * The highest rate of any period that ends now. Only uploads that lie wholly within the period count, because the
 * bytes of the others may still be in buffers.
 */
const rateShownBy = (uploads: ReadonlyArray<Pick<Delivered, "startedAt" | "sent">>, now: number): number => {
  const bytesSince = (time: number) => sum(uploads.filter(({ startedAt }) => startedAt >= time).map(({ sent }) => sent))
  return Math.max(...uploads.map(({ startedAt }) => 1_000 * bytesSince(startedAt) / Math.max(now - startedAt, 1)))
}

export class Uploads {
  /** Oldest first. */
  readonly #open = new Map<Upload, Progress>()
  #delivered: ReadonlyArray<Delivered> = []

  /**
   * Returns the peers to which a request is referred. Empty if this node should send the file itself, which it does if
   * the request insists, if no other copy is under way or recent, and for as many peers as its line serves in a second.
   * The line counts as at least `homeRate`.
   */
  referralFor(asker: PeerId, { id, insists, size }: FileRequest, now: number): ReadonlyArray<PeerId> {
    if (insists) return []
    const rate = this.#rate(now)
    const isCopy = (upload: Upload) => upload.id === id && upload.peer !== asker
    const coming = [...this.#running(now), ...this.#waiting()].filter(isCopy)
    const delivered = this.#delivered.filter(isCopy)
    const pause = Math.min(1_000 * relayTime.copies * size / rate, relayTime.longest)
    const copies = coming.length + delivered.filter(({ endedAt }) => now < endedAt + pause).length
    if (copies === 0 || (copies + 1) * size <= Math.max(rate, homeRate)) return []
    return [...new Set([...delivered, ...coming].map(({ peer }) => peer))].slice(0, maxHolders)
  }

  enqueue(upload: Upload): void {
    this.#open.set(upload, { startedAt: undefined, sent: 0, turnEndsAt: Number.NEGATIVE_INFINITY })
  }

  /** Starts the uploads for which the line has room. Returns whether this one has started. */
  hasTurn(upload: Upload, now: number): boolean {
    const progress = this.#open.get(upload)!
    const room = 2 * Math.max(this.#rate(now), homeRate)
    const load = () => sum([...this.#running(now), upload].map(({ size }) => Math.min(size, homeRate)))
    while (progress.startedAt === undefined && load() <= room) {
      const next = this.#open.get(this.#next())!
      next.startedAt = now
      next.turnEndsAt = now + pace.longestLead
    }
    return progress.startedAt !== undefined
  }

  /** Counts sent bytes, and extends the upload's turn in proportion. Ignored while the upload waits for its turn. */
  noteSent(upload: Upload, bytes: number, now: number): void {
    const progress = this.#open.get(upload)!
    if (progress.startedAt === undefined) return
    const timeOfByte = 1_000 / Math.min(this.#rate(now), homeRate)
    progress.sent += bytes
    progress.turnEndsAt = Math.min(progress.turnEndsAt + bytes * timeOfByte / pace.share, now + pace.longestLead)
    if (progress.sent === upload.size) progress.turnEndsAt += pace.bufferedBytes * timeOfByte
  }

  /** Notes that the last byte has reached the peer. */
  noteDelivered(upload: Upload, now: number): void {
    const { sent, startedAt = now } = this.#open.get(upload)!
    const ended = { ...upload, sent, startedAt, endedAt: now }
    const rate = rateShownBy([...this.#delivered, ended], now)
    this.#delivered = [...this.#delivered, { ...ended, rate }].slice(-remembered.uploads)
  }

  remove(upload: Upload): void {
    this.#open.delete(upload)
  }

  /** Returns the best recent upload rate. A lower one may have been the reader's limit. */
  #rate(now: number): number {
    const recent = this.#delivered.filter(({ endedAt }) => now < endedAt + remembered.time)
    return Math.max(minUploadRate, ...recent.map(({ rate }) => rate))
  }

  /** The uploads that occupy the line. A slow reader's upload continues, but keeps no other peer waiting. */
  #running(now: number): ReadonlyArray<Upload> {
    return this.#where(({ turnEndsAt }) => now < turnEndsAt)
  }

  #waiting(): ReadonlyArray<Upload> {
    return this.#where(({ startedAt }) => startedAt === undefined)
  }

  /** Returns the open uploads whose progress satisfies `holds`, oldest first. */
  #where(holds: (progress: Progress) => boolean): ReadonlyArray<Upload> {
    return [...this.#open].filter(([, progress]) => holds(progress)).map(([upload]) => upload)
  }

  /** Peers that are not reading another file come first, then known peers, then those that have waited longest. */
  #next(): Upload {
    const readers = new Set(this.#where(({ startedAt }) => startedAt !== undefined).map(({ peer }) => peer))
    const rank = ({ isKnown, peer }: Upload) => (readers.has(peer) ? 2 : 0) + (isKnown ? 0 : 1)
    return this.#waiting().reduce((first, upload) => rank(upload) < rank(first) ? upload : first)
  }
}
