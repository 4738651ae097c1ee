/**
 * The libp2p node below the gossip: TCP, noise, yamux, gossipsub and connection limits.
 */
import { gossipsub, type GossipSub, StrictNoSign } from "@libp2p/gossipsub"
import { identify } from "@libp2p/identify"
import type { Connection, Libp2p, MultiaddrConnection, PeerInfo, PrivateKey } from "@libp2p/interface"
import { mdns } from "@libp2p/mdns"
import { peerIdFromPrivateKey } from "@libp2p/peer-id"
import { tcp } from "@libp2p/tcp"
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr"
import { Duration } from "effect"
import { createLibp2p } from "libp2p"
import { addressesToTell } from "../discovery/OwnAddresses.ts"
import type { HintDomain } from "../HintSignature.ts"
import { maxMessageBytes } from "../Messages.ts"
import { PeerId } from "../ProofGossip.ts"
import type { Reception } from "../Reception.ts"
import { makeAdmission } from "./InboundLimits.ts"
import { joinedNoise } from "./Encrypter.ts"
import { guarded } from "./Guard.ts"
import { watchedYamux } from "./Muxer.ts"
import type { Libp2pGossipOptions } from "./Options.ts"

/** The largest gossipsub frame, in bytes. A peer that missed messages requests several at once. */
export const longestFrame = 8 * maxMessageBytes

/** The gossip topic of a rollup. */
export const topicOf = ({ chainId, stateUpdate }: HintDomain): string => `/lignum/${chainId}/${stateUpdate}`

export const idOf = (peer: { readonly toString: () => string }): PeerId => PeerId.make(peer.toString())

/**
 * gossipsub's score of a peer starts from this node's score. Small negative scores count as zero, so that the peer
 * stays in the mesh.
 */
const meshScore = (score: number) => (score > -20 && score < 0 ? 0 : score)

/** Returns the maximum number of connections: the inbound limit plus twice the outbound target. */
const connectionLimit = ({ inbound, outbound }: Libp2pGossipOptions): number => inbound + 2 * outbound

/**
 * Returns the gossipsub service factory for the rollup's topic. It meshes with all peers and uses this node's scores.
 */
const makeGossipsub = (options: Libp2pGossipOptions, reception: Reception) => {
  const topic = topicOf(options.domain)
  const all = connectionLimit(options)
  const make = gossipsub({
    // gossipsub relays to a few peers, and counts on other paths to the rest. A prover behind NAT may have no other
    // path, so the mesh takes all peers. Those that refuse the mesh are told of every message, and can ask for it.
    D: all,
    Dlo: all,
    Dhi: all,
    Dlazy: all,
    // Messages are small, so declining each one to all peers would cost about as much as its duplicates.
    idontwantMinDataSize: Number.POSITIVE_INFINITY,
    globalSignaturePolicy: StrictNoSign,
    fallbackToFloodsub: false,
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    // Sends this node's own proofs to all peers, because a mesh of malicious peers could withhold them.
    floodPublish: true,
    allowedTopics: [topic],
    heartbeatInterval: Duration.toMillis(Duration.fromInputUnsafe(options.heartbeat)),
    maxInboundStreams: 2,
    maxOutboundStreams: 2,
    maxInboundDataLength: longestFrame,
    maxOutboundBufferSize: 4 * longestFrame,
    decodeRpcLimits: {
      maxSubscriptions: 16,
      maxMessages: 1_024,
      maxIhaveMessageIDs: 1_024,
      maxIwantMessageIDs: 1_024,
      maxIdontwantMessageIDs: 512,
      maxControlMessages: 64,
      maxPeerInfos: 16
    },
    // An answer may wait for validation, so allow more time before blaming the peer.
    gossipsubIWantFollowupMs: 30_000,
    scoreThresholds: {
      gossipThreshold: -40,
      publishThreshold: -60,
      graylistThreshold: -80,
      // No peer reaches this score, so gossipsub never dials an address that a peer lists.
      acceptPXThreshold: 1_000,
      opportunisticGraftThreshold: 5
    },
    scoreParams: {
      appSpecificScore: (peer) => meshScore(reception.scores.scoreOf(idOf(peer))),
      appSpecificWeight: 1,
      // Several operators may share an IP address. Peer scores and connection limits handle an attacker with many
      // identities.
      IPColocationFactorWeight: 0,
      behaviourPenaltyWeight: -1,
      behaviourPenaltyThreshold: 6,
      behaviourPenaltyDecay: 0.9,
      topics: {
        [topic]: {
          topicWeight: 1,
          timeInMeshWeight: 0,
          timeInMeshQuantum: 1_000,
          timeInMeshCap: 1,
          firstMessageDeliveriesWeight: 0.5,
          firstMessageDeliveriesDecay: 0.9,
          firstMessageDeliveriesCap: 20,
          // A quiet rollup has few messages, so a peer that delivers none is not at fault.
          meshMessageDeliveriesWeight: 0,
          meshMessageDeliveriesDecay: 0.5,
          meshMessageDeliveriesCap: 1,
          meshMessageDeliveriesThreshold: 1,
          meshMessageDeliveriesWindow: 10,
          meshMessageDeliveriesActivation: 5_000,
          meshFailurePenaltyWeight: 0,
          meshFailurePenaltyDecay: 0.5,
          invalidMessageDeliveriesWeight: -10,
          invalidMessageDeliveriesDecay: 0.9
        }
      }
    }
  })
  return ({ connectionManager, logger, peerId, peerStore, privateKey, registrar }: Parameters<typeof make>[0]) =>
    make({
      connectionManager,
      logger,
      peerId,
      peerStore,
      privateKey,
      registrar: guarded(registrar, reception, { longestFrame, frameTime: options.frameTime })
    })
}

