/**
 * Messages that wait for validation, and the workers that validate them.
 */
import { Effect, Queue } from "effect"
import { Inbox, type InboxOptions } from "./Inbox.ts"
import type { PeerId } from "./ProofGossip.ts"

export interface LaneOptions {
  readonly inbox: InboxOptions
  /** Number of messages that are validated at once. */
  readonly workers: number
  /** The maximum number of workers that one peer may occupy. */
  readonly perPeer: number
}

export class Lane<A extends { readonly from: PeerId }> {
  readonly inbox: Inbox<A>
  readonly #options: LaneOptions
  /** Each token wakes a worker. */
  readonly #tokens: Queue.Queue<void>
  readonly #inHand = new Set<A>()

  constructor(options: LaneOptions, hasMerits: (peer: PeerId) => boolean, tokens: Queue.Queue<void>) {
    this.inbox = new Inbox(options.inbox, hasMerits)
    this.#options = options
    this.#tokens = tokens
  }

  /** Adds a message. If the lane is full, or the sender has reached its limit, returns the message that was dropped. */
  put(message: A): A | undefined {
    const displaced = this.inbox.put(message.from, message)
    if (displaced !== message) Queue.offerUnsafe(this.#tokens, undefined)
    return displaced
  }

  /** Runs the workers. */
  run(handle: (message: A) => Effect.Effect<void>): Effect.Effect<unknown> {
    const next = Effect.andThen(Queue.take(this.#tokens), Effect.suspend(() => this.#handleOne(handle)))
    const workers = Array.from({ length: this.#options.workers }, () => Effect.forever(next))
    return Effect.all(workers, { concurrency: "unbounded" })
  }

  /** Whether a peer occupies fewer workers than the limit `perPeer`. */
  #hasRoom(peer: PeerId): boolean {
    return [...this.#inHand].filter(({ from }) => from === peer).length < this.#options.perPeer
  }

  /** Handles the next message of a peer below its worker limit, if any, and then wakes a worker if more wait. */
  #handleOne(handle: (message: A) => Effect.Effect<void>): Effect.Effect<void> {
    const message = this.inbox.take((peer) => this.#hasRoom(peer))
    // The message was displaced, its sender was disconnected, or its sender has no room now.
    if (message === undefined) return Effect.void
    this.#inHand.add(message)
    const release = Effect.sync(() => {
      this.#inHand.delete(message)
      if (this.inbox.size > 0) Queue.offerUnsafe(this.#tokens, undefined)
    })
    return Effect.ensuring(handle(message), release)
  }
}
