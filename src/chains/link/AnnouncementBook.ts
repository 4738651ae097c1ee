/**
 * The announcements that a program holds, and L1's validator set by which it judges them. A server passes them on.
 */
import { Clock, Effect, Equal } from "effect"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import type { UnknownScheme } from "../../domain/signatures/SignatureScheme.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { JoinFile } from "../JoinFile.ts"
import type { L1Client } from "../l1/L1Client.ts"
import {
  type Announcement,
  decodeAnnouncement,
  isAuthentic,
  judgeAnnouncement,
  type SignedAnnouncement,
  type Verdict
} from "./Announcement.ts"
import { readSeated } from "./Confirm.ts"

/** The shortest pause between two rounds of requests to the rollup's servers. */
export const roundPauseMillis = 15_000

/** How often a validator signs an unchanged listing again. While nothing changes, rounds are as far apart. */
export const resignAfterMillis = 2 * 60_000

/** How many servers a round asks, beside the link's. */
const serversPerRound = 4

/** How long L1's validator set is cached. It is read again regularly, because servers can hide a hand-over. */
const seatsTtlMillis = 2 * 60_000

/** Returns the servers whose turn it is in a round. */
export const serversInTurn = (servers: ReadonlyArray<string>, round: number): ReadonlyArray<string> => {
  const first = (round * serversPerRound) % servers.length
  return [...servers.slice(first), ...servers.slice(0, first)].slice(0, serversPerRound)
}

/** Returns the public keys of the validators that a `join.json` lists. */
export const keysOf = ({ validators = [] }: Pick<JoinFile, "validators">): ReadonlyArray<ValidatorKey> =>
  validators.map(({ publicKey }) => publicKey)

export class AnnouncementBook {
  readonly #join: JoinFile
  readonly #newest = new Map<ValidatorKey, Announcement>()
  #seated: ReadonlyArray<ValidatorKey>
  #seatsReadAt = -Infinity
  #unknownScheme: string | undefined
  #isRefusalLogged = false

  /** Creates an empty book. The keys in `join` count as L1's validator set until that is read. */
  constructor(join: JoinFile) {
    this.#join = join
    this.#seated = keysOf(join)
  }

  /** The newest announcement of each key in L1's validator set that has one, in L1's order. */
  get announcements(): ReadonlyArray<Announcement> {
    return this.#seated.flatMap((publicKey) => this.#newest.get(publicKey) ?? [])
  }

  /** The keys in L1's validator set as last read, or those of `join.json` before the first read. */
  get seated(): ReadonlyArray<ValidatorKey> {
    return this.#seated
  }

  /** The scheme of L1's validators, if this version cannot verify it. `seated` has former keys then (CP-8). */
  get unknownScheme(): string | undefined {
    return this.#unknownScheme
  }

  /** Takes over the unknown scheme that an earlier run has found, unless this book has read a validator set. */
  restoreUnknownScheme(scheme: string | undefined): void {
    if (this.#seatsReadAt === -Infinity) this.#unknownScheme ??= scheme
  }

  /**
   * Keeps the authentic announcements of seated keys that are newer than the held ones.
   *
   * A signature check takes tens of milliseconds. So other work runs between two checks, each key gets one check, and
   * an answer is dropped from its first forgery on, which no honest server passes on.
   */
  readonly add = Effect.fnUntraced(function*(
    this: AnnouncementBook,
    offered: ReadonlyArray<SignedAnnouncement>
  ): Effect.fn.Return<ReadonlySet<Verdict>> {
    const verdicts = new Set<Verdict>()
    if (this.#unknownScheme !== undefined) return verdicts
    for (const signed of new Map(offered.map((each) => [each.publicKey, each])).values()) {
      const now = yield* Clock.currentTimeMillis
      const verdict = judgeAnnouncement(signed, {
        held: this.#newest.get(signed.publicKey),
        seated: this.#seated,
        now,
        isAuthentic: (each) => isAuthentic(this.#join, each)
      })
      verdicts.add(verdict)
      if (verdict === "forged") break
      if (verdict === "newest") this.#newest.set(signed.publicKey, decodeAnnouncement(signed)!)
      if (verdict !== "ignored") yield* Effect.yieldNow
    }
    return verdicts
  })

  /**
   * Reads L1's validator set if it is due, and forgets the announcements of unseated keys. The known set stays if L1
   * fails. A rollup with its own sequencer has no announcements, so it needs no reading.
   *
   * @param stated sets of keys from files or servers. One that differs from the known set makes the reading due
   */
  readonly updateSeats = Effect.fnUntraced(function*(
    this: AnnouncementBook,
    stated: ReadonlyArray<ReadonlyArray<ValidatorKey>>
  ): Effect.fn.Return<void, never, L1Client> {
    const now = yield* uptime
    const isDue = now - this.#seatsReadAt >= seatsTtlMillis || stated.some((keys) => !Equal.equals(keys, this.#seated))
    if (!isDue || this.#join.source === undefined) return
    const read = Effect.tapErrorTag(readSeated(this.#join), "UnknownScheme", (error) => this.#forgetAll(error))
    const reading = Effect.sandbox(Effect.timeout(read, "30 seconds"))
    const seated = yield* Effect.orElseSucceed(reading, () => undefined)
    if (seated === undefined) return
    this.#seated = seated
    this.#seatsReadAt = now
    this.#unknownScheme = undefined
    this.#isRefusalLogged = false
    for (const publicKey of this.#newest.keys()) if (!seated.includes(publicKey)) this.#newest.delete(publicKey)
  })

  /** Forgets all announcements, and takes no more until L1 has a known scheme again. Logs the cause once. */
  #forgetAll({ message, scheme }: UnknownScheme): Effect.Effect<void> {
    const isNews = !this.#isRefusalLogged
    this.#isRefusalLogged = true
    this.#unknownScheme = scheme
    this.#newest.clear()
    return isNews ? Effect.logError(`cannot follow the rollup's link, because ${message}`) : Effect.void
  }
}
