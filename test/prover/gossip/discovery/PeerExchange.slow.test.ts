// @module-tag realtime
/**
 * Nodes that find each other over real libp2p. Every address is that of a node of the test, on the loopback interface.
 */
import { assert, describe } from "@effect/vitest"
import { generateKeyPair } from "@libp2p/crypto/keys"
import { PeerRecord, RecordEnvelope } from "@libp2p/peer-record"
import { Effect, Exit, Option, Scope } from "effect"
import { freePorts } from "../../../../src/platform/net/FreePorts.ts"
import { makeRecordReader } from "../../../../src/prover/gossip/discovery/PeerRecords.ts"
import { askForPeers, peersAnswerCodec, peersProtocol } from "../../../../src/prover/gossip/discovery/PeersProtocol.ts"
import { ProverPeers } from "../../../../src/prover/gossip/discovery/ProverPeers.ts"
import { defaultFetchTimes } from "../../../../src/prover/gossip/libp2p/FetchProtocol.ts"
import { proofMessage } from "../../../../src/prover/gossip/Messages.ts"
import { range } from "../../../domain/builders.ts"
import { accountOf, signerOf } from "../adversaries/honest.ts"
import { isConnected, listen, statusOf } from "../conformance.ts"
import { addressOf, barePeer, domain, live, startGossip } from "../peers.ts"
import { until } from "../../../support/until.ts"

/** A node with its key and what it has stored. Each start has a new port. */
const makeNode = Effect.fnUntraced(function*(options: object = {}, prover?: number) {
  const identity = yield* Effect.promise(() => generateKeyPair("Ed25519"))
  const disk = { text: undefined as string | undefined }
  const discovery = {
    signer: prover === undefined ? undefined : signerOf(prover),
    isRegistered: (account) => account === accountOf(1),
    recall: Effect.sync(() => Option.fromUndefinedOr(disk.text)),
    remember: (text: string) => Effect.sync(() => void (disk.text = text))
  }
  const start = Effect.gen(function*() {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const gossip = yield* Scope.provide(startGossip({ identity, ...options }), scope)
    yield* Effect.forkIn(gossip.discover(discovery), scope)
    const { seen } = yield* Scope.provide(listen(gossip), scope)
    return { gossip, seen, stop: Scope.close(scope, Exit.void) }
  })
  return { ...yield* start, disk, start }
})

const peersOf = ({ gossip }) => Effect.map(statusOf(gossip), ({ peers }) => peers.map(({ id }) => id))
const knows = (node, other) => Effect.map(peersOf(node), (peers) => peers.includes(other.gossip.self))
const everyNode = (nodes, holds) => Effect.map(Effect.forEach(nodes, holds), (all) => all.every(Boolean))

let blocks = 0

/** Publishes until all others have a proof from that node. */
const expectSharing = (from, others) => {
  const published = new Set()
  const round = Effect.suspend(() => {
    const proof = range(0, ++blocks)
    published.add(proof.id)
    return Effect.andThen(from.gossip.publish(proofMessage(proof)), Effect.sleep("200 millis"))
  })
  const haveOne = everyNode(others, ({ seen }) => Effect.map(seen, (ids) => ids.some((id) => published.has(id))))
  return until("all have its proof", Effect.andThen(round, haveOne))
}

/** A peer that answers every request for peers in the same way. */
const answering = Effect.fnUntraced(function*(answer: object) {
  const { node } = yield* barePeer
  yield* Effect.promise(() =>
    node.handle(peersProtocol, async (stream) => {
      for await (const _ of stream);
      stream.send(peersAnswerCodec.encode({ version: 1, records: [], claims: [], ...answer }))
      await stream.close()
    })
  )
  return `${node.getMultiaddrs()[0]}`
})

