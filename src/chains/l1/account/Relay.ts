/**
 * Sends a node's transactions through a private relay such as Flashbots Protect, where rivals cannot copy them.
 *
 * A relay cannot simply be one more provider, because a relay is no mempool:
 * - No provider shows what the relay holds. So the node remembers what the relay has accepted.
 * - The relay drops a transaction after 25 blocks, without notice. It ignores a transaction that it still has.
 *   So the node believes an acceptance for a minute only, and then the outbox sends the transaction again.
 * - The relay takes a cancellation as a request to withdraw, and never passes it on. The nonce would stay unused.
 *   So a cancellation goes to the public providers, and the relay gets a copy.
 *
 * Invariant: the relay can delay a nonce, but cannot hold it for ever. A missed turn costs more than a copied update.
 * So a transaction goes to the public providers if the relay has failed for three slots, or if no block has used the
 * nonce for 25 slots. The next nonce is offered to the relay again, but only for five slots, until one gets through.
 *
 * Example: the relay accepts an update with nonce 7, and a rival settles the same blocks. The cancellation goes to the
 * public providers and uses nonce 7, while the relay withdraws the update. Nonce 8 goes to the relay alone.
 */
import { Duration, Effect } from "effect"
import type { TransactionHash } from "../../../domain/Hash.ts"
import { observeIfWatched } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { type L1, L1Unavailable, type SignedTransaction, TransactionRefused } from "../L1.ts"
import type { Reply } from "../providers/Replies.ts"
import type { Upstream } from "../providers/Upstream.ts"

/** The members of the `L1` service that use the public providers' mempool. */
export interface Mempool extends Pick<L1["Service"], "send" | "knows" | "pendingNonce"> {
  readonly isCancellation: (transaction: SignedTransaction) => boolean
}

type Sent = ReturnType<Mempool["send"]>

// All in milliseconds.
/** How long the node assumes that the relay still has a transaction. */
const acceptanceTtlMs = Duration.toMillis("1 minute")
/** How long the relay may fail or refuse before the public providers get a transaction. */
const relayFailureTimeoutMs = Duration.toMillis("36 seconds")
/** How long a nonce is left to the relay alone. Flashbots Protect gives up after the same 25 blocks. */
const privateTimeoutMs = Duration.toMillis("5 minutes")
/** How long a nonce is left to a relay whose last transaction got into no block. */
const probationTimeoutMs = Duration.toMillis("1 minute")
/** The pause after which a failure no longer continues the failure before it. */
const forgottenAfter = Duration.toMillis("15 minutes")

/**
 * Matches the errors with which clients say that they already have a transaction. For a relay, no provider can confirm
 * that.
 */
const alreadyKnownPattern = /already.?(known|imported|exists|submitted)|\bknown transaction|same hash/i

/** The nonce that the node is trying to use. Times are those of `uptime`. */
interface PendingNonce {
  readonly nonce: number
  readonly since: number
  readonly acceptedAt: Map<TransactionHash, number>
  /** Whether the public mempool has had a transaction with this nonce. Only the mempool can replace that one. */
  isPublic: boolean
}

/** Sends transactions to a private relay, and falls back to the public mempool. */
export class Relay {
  readonly #relay: Pick<Upstream, "name" | "send">
  readonly #mempool: Mempool
  #flight: PendingNonce | undefined
  #failing: { readonly since: number; readonly last: number } | undefined
  /** Whether the relay has accepted a transaction in vain. Only an inclusion ends that, and no further acceptance. */
  #isOnProbation = false

  constructor(relay: Pick<Upstream, "name" | "send">, mempool: Mempool) {
    this.#relay = relay
    this.#mempool = mempool
  }

