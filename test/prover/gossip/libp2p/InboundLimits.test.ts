// @module-tag realtime
import { multiaddr } from "@multiformats/multiaddr"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { connect, type Socket } from "node:net"
import { defaultScores, PeerScores } from "../../../../src/prover/gossip/PeerScores.ts"
import {
  type InboundConnection,
  networkOf,
  chooseConnectionToEvict
} from "../../../../src/prover/gossip/libp2p/InboundLimits.ts"
import { PeerId } from "../../../../src/prover/gossip/ProofGossip.ts"
import { statusOf } from "../conformance.ts"
import { addressOf, barePeer, live, startGossip } from "../peers.ts"
import { until } from "../../../support/until.ts"

const minute = 60_000

describe("OC-1: places for connections that others open", () => {
  const guest = (since: number, score: number): InboundConnection => ({ since, score, hasMerits: score >= 1 })

  it("OC-1: the oldest connection without merits is replaced first, but none within half a minute", () => {
    const old = guest(2, 0)
    const older = guest(1, 0)
    const good = guest(0, 50)
    const fresh = guest(minute - 1, 0)
    assert.strictEqual(chooseConnectionToEvict([old, older, good, fresh], 4, minute), older)
    assert.strictEqual(chooseConnectionToEvict([old, good, fresh], 4, minute), old)
    assert.isUndefined(chooseConnectionToEvict([good, fresh], 4, minute))
  })

  it("OC-1: a quarter of the places changes hands even if all peers have merits, and the best keep theirs", () => {
    const guests = Array.from({ length: 8 }, (_, i) => guest(i, 10 + i))
    const left: Array<InboundConnection> = []
    for (let i = 0; i < 20; i++) {
      const leaving = chooseConnectionToEvict(guests, 8, minute)!
      left.push(leaving)
      guests[guests.indexOf(leaving)] = guest(100 + i, 5)
    }
    assert.isTrue(guests.slice(2).every(({ score }) => score >= 12))
    assert.strictEqual(new Set(left).size, 20)
  })

  it("OC-1: provers and bootstrap peers keep their places, and get one at once", () => {
    const prover = { ...guest(0, 0), isPreferred: true }
    const fresh = guest(minute - 1, 0)
    const good = guest(1, 10)
    const better = guest(2, 20)
    const best = guest(3, 30)
    assert.strictEqual(chooseConnectionToEvict([prover, good, better, best], 4, minute), good)
    assert.isUndefined(chooseConnectionToEvict([prover, fresh], 2, minute))
    assert.strictEqual(chooseConnectionToEvict([prover, fresh], 2, minute, true), fresh)
  })

  it("OC-1: one delivered proof is worth a place for minutes, not for days", () => {
    let now = 0
    const scores = new PeerScores(defaultScores, () => now, () => undefined)
    const once = PeerId.make("once")
    const often = PeerId.make("often")
    scores.delivered(once)
    for (let i = 0; i < 100; i++) scores.delivered(often)
    assert.isTrue(scores.hasMerits(once))
    now = 30 * minute
    assert.deepStrictEqual([scores.hasMerits(once), scores.hasMerits(often)], [false, true])
    now = 70 * minute
    assert.isFalse(scores.hasMerits(often))
  })

  it("OC-1: addresses of IPv6 with the same first half are one network", () => {
    const network = (address: string) => networkOf(multiaddr(address))
    assert.strictEqual(network("/ip4/203.0.113.7/tcp/9000"), "203.0.113.7")
    assert.strictEqual(network("/ip6/2001:db8::1/tcp/9000"), network("/ip6/2001:db8:0:0:ffff:1:2:3/tcp/9000"))
    assert.notStrictEqual(network("/ip6/2001:db8:0:1::1/tcp/9000"), network("/ip6/2001:db8::1/tcp/9000"))
    assert.strictEqual(network("/ip6/::1/tcp/9000"), "0:0:0:0")
  })

  /** Opens sockets that say nothing, from so many source addresses, and replaces each that closes. */
  const silentSockets = (port: number, sources: number, each: number) =>
    Effect.acquireRelease(
      Effect.sync(() => {
        const sockets = new Set<Socket>()
        const state = { opened: 0, stopped: false }
        const open = (localAddress: string) => {
          if (state.stopped || state.opened >= 5_000) return
          state.opened++
          const socket = connect({ host: "127.0.0.1", port, localAddress })
          sockets.add(socket)
          socket.on("error", () => undefined).once("close", () => {
            sockets.delete(socket)
            setTimeout(() => open(localAddress), 1_000)
          })
        }
        for (let i = 0; i < sources * each; i++) open(`127.0.1.${1 + (i % sources)}`)
        return { sockets, state }
      }),
      ({ sockets, state }) =>
        Effect.sync(() => {
          state.stopped = true
          for (const socket of sockets) socket.destroy()
        })
    )

  for (const [sources, each] of [[1, 12], [12, 10]] as const) {
    live(
      `OC-1: ${sources * each} silent sockets from ${sources} addresses keep no newcomer out`,
      () =>
        Effect.gen(function*() {
          const node = yield* startGossip()
          const address = yield* addressOf(node)
          const { state } = yield* silentSockets(Number(/\/tcp\/(\d+)\//.exec(address)![1]), sources, each)
          yield* until("they are open", Effect.sync(() => state.opened >= sources * each))
          yield* Effect.sleep("300 millis")
          // On a busy machine, a handshake may take so long that its place is taken. Three in a row do not.
          const connects = Effect.gen(function*() {
            const { node } = yield* barePeer
            yield* Effect.retry(Effect.tryPromise(() => node.dial(multiaddr(address))), { times: 2 })
          })
          yield* Effect.forEach(Array.from({ length: 5 }), () => connects)
          yield* until("all newcomers are there", Effect.map(statusOf(node), ({ peers }) => peers.length === 5))
        }),
      ["addresses"]
    )
  }
})
