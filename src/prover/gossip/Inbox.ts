/**
 * Queues messages that wait for validation. The queue is limited in total and per peer, and peers take turns, so a
 * flooding peer delays only itself.
 *
 * Identities are free. So peers with merits get every other turn, however many unknown peers there are.
 */
import type { PeerId } from "./ProofGossip.ts"

export interface InboxOptions {
  /** The maximum number of waiting messages of one peer. */
  readonly perPeer: number
  /** The maximum number of waiting messages in total. */
  readonly total: number
}

export const defaultInbox: InboxOptions = { perPeer: 64, total: 512 }

export class Inbox<A> {
  /** Waiting messages by peer. The peer whose last turn was longest ago comes first. No list is empty. */
  readonly #waiting = new Map<PeerId, Array<A>>()
  readonly #options: InboxOptions
  readonly #hasMerits: (peer: PeerId) => boolean
  #size = 0
  #strangersTurn = false

  constructor(options: InboxOptions, hasMerits: (peer: PeerId) => boolean) {
    this.#options = options
    this.#hasMerits = hasMerits
  }

  get size(): number {
    return this.#size
  }

  /**
   * Adds a message. If the peer's limit or the total limit is reached, returns the message that was dropped: this one,
   * or one of the peer with the most messages.
   */
  put(from: PeerId, message: A): A | undefined {
    const own = this.#waiting.get(from)
    if (own !== undefined && own.length >= this.#options.perPeer) return message
    let displaced: A | undefined
    if (this.#size >= this.#options.total) {
      const [longest, messages] = [...this.#waiting].reduce((
        most,
        each
      ) => (each[1].length > most[1].length ? each : most))
      if (messages.length <= (own?.length ?? 0) + 1) return message
      displaced = messages.pop()
      this.#size--
      if (messages.length === 0) this.#waiting.delete(longest)
    }
    if (own === undefined) this.#waiting.set(from, [message])
    else own.push(message)
    this.#size++
    return displaced
  }

  /** Removes and returns the next message of a peer that has room for one. */
  take(hasRoom: (peer: PeerId) => boolean = () => true): A | undefined {
    const peers = [...this.#waiting.keys()].filter(hasRoom)
    if (peers.length === 0) return undefined
    const wanted = !this.#strangersTurn
    this.#strangersTurn = wanted
    const next = peers.find((peer) => this.#hasMerits(peer) === wanted) ?? peers[0]!
    const messages = this.#waiting.get(next)!
    const message = messages.shift()
    this.#size--
    this.#waiting.delete(next)
    if (messages.length > 0) this.#waiting.set(next, messages)
    return message
  }

  /** Removes and returns all messages of a peer. */
  drop(from: PeerId): ReadonlyArray<A> {
    const messages = this.#waiting.get(from) ?? []
    this.#waiting.delete(from)
    this.#size -= messages.length
    return messages
  }
}
