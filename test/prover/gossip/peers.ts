/** Nodes and bare peers on the loopback interface, in real time. */
import { gossipsub, type GossipSub, StrictNoSign } from "@libp2p/gossipsub"
import { identify } from "@libp2p/identify"
import type { Connection, Libp2p } from "@libp2p/interface"
import { noise } from "@libp2p/noise"
import { tcp } from "@libp2p/tcp"
import { yamux } from "@libp2p/yamux"
import { multiaddr } from "@multiformats/multiaddr"
import { Cause, Effect, Exit, type Scope } from "effect"
import { createLibp2p } from "libp2p"
import { test } from "vitest"
import type { HintDomain } from "../../../src/prover/gossip/HintSignature.ts"
import { topicOf } from "../../../src/prover/gossip/libp2p/Libp2pNode.ts"
import { make } from "../../../src/prover/gossip/Libp2pGossip.ts"
import { defaultLibp2pGossip, type Libp2pGossipOptions } from "../../../src/prover/gossip/libp2p/Options.ts"
import { prover } from "../../domain/builders.ts"
import { quietly } from "../../laboratory/simulation/virtual.ts"
import { type Gossip, statusOf } from "./conformance.ts"
import { until } from "../../support/until.ts"

export const domain: HintDomain = { chainId: 31_337n, stateUpdate: prover(77) }

/** A node with short waits, that may be called often. */
export const startGossip = (options: Partial<Libp2pGossipOptions> = {}): Effect.Effect<Gossip, never, Scope.Scope> =>
  Effect.orDie(
    make({
      ...defaultLibp2pGossip,
      domain,
      heartbeat: "200 millis",
      redial: "200 millis",
      inboundPerSecond: 1_000,
      ...options
    })
  )

/** Where a node listens. */
export const addressOf = (gossip: Gossip): Effect.Effect<string> =>
  Effect.gen(function*() {
    for (;;) {
      const [address] = (yield* statusOf(gossip)).addresses
      if (address !== undefined) return address
      yield* Effect.sleep("20 millis")
    }
  })

/** A peer that is no node: it speaks the protocols and does what a test has in mind. */
export interface BarePeer {
  readonly node: Libp2p<{ pubsub: GossipSub }>
  readonly id: string
  /** Connects to a node; answers once gossipsub may send to it. */
  readonly dial: (to: Gossip) => Effect.Effect<void>
  /** The same by an address that ends with the node's peer id. */
  readonly dialAddress: (address: string) => Effect.Effect<Connection>
  /** Tries once to connect to a node, which may refuse it. */
  readonly knock: (to: Gossip) => Effect.Effect<void>
  readonly publish: (bytes: Uint8Array) => Effect.Effect<void>
}

export const barePeerOf = Effect.fnUntraced(
  function*(rollup: HintDomain): Effect.fn.Return<BarePeer, never, Scope.Scope> {
    const topic = topicOf(rollup)
    const node = yield* Effect.acquireRelease(
      Effect.promise(() =>
        createLibp2p({
          addresses: { listen: ["/ip4/127.0.0.1/tcp/0"] },
          transports: [tcp()],
          connectionEncrypters: [noise()],
          streamMuxers: [yamux()],
          connectionManager: { inboundConnectionThreshold: 1_000 },
          services: {
            identify: identify(),
            pubsub: gossipsub({
              globalSignaturePolicy: StrictNoSign,
              allowPublishToZeroTopicPeers: true,
              heartbeatInterval: 200,
              // It relays nothing, and thinks well of everybody.
              asyncValidation: true
            })
          }
        })
      ),
      (node) => Effect.promise(() => Promise.resolve(node.stop()))
    )
    const { pubsub } = node.services
    pubsub.subscribe(topic)
    const dialAddress = (address: string) =>
      Effect.gen(function*() {
        // On a busy machine a handshake can time out, and the node closes a connection on which gossipsub did not
        // start. An open connection is used again.
        const dial = Effect.tryPromise(() => node.dial(multiaddr(address)))
        const isHeard = Effect.map(
          dial,
          ({ remotePeer }) => pubsub.getSubscribers(topic).some((peer) => peer.equals(remotePeer))
        )
        yield* until("gossipsub is connected", Effect.orElseSucceed(isHeard, () => false))
        return yield* Effect.orDie(dial)
      })
    return {
      node,
      id: node.peerId.toString(),
      dial: (to) => Effect.asVoid(Effect.flatMap(addressOf(to), dialAddress)),
      dialAddress,
      knock: (to) =>
        Effect.flatMap(
          addressOf(to),
          (address) => Effect.ignore(Effect.tryPromise(() => node.dial(multiaddr(address))))
        ),
      publish: (bytes) => Effect.promise(() => pubsub.publish(topic, bytes).then(() => undefined, () => undefined))
    }
  }
)

/** One in the rollup of the nodes of {@link startGossip}. */
export const barePeer: Effect.Effect<BarePeer, never, Scope.Scope> = barePeerOf(domain)

/** A test in real time. A timeout interrupts it, so that its nodes do not run on beside later tests. */
export const live = <A, E>(
  name: string,
  program: () => Effect.Effect<A, E, Scope.Scope>,
  tags: Array<string> = []
): void =>
  test(name, { tags }, async ({ signal }) => {
    const exit = await Effect.runPromiseExit(Effect.scoped(program()).pipe(Effect.provide(quietly)), { signal })
    if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
  })
