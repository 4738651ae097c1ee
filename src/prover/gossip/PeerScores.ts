/**
 * Keeps a score for each peer (OC-1). New valid proofs raise it, and faults lower it. A peer below the threshold is
 * disconnected.
 *
 * Identities are free. So a peer without merits can cause only limited damage: a few invalid proofs, and a limited rate
 * of messages and bytes.
 */
import type { CutOff, PeerId } from "./ProofGossip.ts"

/** A kind of misbehaviour. */
export type Fault = "useless" | "excess" | "withheld" | "malformed" | "slow" | "invalid" | "oversize"

/** An allowance that refills at a constant rate. */
export interface Rate {
  readonly perSecond: number
  /** The largest allowance. */
  readonly burst: number
}

export interface ScoreOptions {
  /** Points for a new valid proof. */
  readonly delivered: number
  /** The highest score. The limit keeps old merits from excusing later misbehaviour. */
  readonly most: number
  /** Points that each fault costs. */
  readonly costs: Readonly<Record<Fault, number>>
  /** A peer whose score falls to this value is disconnected. */
  readonly threshold: number
  /** Half-life of scores, in milliseconds. */
  readonly halfLife: number
  /** How long a disconnected peer is refused, in milliseconds. The time doubles with each repetition. */
  readonly refusal: number
  readonly longestRefusal: number
  /** Allowances for one peer's messages and bytes. Each message beyond them counts as `excess`. */
  readonly messages: Rate
  readonly bytes: Rate
}

const minute = 60_000

/** A peer without merits is refused after three invalid proofs, for at least ten minutes. */
export const defaultScores: ScoreOptions = {
  delivered: 5,
  most: 100,
  costs: { useless: 2, excess: 5, withheld: 10, malformed: 30, slow: 35, invalid: 35, oversize: 200 },
  threshold: -100,
  halfLife: 10 * minute,
  refusal: 10 * minute,
  longestRefusal: 24 * 60 * minute,
  messages: { perSecond: 100, burst: 500 },
  bytes: { perSecond: 500_000, burst: 4_000_000 }
}

/**
 * The lowest score that counts as merit. Scores decay but never reach zero. The merit of one proof lasts 23 minutes,
 * that of many 67.
 */
const minMeritScore = 1

/** Bytes added to each message's size, because even the smallest message takes some work. */
const messageWork = 256

/** The files that a peer may fetch. It counts files, so the bytes follow from the proof system's limit. */
const fileRate: Rate = { perSecond: 4, burst: 64 }

/** How long a peer counts as sending after a part of a file has arrived, in milliseconds. */
const sendingTime = 5_000

/** Number of peers to remember. Peers with a score near zero and no long refusal are forgotten first. */
const remembered = 4_096
/** Number of past disconnections to report. */
const reportedCutOffs = 64

interface Account {
  score: number
  /** Time at which `score` was computed, in milliseconds. */
  at: number
  messages: number
  bytes: number
  files: number
  /** Time at which the allowances were computed. */
  filledAt: number
  refusedUntil: number
  refusals: number
  /** Whether the peer left this node's last request unanswered. */
  silent: boolean
  sendingUntil: number
  readonly total: { judged: number; rejected: number; bytes: number }
}

export class PeerScores {
  readonly #accounts = new Map<PeerId, Account>()
  readonly #options: ScoreOptions
  readonly #now: () => number
  readonly #onCutOff: (cutOff: CutOff) => void
  #cutOff: ReadonlyArray<CutOff> = []
  #pointsLost = 0

  /** @param now returns milliseconds since 1970 */
  constructor(options: ScoreOptions, now: () => number, onCutOff: (cutOff: CutOff) => void) {
    this.#options = options
    this.#now = now
    this.#onCutOff = onCutOff
  }

  /** The last peers that were disconnected, newest last. */
  get cutOff(): ReadonlyArray<CutOff> {
    return this.#cutOff
  }

  /** The total points that faults have cost all peers so far. Merits hide them in the scores. */
  get pointsLost(): number {
    return this.#pointsLost
  }

  /** A peer's current score. It is zero for an unknown peer. */
  scoreOf(peer: PeerId): number {
    const account = this.#accounts.get(peer)
    return account === undefined ? 0 : this.#decayed(account)
  }

  /** Whether a peer has earned merit recently. Such peers have priority over others. */
  hasMerits(peer: PeerId): boolean {
    return this.scoreOf(peer) >= minMeritScore
  }

