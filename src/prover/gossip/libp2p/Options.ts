/**
 * Options of the gossip over libp2p.
 */
import type { PrivateKey } from "@libp2p/interface"
import type { Duration, Stream } from "effect"
import type { HintDomain } from "../HintSignature.ts"
import { defaultReception, type ReceptionOptions } from "../Reception.ts"
import { defaultFetchTimes, type FetchTimes } from "./FetchProtocol.ts"

export interface Libp2pGossipOptions {
  /** The rollup. Nodes of different rollups do not exchange messages. */
  readonly domain: HintDomain
  /** File of the key that determines this node's peer id. Without it, the node gets a new id at each start. */
  readonly identityFile?: string
  /** The key itself, instead of a file. */
  readonly identity?: PrivateKey
  /** Multiaddresses to listen on. */
  readonly listen: ReadonlyArray<string>
  /** Multiaddresses at which others reach this node. Default: those on which it listens. */
  readonly announce?: ReadonlyArray<string> | undefined
  /**
   * Multiaddresses of peers to stay connected to. Without any, an attacker with many identities can surround the node.
   */
  readonly bootstrap: ReadonlyArray<string>
  /** Lists that replace `bootstrap` while the node runs. */
  readonly laterBootstrap?: Stream.Stream<ReadonlyArray<string>> | undefined
  /** Whether to look for peers on the local network. */
  readonly mdns: boolean
  /** Target number of outgoing connections. */
  readonly outbound: number
  /** The maximum number of incoming connections. One peer may open two. */
  readonly inbound: number
  /** The maximum number of connections that one host may open per second. Each attempt costs a handshake. */
  readonly inboundPerSecond: number
  /** Interval of gossipsub's mesh maintenance. */
  readonly heartbeat: Duration.Input
  /** How often to dial missing peers. */
  readonly redial: Duration.Input
  /** Time limit for a connected peer to join the rollup's gossip, in milliseconds. */
  readonly joinTime: number
  /** Time limit for completing a message, in milliseconds. */
  readonly frameTime: number
  /** How often to ping each peer, in milliseconds. */
  readonly pingInterval: number
  readonly fetch: FetchTimes
  readonly reception: ReceptionOptions
}

/** Listens on loopback and has no bootstrap peers. */
export const defaultLibp2pGossip: Omit<Libp2pGossipOptions, "domain"> = {
  listen: ["/ip4/127.0.0.1/tcp/0"],
  bootstrap: [],
  mdns: false,
  outbound: 12,
  inbound: 36,
  inboundPerSecond: 10,
  heartbeat: "1 second",
  redial: "2 seconds",
  joinTime: 30_000,
  frameTime: 15_000,
  pingInterval: 5_000,
  fetch: defaultFetchTimes,
  reception: defaultReception
}
