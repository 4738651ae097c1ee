/**
 * Maintains outgoing connections to peers that this node chose. An attacker with many identities can fill all incoming connections, but
 * cannot cut the node off from the peers that it connects to itself.
 */
import type { Libp2p } from "@libp2p/interface"
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr"
import { Clock, Duration, Effect, Schema } from "effect"
import { PeerId } from "../ProofGossip.ts"

/** The address cannot be parsed. Use the form /ip4/203.0.113.7/tcp/9000/p2p/12D3Koo…; a node prints its own when it starts. */
export class AddressMalformed extends Schema.TaggedError<AddressMalformed>()("AddressMalformed", { address: Schema.String }) {
  override get message() {
    return `${this.address} is not a peer's address; use the form /ip4/203.0.113.7/tcp/9000/p2p/12D3Koo…`
  }
}

/** Parses an address. */
export const parseAddress = (address: string): Effect.Effect<Multiaddr, AddressMalformed> =>
  Effect.try({ try: () => multiaddr(address), catch: () => new AddressMalformed({ address }) })

export interface AcquaintanceOptions {
  /** Peers to stay connected to. */
  readonly bootstrap: ReadonlyArray<Multiaddr>
  /** Target number of outgoing connections, including those to `bootstrap`. The node dials more peers while it has fewer. */
  readonly outbound: number
  /** How often to check for missing connections. */
  readonly redial: Duration.Input
  /** Time limit for a connected peer to join the rollup's gossip, in milliseconds. */
  readonly joinTime: number
}

/** What the gossip knows about peers. */
export interface PeerFacts {
  readonly refuses: (peer: PeerId) => boolean
  readonly hasJoined: (peer: PeerId) => boolean
}

/** Delay before the first retry of an address, in milliseconds. It doubles with each further failure. */
const firstPause = 1_000
const longestPause = 60_000
/** Number of peers to remember. On a local network, anyone can announce any number of them. */
const mostAcquaintances = 256
/** Time limit for dialling, in milliseconds. */
const dialTime = 5_000

/** An address and the results of dialling it. */
interface Acquaintance {
  readonly address: Multiaddr
  readonly always: boolean
  peer: string | undefined
  failures: number
  nextTry: number
}

const peerIn = (address: Multiaddr): string | undefined => address.getComponents().findLast(({ name }) => name === "p2p")?.value

/**
 * Dials missing peers for as long as it runs. It closes connections to peers that do not join the gossip, and then dials them again: libp2p
 * identifies a peer and opens gossipsub's stream only once per connection, and both can time out on a busy machine.
 */
export const keepAcquaintances = (node: Libp2p, options: AcquaintanceOptions, { hasJoined, refuses }: PeerFacts): Effect.Effect<never> =>
  Effect.gen(function*() {
    const acquaintances = new Map<string, Acquaintance>()
    const meet = (address: Multiaddr, always: boolean) => {
      const key = peerIn(address) ?? address.toString()
      if (key === node.peerId.toString() || acquaintances.has(key)) return
      acquaintances.set(key, { address, always, peer: peerIn(address), failures: 0, nextTry: 0 })
    }
    for (const address of options.bootstrap) meet(address, true)

    yield* Effect.acquireRelease(
      Effect.sync(() => {
        const onDiscovery: Parameters<typeof node.addEventListener<"peer:discovery">>[1] = (event) => {
          if (!("detail" in event)) return
          const { id, multiaddrs } = event.detail
          const [first] = multiaddrs
          if (first === undefined || acquaintances.size >= mostAcquaintances) return
          meet(peerIn(first) === undefined ? first.encapsulate(`/p2p/${id}`) : first, false)
        }
        node.addEventListener("peer:discovery", onDiscovery)
        return onDiscovery
      }),
      (listener) => Effect.sync(() => node.removeEventListener("peer:discovery", listener))
    )

    const outbound = () => node.getConnections().filter(({ direction }) => direction === "outbound").length
    const isMissing = ({ peer }: Acquaintance) =>
      peer === undefined || (!refuses(PeerId.make(peer)) && !node.getConnections().some(({ remotePeer }) => remotePeer.toString() === peer))

    const postpone = (acquaintance: Acquaintance, now: number) => {
      acquaintance.nextTry = now + Math.min(firstPause * 2 ** acquaintance.failures, longestPause)
    }

    const call = (acquaintance: Acquaintance) =>
      Effect.tryPromise((signal) => node.dial(acquaintance.address, { signal: AbortSignal.any([signal, AbortSignal.timeout(dialTime)]) })).pipe(
        Effect.match({
          onSuccess: ({ remotePeer }) => void (acquaintance.peer = remotePeer.toString()),
          onFailure: () => void acquaintance.failures++
        }),
        Effect.andThen(Clock.currentTimeMillis),
        Effect.map((now) => postpone(acquaintance, now))
      )

    const look = Effect.gen(function*() {
      const now = yield* Clock.currentTimeMillis
      for (const connection of node.getConnections()) {
        const peer = PeerId.make(connection.remotePeer.toString())
        const acquaintance = [...acquaintances.values()].find((each) => each.peer === peer)
        if (hasJoined(peer)) {
          if (acquaintance !== undefined) acquaintance.failures = 0
        } else if (Math.abs(now - connection.timeline.open) > options.joinTime) {
          connection.abort(new Error("it did not join the gossip in time"))
          if (acquaintance === undefined) continue
          acquaintance.failures++
          postpone(acquaintance, now)
        }
      }
      const missing = [...acquaintances.values()].filter((each) => each.nextTry <= now && isMissing(each))
      const wanted = missing.filter(({ always }) => always)
      // Peers that never join must not take the places of others.
      const others = missing.filter(({ always }) => !always).sort((left, right) => left.failures - right.failures).slice(
        0,
        Math.max(options.outbound - outbound() - wanted.length, 0)
      )
      yield* Effect.forEach([...wanted, ...others], call, { concurrency: 8, discard: true })
    })
    return yield* Effect.forever(Effect.andThen(look, Effect.sleep(options.redial)))
  }).pipe(Effect.scoped)
