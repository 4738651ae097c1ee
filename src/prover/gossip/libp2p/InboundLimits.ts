/**
 * Admits incoming connections.
 *
 * A connection costs its opener nothing until the handshake is complete, and identities are free. So early connections
 * must not block later ones: during the handshake the oldest connection gives way, and afterwards some places always
 * remain available to newcomers.
 */
import type { Connection, ConnectionGater, MultiaddrConnection } from "@libp2p/interface"
import type { Multiaddr } from "@multiformats/multiaddr"
import { PeerId } from "../ProofGossip.ts"
import type { Reception } from "../Reception.ts"

/** Limits for connections in their handshake, in total and per network. An honest handshake takes a few round trips. */
const maxPendingHandshakes = 64
const maxPendingPerNetwork = 8

/** How long a new connection keeps its place, in milliseconds. In that time the peer can earn merit. */
const probation = 30_000

/** The share of the places that peers with merits can keep permanently. */
const keptPart = 3 / 4

/** The facts about an open connection that decide whether it keeps its place. */
export interface InboundConnection {
  /** When it was opened, in milliseconds since 1970. */
  readonly since: number
  readonly score: number
  readonly hasMerits: boolean
  /** Whether it is a bootstrap peer, or that of a registered prover. */
  readonly isPreferred?: boolean
}

/**
 * Chooses the connection to close when all places are taken and a new peer arrives. It is the oldest one that is past
 * its probation and not among the best. The best hold at most three quarters of the places: the preferred peers, and
 * then those with merits, by score. Returns undefined if the new one must be refused instead.
 *
 * @param isForPreferred whether the new peer is a preferred one. It need not wait for the end of a probation.
 */
export const chooseConnectionToEvict = <G extends InboundConnection>(
  guests: ReadonlyArray<G>,
  places: number,
  now: number,
  isForPreferred = false
): G | undefined => {
  const ranked = guests
    .filter(({ hasMerits, isPreferred }) => hasMerits || isPreferred)
    .sort((left, right) =>
      Number(right.isPreferred ?? false) - Number(left.isPreferred ?? false) || right.score - left.score
    )
  const best = new Set(ranked.slice(0, Math.floor(keptPart * places)))
  const mayLeave = (guest: G) => !best.has(guest) && (isForPreferred || Math.abs(now - guest.since) > probation)
  return guests.filter(mayLeave).sort((left, right) => left.since - right.since)[0]
}

/**
 * The network of an address. For IPv6 it is the first half of the address, because one host may use all addresses below
 * it.
 */
export const networkOf = (address: Multiaddr): string => {
  const host = address.getComponents().find(({ name }) => name === "ip4" || name === "ip6")
  if (host?.name !== "ip6" || host.value === undefined) return host?.value ?? ""
  const [head = "", tail] = host.value.split("::").map((part) => part.split(":").filter((group) => group !== ""))
  const zeros = tail === undefined ? [] : Array<string>(8 - head.length - tail.length).fill("0")
  return [...head, ...zeros, ...(tail ?? [])].slice(0, 4).join(":")
}

/**
 * Decides about incoming connections.
 *
 * @param connections returns the node's current connections
 * @param places number of incoming connections allowed
 * @param isPreferred whether a peer is a bootstrap peer, or that of a registered prover
 */
export const makeAdmission = (
  connections: () => ReadonlyArray<Connection>,
  places: number,
  { scores }: Reception,
  isPreferred: (peer: PeerId) => boolean
): Pick<
  ConnectionGater,
  "denyInboundConnection" | "denyInboundEncryptedConnection" | "denyInboundUpgradedConnection"
> => {
  const idOf = (peer: { readonly toString: () => string }) => PeerId.make(peer.toString())
  /** Connections in their handshake, oldest first, with their networks. */
  const pending = new Map<MultiaddrConnection, string>()

  const leave = (connection: MultiaddrConnection) => {
    pending.delete(connection)
    connection.abort(new Error("replaced by a newer connection"))
  }

  const guests = () =>
    connections().filter(({ direction, status }) => direction === "inbound" && status === "open").map((connection) => {
      const peer = idOf(connection.remotePeer)
      return {
        connection,
        since: connection.timeline.open,
        score: scores.scoreOf(peer),
        hasMerits: scores.hasMerits(peer),
        isPreferred: isPreferred(peer)
      }
    })

  return {
    denyInboundConnection: (connection) => {
      const network = networkOf(connection.remoteAddr)
      pending.set(connection, network)
      connection.addEventListener("close", () => pending.delete(connection))
      const neighbours = [...pending].filter(([, each]) => each === network)
      if (neighbours.length > maxPendingPerNetwork) leave(neighbours[0]![0])
      else if (pending.size > maxPendingHandshakes) {
        for (const [oldest] of pending) {
          leave(oldest)
          break
        }
      }
      return false
    },
    denyInboundEncryptedConnection: (peer) =>
      scores.refuses(idOf(peer)) || connections().filter(({ remotePeer }) => remotePeer.equals(peer)).length >= 2,
    // Only a connection with a complete handshake may replace another one.
    denyInboundUpgradedConnection: (peer, connection) => {
      pending.delete(connection)
      const present = guests()
      if (present.length < places) return false
      const leaving = chooseConnectionToEvict(present, places, Date.now(), isPreferred(idOf(peer)))
      leaving?.connection.abort(new Error("replaced by a newer connection"))
      return leaving === undefined
    }
  }
}
