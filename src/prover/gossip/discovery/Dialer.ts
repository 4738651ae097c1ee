/**
 * Maintains the outgoing connections. An attacker with many identities can fill all incoming ones,
 * but cannot cut the node off from the peers that it dials itself.
 */
import type { Connection } from "@libp2p/interface"
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr"
import { type Duration, Effect, Option, Random } from "effect"
import { isIPv4 } from "node:net"
import { isConfined, mayConnect } from "../../../platform/net/Confined.ts"
import { mayDial, privateZones, type Zone, zoneOf } from "../../../platform/net/Zones.ts"
import { pauseAfter } from "../../../platform/telemetry/Retry.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { PeerId } from "../ProofGossip.ts"
import type { AddressBook, Backoff, Entry, Listing } from "./AddressBook.ts"
import { atIp, endpointOf, isNamed, rangeOf } from "./AddressRule.ts"
import { type Applicant, fillPlaces, type Source } from "./Places.ts"
import type { Resolver } from "./Resolver.ts"

export interface DialerOptions {
  /** Peers to stay connected to. */
  readonly bootstrap: ReadonlyArray<Multiaddr>
  /** Target number of outgoing connections, including those to `bootstrap`. */
  readonly outbound: number
  /** How often to check for missing connections. */
  readonly redial: Duration.Input
  /** Time limit for a connected peer to join the rollup's gossip, in milliseconds. */
  readonly joinTime: number
}

/** The node that dials, and what its gossip knows about peers. */
export interface DialerPorts {
  readonly self: PeerId
  readonly connections: () => ReadonlyArray<Connection>
  readonly dial: (address: Multiaddr, signal: AbortSignal) => Promise<Connection>
  readonly book: AddressBook
  readonly resolve: Resolver
  readonly refuses: (peer: PeerId) => boolean
  readonly hasJoined: (peer: PeerId) => boolean
  readonly isProver: (peer: PeerId) => boolean
}

interface BootstrapPeer extends Backoff {
  readonly address: Multiaddr
  /** Unknown until the first connection, unless the address ends with it. */
  peer: PeerId | undefined
}

const bootstrapPause = { first: "1 second", longest: "1 minute" } as const
const entryPause = { first: "1 second", longest: "5 minutes" } as const

/** Time limit for dialling, and for resolving a name. */
const dialTime = "5 seconds"

const localZones: ReadonlySet<Zone> = new Set(privateZones)

export const peerOf = ({ remotePeer }: Connection): PeerId => PeerId.make(remotePeer.toString())

const hostOf = (address: Multiaddr): string => endpointOf(`${address}`)?.host ?? ""

const bootstrapPeerAt = (address: Multiaddr): BootstrapPeer => {
  const id = address.getComponents().findLast(({ name }) => name === "p2p")?.value
  return { address, peer: id === undefined ? undefined : PeerId.make(id), failures: 0, nextTry: 0 }
}

/** Sets the time of a peer's next dial, with a backoff that grows with its failures. */
const postpone = (target: BootstrapPeer | Entry, now: number): void => {
  target.nextTry = now + pauseAfter("address" in target ? bootstrapPause : entryPause, target.failures + 1)
}

export class Dialer {
  readonly #options: DialerOptions
  readonly #ports: DialerPorts
  #bootstrap: ReadonlyArray<BootstrapPeer> = []
  #ownAddresses: ReadonlyArray<Multiaddr> = []
  /** The zones of the bootstrap addresses. */
  readonly #openZones = new Set<Zone>()
  /** The number of outgoing connections beside those to bootstrap peers. It is at least half of `outbound`. */
  #places = 0
  /** When each connection was first seen, by `uptime`. libp2p dates a connection by `Date.now`. */
  readonly #firstSeen = new WeakMap<Connection, number>()

  constructor(options: DialerOptions, ports: DialerPorts) {
    this.#options = options
    this.#ports = ports
    this.stayWith(options.bootstrap)
  }

