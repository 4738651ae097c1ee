/**
 * Detects a twin: another running node with this node's peer key, as after cloning a disk.
 *
 * A twin is invisible by itself. Peers take both nodes for one, and never send one's messages to the other. And a
 * peer's unverified report cannot count, or anyone could make an operator delete a key. So only two kinds of evidence
 * count, which both need the key:
 *
 * - A stamp. Each process signs its random id and the time, and leaves that with a peer. The peer returns the stamp
 *   that this peer id has left before. If another process signed it after this one had started, a twin runs.
 * - A handshake. The node dials an address and meets its own peer id, although no connection to this node was in its
 *   handshake. Otherwise, the address may lead back here.
 */
import type { Connection, MultiaddrConnection, PrivateKey, Stream } from "@libp2p/interface"
import type { Multiaddr } from "@multiformats/multiaddr"
import { Clock, Duration, Effect, Result } from "effect"
import { randomBytes } from "node:crypto"
import { observeIfWatched } from "../../../platform/telemetry/Alarms.ts"
import type { AnswerFailed } from "../Fetching.ts"
import { exchange, readRequest, released, writeAll } from "../libp2p/FetchProtocol.ts"
import type { Libp2pGossipOptions } from "../libp2p/Options.ts"
import type { PeerId } from "../ProofGossip.ts"
import { peerOf } from "./Dialer.ts"

export const stampProtocol = "/lignum/stamp/1"

/** A stamp has the id of a process, the time in milliseconds since 1970, and the signature of both. */
const layout = { time: 16, signature: 24, length: 88 }

/** Returns the bytes that a stamp's signature covers: the protocol's name, the process id and the time. */
const signedPart = (stamp: Buffer): Buffer =>
  Buffer.concat([Buffer.from(stampProtocol), stamp.subarray(0, layout.signature)])

/** How far a twin's clock may be ahead, in milliseconds. A later stamp is from before this clock was set back. */
const maxSkew = 60_000

/** How many peers get each stamp, and how many stamps of others a node keeps. */
const stampLimits = { witnesses: 3, kept: 1_024 }

export interface TwinPorts {
  readonly self: PeerId
  readonly key: PrivateKey
  /** All connections, because the second twin at a peer never joins the gossip. */
  readonly connections: () => ReadonlyArray<Connection>
  readonly isBootstrap: (peer: PeerId) => boolean
  /** The bootstrap addresses that end with this node's peer id. The dialer leaves them out. */
  readonly ownAddresses: () => ReadonlyArray<Multiaddr>
  readonly dial: (address: Multiaddr, signal: AbortSignal) => Promise<Connection>
}

export class Twins {
  readonly #options: Pick<Libp2pGossipOptions, "fetch" | "redial">
  readonly #ports: TwinPorts
  readonly #process = randomBytes(layout.time)
  readonly #stampsOfPeers = new Map<PeerId, Uint8Array>()
  /** The own addresses at which no twin has answered. */
  readonly #cleared = new Set<string>()
  /** The time of the newest stamp. Only a later one counts, so that a peer gains nothing by repeating an old one. */
  #newestStamp = 0
  #arrivals = 0
  /** The incoming connections that are open, with those in their handshake. */
  #open = 0
  #hasMetTwin = false

  constructor(options: Pick<Libp2pGossipOptions, "fetch" | "redial">, ports: TwinPorts) {
    this.#options = options
    this.#ports = ports
  }

