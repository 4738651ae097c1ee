/**
 * The announcements that a program holds, and L1's validator set by which it judges them. A server passes them on.
 */
import { Clock, Effect, Equal } from "effect"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { JoinFile } from "../JoinFile.ts"
import type { L1Client } from "../l1/L1Client.ts"
import {
  type Announcement,
  isAuthentic,
  mergeAnnouncements,
  type Merged,
  type SignedAnnouncement
} from "./Announcement.ts"
import { readSeated } from "./Confirm.ts"

/** The pause between two rounds of requests to the rollup's servers. */
export const roundPause = "15 seconds"

/** How many servers a round asks, beside the link's. */
const serversPerRound = 4

/** Servers can hide a hand-over, so L1's set is also read at this interval. */
const seatsTtlMillis = 2 * 60_000

/** Returns the servers whose turn it is in a round. */
export const serversInTurn = (servers: ReadonlyArray<string>, round: number): ReadonlyArray<string> => {
  const first = (round * serversPerRound) % servers.length
  return [...servers.slice(first), ...servers.slice(0, first)].slice(0, serversPerRound)
}

export const keysOf = ({ validators = [] }: Pick<JoinFile, "validators">): ReadonlyArray<ValidatorKey> =>
  validators.map(({ publicKey }) => publicKey)

export class AnnouncementBook {
  readonly #join: JoinFile
  #announcements: ReadonlyArray<Announcement> = []
  #seated: ReadonlyArray<ValidatorKey>
  #seatsReadAt = -Infinity

  /** The keys in `join` count as seated until L1 is read. */
  constructor(join: JoinFile) {
    this.#join = join
    this.#seated = keysOf(join)
  }

  get announcements(): ReadonlyArray<Announcement> {
    return this.#announcements
  }

  get seated(): ReadonlyArray<ValidatorKey> {
    return this.#seated
  }

  /** Keeps the authentic announcements of seated keys that are newer than the held ones. */
  add(offered: ReadonlyArray<SignedAnnouncement>): Effect.Effect<Merged> {
    return Effect.map(Clock.currentTimeMillis, (now) => {
      const merged = mergeAnnouncements(this.#announcements, offered, {
        seated: this.#seated,
        now,
        isAuthentic: (signed) => isAuthentic(this.#join, signed)
      })
      this.#announcements = merged.announcements
      return merged
    })
  }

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
    const reading = Effect.sandbox(Effect.timeout(readSeated(this.#join), "30 seconds"))
    const seated = yield* Effect.orElseSucceed(reading, () => undefined)
    if (seated === undefined) return
    this.#seated = seated
    this.#seatsReadAt = now
    yield* this.add([])
  })
}
