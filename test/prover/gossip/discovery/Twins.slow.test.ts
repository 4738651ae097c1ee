// @module-tag realtime
/** Nodes with copies of one peer key, over real libp2p on the loopback interface. */
import { assert, describe } from "@effect/vitest"
import { generateKeyPair } from "@libp2p/crypto/keys"
import { Effect, Exit, Scope, Stream } from "effect"
import { connect, createServer } from "node:net"
import { pipeline } from "node:stream"
import { freePorts } from "../../../../src/platform/net/FreePorts.ts"
import { activeAlarms, Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { stampProtocol } from "../../../../src/prover/gossip/discovery/Twins.ts"
import { until } from "../../../support/until.ts"
import { addressOf, barePeer, live, startGossip } from "../peers.ts"

const newKey = Effect.promise(() => generateKeyPair("Ed25519"))

/** A node that looks for twins every 400 ms, and counts its sightings. */
const start = Effect.fnUntraced(function*(options) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const seen = []
  const observe = (_, condition) =>
    Effect.sync(() => void (condition?._tag === "PeerKeyShared" && seen.push(condition)))
  const gossip = yield* startGossip({ redial: "50 millis", ...options }).pipe(
    Effect.provideService(Alarms, { observe, changes: Stream.empty }),
    Scope.provide(scope)
  )
  return { seen, address: yield* addressOf(gossip), stop: Scope.close(scope, Exit.void) }
})

const withoutId = (address) => address.replace(/\/p2p\/.*/, "")

/** A proxy that opens each connection to its target before a client asks for it. Returns its count of clients. */
const startEagerProxy = Effect.fnUntraced(function*(port, target) {
  const open = () => connect(target, "127.0.0.1").on("error", () => {})
  let spare = open()
  let clients = 0
  const server = createServer((client) => {
    clients++
    pipeline(client, spare, client, () => setTimeout(() => server.listening && (spare = open()), 200))
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => [server.close(), spare.destroy()]))
  yield* Effect.andThen(Effect.sleep("200 millis"), Effect.sync(() => server.listen(port, "127.0.0.1")))
  return () => clients
})

describe("a copied peer key", () => {
  live("raises an alarm at both nodes if they dial the same peer, and none at that peer", () =>
    Effect.gen(function*() {
      const identity = yield* newKey
      const team = yield* start({})
      const original = yield* start({ identity, bootstrap: [team.address] })
      yield* startGossip({ identity, redial: "50 millis", bootstrap: [team.address] })
      const [alarm] = yield* until("the copy has an alarm", activeAlarms, { holds: ({ length }) => length > 0 })
      assert.match(`${alarm.message}. ${alarm.cure}`, /a copy of this node's peer\.key.*delete `peer\.key`/)
      assert.deepStrictEqual([original.seen.length > 0, team.seen], [true, []])
    }).pipe(Effect.provide(Alarms.layer)))

  for (const [how, form] of [["with", (address) => address], ["without", withoutId]]) {
    live(
      `is noticed by a copy that has the original as its bootstrap peer, ${how} its peer id`,
      () =>
        Effect.gen(function*() {
          const identity = yield* newKey
          const original = yield* start({ identity })
          const copy = yield* start({ identity, bootstrap: [form(original.address)] })
          yield* until("the copy has seen the original twice", () => copy.seen.length > 1)
        })
    )
  }
})

describe("a node has no twin", () => {
  live("after a restart, or if its bootstrap list names itself", () =>
    Effect.gen(function*() {
      const identity = yield* newKey
      const team = yield* start({})
      const [port] = yield* freePorts(1)
      const listen = [`/ip4/127.0.0.1/tcp/${port}`]
      const before = yield* start({ identity, listen, bootstrap: [team.address] })
      yield* Effect.andThen(Effect.sleep("2 seconds"), before.stop)
      const after = yield* start({ identity, listen, bootstrap: [team.address, before.address, ...listen] })
      yield* Effect.sleep("3 seconds")
      assert.deepStrictEqual([before.seen, after.seen], [[], []])
    }))

  live(
    "if a bootstrap address leads back to it, over a connection that was opened earlier",
    () =>
      Effect.gen(function*() {
        const [own, proxy] = yield* freePorts(2)
        const node = yield* start({ listen: [`/ip4/127.0.0.1/tcp/${own}`], bootstrap: [`/ip4/127.0.0.1/tcp/${proxy}`] })
        const clients = yield* startEagerProxy(proxy, own)
        yield* until("the node has dialled the proxy twice", () => clients() >= 2)
        assert.isEmpty(node.seen)
      })
  )

  live("if a peer returns a stamp that the node's key has not signed", () =>
    Effect.gen(function*() {
      const { node } = yield* barePeer
      let answers = 0
      yield* Effect.promise(() =>
        node.handle(stampProtocol, async (stream) => {
          const chunks = []
          for await (const chunk of stream) chunks.push(chunk.subarray())
          // The node's own stamp, with the id of another process.
          stream.send(Buffer.concat(chunks).fill(7, 0, 16))
          await stream.close()
          answers++
        })
      )
      const honest = yield* start({ bootstrap: [`${node.getMultiaddrs()[0]}`] })
      yield* until("the peer has answered three times", () => answers >= 3)
      assert.isEmpty(honest.seen)
    }))
})