  /** Counts an incoming connection, before its handshake. */
  noteArrival(connection: MultiaddrConnection): void {
    this.#arrivals++
    this.#open++
    connection.addEventListener("close", () => this.#open--, { once: true })
  }

  /** Dials an address, and notes if a twin answers. */
  async dial(address: Multiaddr, signal: AbortSignal): Promise<Connection> {
    const arrivals = this.#arrivals
    // A proxy can open its connection to this node before the dial.
    const hasHandshake =
      this.#open > this.#ports.connections().filter(({ direction }) => direction === "inbound").length
    try {
      return await this.#ports.dial(address, signal)
    } catch (error) {
      this.#hasMetTwin ||= hasOwnId(error) && !hasHandshake && this.#arrivals === arrivals
      throw error
    }
  }

  /** Keeps a peer's stamp, and answers with its previous one. */
  answerOn(stream: Stream, peer: PeerId, onBytes: (bytes: number) => void): Effect.Effect<void, AnswerFailed> {
    const { fetch: times } = this.#options
    return Effect.flatMap(readRequest(stream, Result.succeed, times, onBytes), (stamp) => {
      const previous = this.#stampsOfPeers.get(peer) ?? new Uint8Array()
      if (this.#stampsOfPeers.size >= stampLimits.kept) this.#stampsOfPeers.clear()
      if (stamp.length === layout.length) this.#stampsOfPeers.set(peer, Uint8Array.from(stamp))
      return writeAll(stream, previous, times, { reason: "it did not read its answer in time" })
    }).pipe(Effect.ensuring(released(stream)))
  }

  /** Looks for a twin for as long as it runs, and reports each sighting to the alarms. */
  run(): Effect.Effect<never> {
    return Effect.gen({ self: this }, function*() {
      this.#newestStamp = yield* Clock.currentTimeMillis
      while (true) {
        yield* Effect.sleep(Duration.times(Duration.fromInputUnsafe(this.#options.redial), 8))
        const looks = [
          ...this.#stampPeers().map((it) => this.#swapStamps(it)),
          ...this.#ports.ownAddresses().map((it) => this.#visit(it))
        ]
        yield* Effect.all(looks, { concurrency: "unbounded", discard: true })
        if (!this.#hasMetTwin) continue
        this.#hasMetTwin = false
        yield* observeIfWatched(
          "the search for twins",
          { _tag: "PeerKeyShared", peerId: this.#ports.self },
          { isSample: true }
        )
      }
    })
  }

  /**
   * Chooses the peers with which to exchange stamps. Twins choose by the same rule, so that they meet at the same
   * peers.
   */
  #stampPeers(): ReadonlyArray<Connection> {
    const { connections, isBootstrap } = this.#ports
    const rank = (connection: Connection): string => `${isBootstrap(peerOf(connection)) ? 0 : 1}${peerOf(connection)}`
    const trusted = connections().filter((it) => it.direction === "outbound" || isBootstrap(peerOf(it)))
    return trusted.toSorted((left, right) => rank(left) < rank(right) ? -1 : 1).slice(0, stampLimits.witnesses)
  }

  /**
   * Leaves a signed stamp with a peer, and checks whether the stamp that it returns is a twin's. A peer that refuses
   * the protocol is not blamed.
   */
  #swapStamps(connection: Connection): Effect.Effect<void> {
    const { key } = this.#ports
    return Effect.gen({ self: this }, function*() {
      const now = yield* Clock.currentTimeMillis
      const own = Buffer.concat([this.#process], layout.length)
      own.writeDoubleBE(now, layout.time)
      own.set((yield* Effect.tryPromise(async () => key.sign(signedPart(own)))).subarray(), layout.signature)
      const open = (signal: AbortSignal) => connection.newStream(stampProtocol, { signal })
      const other = yield* exchange(open, own, layout.length, this.#options.fetch, () => undefined)
      if (other.length !== layout.length || other.subarray(0, layout.time).equals(this.#process)) return
      const time = other.readDoubleBE(layout.time)
      if (!(time > this.#newestStamp && time <= now + maxSkew)) return
      if (
        !(yield* Effect.tryPromise(async () =>
          key.publicKey.verify(signedPart(other), other.subarray(layout.signature))
        ))
      ) return
      this.#newestStamp = time
      this.#hasMetTwin = true
    }).pipe(Effect.ignore)
  }

  /** Dials an address with this node's peer id, until it turns out to lead to this node, or to an unrelated peer. */
  #visit(address: Multiaddr): Effect.Effect<void> {
    if (this.#cleared.has(`${address}`)) return Effect.void
    return Effect.promise(async (signal) => {
      const arrivals = this.#arrivals
      const isCleared = await this.dial(address.decapsulate(`/p2p/${this.#ports.self}`), signal).then(
        () => true,
        (error) => hasOwnId(error) && this.#arrivals > arrivals
      )
      if (isCleared) this.#cleared.add(`${address}`)
    }).pipe(Effect.timeout("5 seconds"), Effect.ignore)
  }
}

/** Whether a dial has failed because the other end has proven this node's peer id. */
const hasOwnId = (error: unknown): boolean =>
  error instanceof AggregateError
    ? error.errors.some(hasOwnId)
    : error instanceof Error && error.message === "Can not dial self"