describe("provers find each other", () => {
  live(
    "when the only bootstrap peer of ten nodes stops, nine keep sharing, and one finds them after a restart",
    () =>
      Effect.gen(function*() {
        const hub = yield* makeNode()
        const nodes = yield* Effect.replicateEffect(makeNode({ bootstrap: [yield* addressOf(hub.gossip)] }), 9)
        const [first, ...rest] = nodes
        yield* until("each knows all", everyNode(nodes, ({ gossip }) => isConnected(gossip, 9)))
        yield* until(
          "they are stored",
          Effect.sync(() => rest.every(({ gossip }) => first.disk.text.includes(gossip.self)))
        )
        yield* hub.stop
        yield* expectSharing(first, rest)
        yield* first.stop
        const restarted = yield* first.start
        yield* until("it has found the other eight", isConnected(restarted.gossip, 8))
        yield* expectSharing(restarted, rest)
        for (const { gossip } of [restarted, ...rest]) assert.strictEqual((yield* statusOf(gossip)).pointsLost, 0)
      })
  )

  live("peers dial the announced address", () =>
    Effect.gen(function*() {
      const [port] = yield* freePorts(1)
      const bootstrap = [yield* addressOf((yield* makeNode()).gossip)]
      const listen = [`/ip4/127.0.0.1/tcp/${port}`]
      const announce = [`/dns4/localhost/tcp/${port}`]
      const named = yield* makeNode({ bootstrap, listen, announce, outbound: 1 })
      const other = yield* makeNode({ bootstrap })
      yield* until("they are connected", knows(other, named))
      yield* until("it is stored", Effect.sync(() => other.disk.text.includes(announce[0])))
      assert.notInclude(other.disk.text, listen[0])
    }))

  live("a peer without the exchange is found, too, and is not at fault", () =>
    Effect.gen(function*() {
      const bootstrap = [yield* addressOf((yield* makeNode()).gossip)]
      const old = yield* barePeer
      yield* old.dialAddress(bootstrap[0])
      const node = yield* makeNode({ bootstrap })
      yield* until("it is found", Effect.map(peersOf(node), (peers) => peers.includes(old.id)))
      const connection = old.node.getConnections().find(({ direction }) => direction === "inbound")
      const toOld = (yield* barePeer).node
      const asked = askForPeers(
        yield* Effect.promise(() => toOld.dial(old.node.getMultiaddrs())),
        { version: 1 },
        defaultFetchTimes,
        () => {}
      )
      assert.isUndefined((yield* Effect.flip(asked)).fault)
      assert.deepStrictEqual(
        [`${connection.remotePeer}`, (yield* statusOf(node.gossip)).pointsLost],
        [node.gossip.self, 0]
      )
    }))

  live("a registered prover takes a stranger's place", () =>
    Effect.gen(function*() {
      const bootstrap = [yield* addressOf((yield* makeNode()).gossip)]
      const stranger = yield* makeNode({ bootstrap, outbound: 1 }, 2)
      const node = yield* makeNode({ bootstrap, outbound: 2 })
      yield* until("the stranger has the only place", knows(node, stranger))
      const prover = yield* makeNode({ bootstrap, outbound: 1 }, 1)
      yield* until("the prover is connected", knows(node, prover))
      yield* until("the stranger has left", Effect.map(knows(node, stranger), (is) => !is))
    }))

  live("a peer that forges records or claims is cut off", () =>
    Effect.gen(function*() {
      const victim = (yield* barePeer).node
      const record = new PeerRecord({ peerId: victim.peerId, multiaddrs: victim.getMultiaddrs() })
      const forged = (yield* Effect.promise(async () => RecordEnvelope.seal(record, await generateKeyPair("Ed25519"))))
        .marshal()
      assert.isUndefined(yield* makeRecordReader()(forged))
      const claim = { ...signerOf(1).claim("mine", 1), peer: "theirs" }
      const node = yield* makeNode({
        bootstrap: [yield* answering({ records: [forged] }), yield* answering({ claims: [claim] })]
      })
      yield* until("both are cut off", Effect.map(statusOf(node.gossip), ({ cutOff }) => cutOff.length === 2))
      assert.deepStrictEqual(victim.getConnections(), [])
    }))

  live("a prover has one peer, that of its newest claim, and only while it is registered", () =>
    Effect.sync(() => {
      const provers = new ProverPeers(domain)
      provers.isRegistered = () => true
      for (const [peer, time] of [["old", 1], ["new", 2], ["old", 1]] as const)
        provers.add(signerOf(1).claim(peer, time))
      assert.isFalse(provers.add({ ...signerOf(2).claim("stolen", 3), prover: accountOf(1) }))
      assert.deepStrictEqual(["old", "new", "stolen"].map((peer) => provers.has(peer)), [false, true, false])
      provers.isRegistered = () => false
      assert.isFalse(provers.has("new"))
    }))
})