export type Node = Libp2p<{ pubsub: GossipSub }>

/** Time limit for the handshake of an incoming connection, in milliseconds. */
const handshakeTime = 5_000

/** The callbacks from the libp2p node to the gossip above it. */
export interface NodeHooks {
  /** Returns the node's current connections, and an empty list while it starts. */
  readonly connections: () => ReadonlyArray<Connection>
  /** Whether a peer keeps its place among the incoming connections. */
  readonly isPreferred: (peer: PeerId) => boolean
  readonly onLocalPeer: (peer: PeerInfo) => void
  /** Is called for each incoming connection, before its handshake. */
  readonly onArrival: (connection: MultiaddrConnection) => void
}

/** Reports only the peers that mDNS finds. libp2p's own event also has the addresses that any peer claims. */
const localDiscovery = (onPeer: NodeHooks["onLocalPeer"]): ReturnType<typeof mdns> => (components) => {
  const discovery = mdns()(components)
  discovery.addEventListener("peer", ({ detail }) => onPeer(detail))
  return discovery
}

interface Transports {
  readonly getAddrs: () => ReadonlyArray<Multiaddr>
}

/**
 * Chooses the addresses that the node announces. libp2p withholds a public address until a service such as AutoNAT has
 * verified it, which takes more peers than a small rollup has. So `filter` replaces libp2p's choice. Only a service can
 * see on which ports the node listens.
 */
const ownAddresses = ({ announce }: Libp2pGossipOptions, privateKey: PrivateKey) => {
  const suffix = `/p2p/${peerIdFromPrivateKey(privateKey)}`
  const withId = (address: string) => multiaddr(address.endsWith(suffix) ? address : address + suffix)
  let transports: Transports | undefined
  return {
    service: ({ transportManager }: { readonly transportManager: Transports }) => {
      transports = transportManager
      return {}
    },
    filter: (): Array<Multiaddr> => addressesToTell(announce, transports?.getAddrs().map(String) ?? []).map(withId)
  }
}

export const startNode = (
  options: Libp2pGossipOptions,
  privateKey: PrivateKey,
  reception: Reception,
  { connections, isPreferred, onArrival, onLocalPeer }: NodeHooks
): Promise<Node> => {
  const addresses = ownAddresses(options, privateKey)
  const admission = makeAdmission(connections, options.inbound, reception, isPreferred)
  return createLibp2p({
    privateKey,
    addresses: { listen: [...options.listen], announceFilter: addresses.filter },
    transports: [tcp()],
    connectionEncrypters: [joinedNoise],
    streamMuxers: [watchedYamux(options.pingInterval)],
    connectionMonitor: { enabled: false },
    peerDiscovery: options.mdns ? [localDiscovery(onLocalPeer)] : [],
    connectionManager: {
      maxConnections: connectionLimit(options),
      inboundConnectionThreshold: options.inboundPerSecond,
      inboundUpgradeTimeout: handshakeTime,
      // `makeAdmission` limits pending connections. It drops the oldest one, where libp2p would drop the newest.
      maxIncomingPendingConnections: Number.POSITIVE_INFINITY
    },
    connectionGater: {
      denyDialPeer: (peer) => reception.scores.refuses(idOf(peer)),
      ...admission,
      denyInboundConnection: (connection) => {
        onArrival(connection)
        return admission.denyInboundConnection!(connection)
      }
    },
    services: { addresses: addresses.service, identify: identify(), pubsub: makeGossipsub(options, reception) }
  })
}