  /**
   * Checks whether the providers have a transaction, or the relay accepted it within a minute and no public transaction
   * has taken its nonce.
   */
  readonly knows: Mempool["knows"] = (hash) =>
    Effect.gen({ self: this }, function*() {
      if (yield* this.#mempool.knows(hash)) return true
      const flight = this.#flight
      const acceptedAt = flight?.acceptedAt.get(hash)
      if (flight === undefined || acceptedAt === undefined || (yield* uptime) - acceptedAt >= acceptanceTtlMs)
        return false
      // A wallet's public transaction has taken the nonce. The outbox must see that, so that it leaves that one alone.
      return (yield* this.#mempool.pendingNonce) <= flight.nonce
    })

  /**
   * Sends a transaction to the relay. Uses the public mempool for a cancellation, a nonce that is already public, or
   * once the relay's time is up.
   */
  readonly send: Mempool["send"] = (transaction) =>
    Effect.flatMap(uptime, (now) => {
      const { nonce } = transaction
      if (this.#flight?.nonce !== nonce) this.#startNonce(nonce, now)
      const flight = this.#flight!
      if (this.#mempool.isCancellation(transaction)) return this.#cancel(transaction, flight)
      if (flight.isPublic) return this.#mempool.send(transaction)
      const [limit, time] = this.#isOnProbation ? [probationTimeoutMs, "a minute"] : [privateTimeoutMs, "5 minutes"]
      if (now - flight.since < limit) return this.#sendPrivately(transaction, flight, now)
      this.#isOnProbation = true
      return this.#sendPublicly(transaction, flight, `no block has included its transaction in ${time}`)
    })

  /**
   * Starts tracking a new nonce. If the previous nonce was used although only the relay had its transaction, the
   * relay's probation ends.
   */
  #startNonce(nonce: number, now: number): void {
    const last = this.#flight
    if (last?.nonce === nonce - 1 && !last.isPublic && last.acceptedAt.size > 0) this.#isOnProbation = false
    this.#flight = { nonce, since: now, acceptedAt: new Map(), isPublic: false }
  }

  /** Posts a transaction to the relay with `eth_sendRawTransaction`, and returns the reply, also if it is an error. */
  #sendToRelay({ raw }: SignedTransaction): Effect.Effect<Reply> {
    return this.#relay.send({ method: "eth_sendRawTransaction", params: [raw] })
  }

  /**
   * Sends a cancellation to the public mempool, and a copy to the relay unless the nonce was public already. The
   * relay's answer is ignored, because it refuses a second withdrawal, and the withdrawal of an expired transaction.
   */
  #cancel(cancellation: SignedTransaction, flight: PendingNonce): Sent {
    const withdraw = flight.isPublic ? Effect.void : this.#sendToRelay(cancellation)
    return Effect.andThen(this.#mempool.send(cancellation), () => {
      flight.isPublic = true
      return Effect.asVoid(withdraw)
    })
  }

  /**
   * Sends a transaction to the relay, and records its acceptance. Fails if the relay does, but after 36 seconds of
   * failures sends it publicly.
   */
  #sendPrivately(transaction: SignedTransaction, flight: PendingNonce, now: number): Sent {
    return Effect.flatMap(this.#sendToRelay(transaction), (reply): Sent => {
      const reason = reply._tag === "Result" ? undefined : reply._tag === "Failure" ? reply.reason : reply.error.reason
      if (reason === undefined || alreadyKnownPattern.test(reason)) {
        flight.acceptedAt.set(transaction.hash, now)
        this.#failing = undefined
        return this.#isOnProbation ? Effect.void : observeIfWatched(this, undefined)
      }
      const before = this.#failing
      const since = before !== undefined && now - before.last < forgottenAfter ? before.since : now
      this.#failing = { since, last: now }
      if (now - since >= relayFailureTimeoutMs) return this.#sendPublicly(transaction, flight, reason)
      const failure = {
        reason: `the relay ${this.#relay.name} ${reply._tag === "Refusal" ? "says" : "fails"}: ${reason}`
      }
      return reply._tag === "Refusal"
        ? Effect.fail(new TransactionRefused(failure))
        : Effect.fail(new L1Unavailable({ operation: "eth_sendRawTransaction", ...failure }))
    })
  }

  /**
   * Sends a transaction to the public mempool, and raises `RelayFailing` if that accepts it. Otherwise the transaction
   * is at fault, and not the relay.
   */
  #sendPublicly(transaction: SignedTransaction, flight: PendingNonce, reason: string): Sent {
    return Effect.andThen(this.#mempool.send(transaction), () => {
      flight.isPublic = true
      return observeIfWatched(this, { _tag: "RelayFailing", relay: this.#relay.name, reason })
    })
  }
}