  /** Whether a peer is refused now. */
  refuses(peer: PeerId): boolean {
    return (this.#accounts.get(peer)?.refusedUntil ?? 0) > this.#now()
  }

  /** Records that a message of a peer was validated. */
  judged(peer: PeerId, rejected: boolean): void {
    const { total } = this.#account(peer)
    total.judged++
    if (rejected) total.rejected++
  }

  /** Rewards a peer for a new valid proof. */
  delivered(peer: PeerId): void {
    const account = this.#account(peer)
    account.score = Math.min(this.#decayed(account) + this.#options.delivered, this.#options.most)
    account.at = this.#now()
  }

  /** Counts the bytes of an answer that this node requested. */
  answered(peer: PeerId, bytes: number): void {
    this.#account(peer).total.bytes += bytes
  }

  /**
   * Records whether a peer left this node's last request unanswered. The peer may be busy, so its score does not
   * change, but other peers are asked first.
   */
  setSilent(peer: PeerId, silent: boolean): void {
    this.#account(peer).silent = silent
  }

  /** Whether a peer left this node's last request unanswered. */
  isSilent(peer: PeerId): boolean {
    return this.#accounts.get(peer)?.silent === true
  }

  /** Records that a part of a requested file has arrived. */
  noteSending(peer: PeerId): void {
    this.#account(peer).sendingUntil = this.#now() + sendingTime
  }

  /** Whether a peer is sending a file. Its other answers wait behind the file, so their delay is no fault. */
  isSending(peer: PeerId): boolean {
    return (this.#accounts.get(peer)?.sendingUntil ?? 0) > this.#now()
  }

  /** Charges received bytes and completed messages, including duplicates, to the peer's allowance. */
  transferred(peer: PeerId, bytes: number, messages: number): void {
    const account = this.#account(peer)
    this.#fill(account)
    account.total.bytes += bytes
    account.bytes -= bytes + messages * messageWork
    // Every tenth of a second's worth of bytes beyond the allowance counts as one excess, regardless of how the bytes
    // are split.
    for (; account.bytes < 0 && !this.refuses(peer); account.bytes += this.#options.bytes.perSecond / 10) {
      this.blame(peer, "excess", "it exceeded its allowance of bytes")
    }
  }

  /** Charges one message to the peer's allowance. Returns whether the message is within it. */
  admits(peer: PeerId): boolean {
    const account = this.#account(peer)
    this.#fill(account)
    if (account.messages >= 1) {
      account.messages--
      return true
    }
    this.blame(peer, "excess", "it exceeded its allowance of messages")
    return false
  }

  /** Charges a requested file to the peer's allowance. Returns the milliseconds until it is within it. */
  delayOfFile(peer: PeerId): number {
    const account = this.#account(peer)
    this.#fill(account)
    return Math.max(-(--account.files), 0) / fileRate.perSecond * 1_000
  }

  /** Takes back the charge for a file that this node does not have. */
  refundFile(peer: PeerId): void {
    this.#account(peer).files++
  }

  /**
   * Lowers a peer's score for a fault, and disconnects the peer if the score reaches the threshold. Does nothing if the
   * peer is already refused, or if the fault is `slow` while the peer is sending a file.
   */
  blame(peer: PeerId, fault: Fault, reason: string): void {
    if (this.refuses(peer) || (fault === "slow" && this.isSending(peer))) return
    const { costs, longestRefusal, refusal, threshold } = this.#options
    const account = this.#account(peer)
    const now = this.#now()
    this.#pointsLost += costs[fault]
    account.score = this.#decayed(account) - costs[fault]
    account.at = now
    if (account.score > threshold) return
    account.refusedUntil = now + Math.min(refusal * 2 ** account.refusals++, longestRefusal)
    // After the refusal the peer starts again at zero, but the next refusal is longer.
    account.score = 0
    const cutOff = { id: peer, reason, at: now, until: account.refusedUntil, ...account.total }
    this.#cutOff = [...this.#cutOff, cutOff].slice(-reportedCutOffs)
    this.#onCutOff(cutOff)
  }

  /** Returns an account's score as of now, after exponential decay. */
  #decayed({ at, score }: Account): number {
    return score * 2 ** ((at - this.#now()) / this.#options.halfLife)
  }

  /** Refills a peer's allowances of messages, bytes and files for the elapsed time, up to their burst limits. */
  #fill(account: Account): void {
    const { bytes, messages } = this.#options
    const now = this.#now()
    const seconds = (now - account.filledAt) / 1_000
    account.messages = Math.min(account.messages + seconds * messages.perSecond, messages.burst)
    account.bytes = Math.min(account.bytes + seconds * bytes.perSecond, bytes.burst)
    account.files = Math.min(account.files + seconds * fileRate.perSecond, fileRate.burst)
    account.filledAt = now
  }

  /** Returns a peer's account. A new peer gets one with score 0 and full allowances, which may evict others. */
  #account(peer: PeerId): Account {
    const known = this.#accounts.get(peer)
    if (known !== undefined) return known
    if (this.#accounts.size >= remembered) this.#forgetSome()
    const now = this.#now()
    const account: Account = {
      score: 0,
      at: now,
      messages: this.#options.messages.burst,
      bytes: this.#options.bytes.burst,
      files: fileRate.burst,
      filledAt: now,
      refusedUntil: 0,
      refusals: 0,
      silent: false,
      sendingUntil: 0,
      total: { judged: 0, rejected: 0, bytes: 0 }
    }
    this.#accounts.set(peer, account)
    return account
  }

  /** Evicts the quarter of the accounts with the scores nearest to zero and the shortest remaining refusals. */
  #forgetSome(): void {
    const worth = (account: Account) => Math.max(account.refusedUntil - this.#now(), Math.abs(this.#decayed(account)))
    const byWorth = [...this.#accounts].sort(([, left], [, right]) => worth(left) - worth(right))
    for (const [peer] of byWorth.slice(0, remembered / 4)) this.#accounts.delete(peer)
  }
}