  /** Sets the bootstrap peers. A former one becomes a peer like any other. */
  stayWith(addresses: ReadonlyArray<Multiaddr>): void {
    const { outbound } = this.#options
    const peers = addresses.map((address) =>
      this.#bootstrap.find((it) => it.address.equals(address)) ?? bootstrapPeerAt(address)
    )
    const distinct = new Map(peers.map((it) => [it.peer ?? `${it.address}`, it]))
    this.#ownAddresses = addresses.filter((address) => bootstrapPeerAt(address).peer === this.#ports.self)
    distinct.delete(this.#ports.self)
    this.#bootstrap = [...distinct.values()]
    this.#places = Math.max(outbound - distinct.size, Math.floor(outbound / 2))
    this.#openZones.clear()
    for (const address of addresses) this.#openZones.add(zoneOf(hostOf(address)))
  }

  /** The bootstrap addresses that end with this node's peer id. */
  get ownAddresses(): ReadonlyArray<Multiaddr> {
    return this.#ownAddresses
  }

  isBootstrap(peer: PeerId): boolean {
    return this.#bootstrap.some((each) => each.peer === peer)
  }

  /**
   * Offers a peer to the address book, with those of its addresses that this node may dial. Skips this node, bootstrap
   * peers, and peers without such an address.
   */
  learn(listing: Listing, source: Source, now: number): void {
    const addresses = listing.addresses.filter((address) => {
      const endpoint = endpointOf(address)
      return endpoint !== undefined && (isNamed(endpoint) || mayDial(endpoint.host, this.#zonesFor(source)))
    })
    if (addresses.length === 0 || listing.peer === this.#ports.self || this.isBootstrap(listing.peer)) return
    this.#ports.book.add({ ...listing, addresses }, source, now)
  }

  /** Dials missing peers for as long as it runs. */
  run(): Effect.Effect<never> {
    const round = Effect.gen({ self: this }, function*() {
      const now = yield* uptime
      this.#closeUnjoined(now)
      const kept = this.#closeSurplus()
      const bootstrap = this.#bootstrap.filter((each) => this.#isDue(each, now))
      const entries = yield* this.#chooseEntries(kept, now)
      const dials = [...bootstrap.map((it) => this.#dialBootstrap(it)), ...entries.map((it) => this.#dialEntry(it))]
      yield* Effect.all(dials, { concurrency: "unbounded", discard: true })
    })
    return Effect.forever(Effect.andThen(round, Effect.sleep(this.#options.redial)))
  }

  /**
   * Returns the address zones that may be dialled for a source: the private ones for mDNS, else the bootstrap peers'.
   */
  #zonesFor(source: Source): ReadonlySet<Zone> {
    return source === "local" ? localZones : this.#openZones
  }

  /** Whether to dial a peer now: its backoff has ended, and it is neither refused nor connected. */
  #isDue({ nextTry, peer }: BootstrapPeer | Entry, now: number): boolean {
    const { connections, refuses } = this.#ports
    if (nextTry > now) return false
    return peer === undefined || (!refuses(peer) && !connections().some((each) => peerOf(each) === peer))
  }

  /** Describes a candidate for an outgoing connection: whether it is a prover's, its source and its address range. */
  #applicant(peer: PeerId, range: string | undefined): Applicant {
    return { isProver: this.#ports.isProver(peer), source: this.#ports.book.get(peer)?.source ?? "inbound", range }
  }

  /**
   * Closes the connections of peers that do not join the gossip. They are dialled again: libp2p identifies
   * a peer and opens gossipsub's stream only once for a connection, and both can time out on a busy machine.
   */
  #closeUnjoined(now: number): void {
    const { book, connections, hasJoined } = this.#ports
    for (const connection of connections()) {
      const peer = peerOf(connection)
      const target = this.#bootstrap.find((each) => each.peer === peer) ?? book.get(peer)
      this.#firstSeen.getOrInsert(connection, now)
      if (hasJoined(peer)) {
        if (target !== undefined) target.failures = 0
      } else if (now - this.#firstSeen.get(connection)! >= this.#options.joinTime) {
        connection.abort(new Error("it did not join the gossip in time"))
        if (target === undefined) continue
        target.failures++
        postpone(target, now)
      }
    }
  }

  /**
   * Closes the outgoing connections that have no place, the newest first, and returns those that have one. Connections
   * to bootstrap peers are neither closed nor returned.
   */
  #closeSurplus(): ReadonlyArray<Applicant> {
    const outgoing = this.#ports.connections()
      .filter((connection) => connection.direction === "outbound" && !this.isBootstrap(peerOf(connection)))
      .toSorted((left, right) => left.timeline.open - right.timeline.open)
      .map((it) => ({ ...this.#applicant(peerOf(it), rangeOf(hostOf(it.remoteAddr))), connection: it }))
    const kept = fillPlaces(outgoing, this.#places)
    for (const each of outgoing) if (!kept.includes(each)) each.connection.abort(new Error("its place is needed"))
    return kept
  }

  /** The entries that would get a place. Those that failed come last, so that they block no others. */
  #chooseEntries(connected: ReadonlyArray<Applicant>, now: number): Effect.Effect<ReadonlyArray<Entry>> {
    const due = this.#ports.book.entries.filter((entry) => !this.isBootstrap(entry.peer) && this.#isDue(entry, now))
    return Effect.map(Random.shuffle(due), (shuffled) => {
      const waiting = shuffled
        .toSorted((left, right) => left.failures - right.failures)
        .map((entry) => ({ ...this.#applicant(entry.peer, entry.range), entry }))
      const placed = fillPlaces([...connected, ...waiting], this.#places)
      return waiting.filter((each) => placed.includes(each)).map(({ entry }) => entry)
    })
  }

  /**
   * Dials a bootstrap peer. A peer that the operator has set opens its address zone. One that comes from a link must
   * stay in its own.
   */
  #dialBootstrap(target: BootstrapPeer): Effect.Effect<void> {
    const address = `${target.address}`
    const host = hostOf(target.address)
    const dial = (at: string | undefined) =>
      Effect.map(this.#dial(target, at), (connection) => {
        if (connection === undefined) return
        target.peer = peerOf(connection)
        this.#ports.book.remove(target.peer)
      })
    const opening = Effect.map(this.#resolve(address), (ips) => {
      const allowed = ips.filter((ip) => mayConnect(host, ip))
      for (const ip of allowed) this.#openZones.add(zoneOf(ip))
      return allowed
    })
    if (!isConfined(host)) return Effect.all([opening, dial(address)], { concurrency: 2, discard: true })
    return Effect.flatMap(opening, (ips) => {
      const ip = ips[target.failures % ips.length]
      return dial(ip && atIp(address, ip))
    })
  }

  /** Tries one address, and after a failure the next. It dials the IP address that it checked, never a name. */
  #dialEntry(entry: Entry): Effect.Effect<unknown> {
    const address = entry.addresses[entry.failures % entry.addresses.length] ?? ""
    return Effect.flatMap(this.#resolve(address), (ips) => {
      const allowed = ips.filter((ip) => mayDial(ip, this.#zonesFor(entry.source)))
      const ip = allowed[Math.floor(entry.failures / entry.addresses.length) % allowed.length]
      if (ip === undefined) return this.#dial(entry, undefined)
      entry.range = rangeOf(ip)
      const { port } = endpointOf(address)!
      return this.#dial(entry, `/${isIPv4(ip) ? "ip4" : "ip6"}/${ip}/tcp/${port}/p2p/${entry.peer}`)
    })
  }

  #resolve(address: string): Effect.Effect<ReadonlyArray<string>> {
    const endpoint = endpointOf(address)
    const ips = endpoint === undefined ? Effect.succeed([]) : this.#ports.resolve(endpoint)
    return Effect.map(Effect.timeoutOption(ips, dialTime), Option.getOrElse(() => []))
  }

  /**
   * Dials an address with a timeout. Counts a failure and returns undefined if the address is missing or does not
   * answer.
   */
  #dial(target: BootstrapPeer | Entry, address: Multiaddr | string | undefined): Effect.Effect<Connection | undefined> {
    return Effect.gen({ self: this }, function*() {
      const dial = Effect.tryPromise((signal) => this.#ports.dial(multiaddr(address), signal))
      const connection = address === undefined
        ? undefined
        : yield* Effect.orElseSucceed(Effect.timeout(dial, dialTime), () => undefined)
      if (connection === undefined) target.failures++
      postpone(target, yield* uptime)
      return connection
    })
  }
}
