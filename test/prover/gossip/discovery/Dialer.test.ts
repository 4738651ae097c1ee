/** The dialer with its address book, in virtual time. The network and the DNS are stand-ins: nothing is dialled. */
import { assert, describe, it } from "@effect/vitest"
import { multiaddr } from "@multiformats/multiaddr"
import { Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import { confine } from "../../../../src/platform/net/Confined.ts"
import { AddressBook, maxEntries } from "../../../../src/prover/gossip/discovery/AddressBook.ts"
import { Dialer } from "../../../../src/prover/gossip/discovery/Dialer.ts"
import { maxPlaces } from "../../../../src/prover/gossip/discovery/Places.ts"

const times = (count: number) => Array.from({ length: count }, (_, i) => i)

const start = Effect.fnUntraced(function*(bootstrap: ReadonlyArray<string> = [], names = {}) {
  const clock = yield* Clock.Clock
  const world = { open: [], dialled: [], provers: new Set(), silent: new Set(), down: new Set() }
  const book = new AddressBook((peer) => world.provers.has(peer))
  const options = {
    bootstrap: bootstrap.map((it) => multiaddr(it)),
    outbound: 12,
    redial: "2 seconds",
    joinTime: 30_000
  }
  const dialer = new Dialer(options, {
    self: "self",
    book,
    connections: () => world.open,
    resolve: ({ host }) => Effect.sync(() => names[host]?.() ?? [host]),
    refuses: () => false,
    hasJoined: (peer) => !world.silent.has(peer),
    isProver: (peer) => world.provers.has(peer),
    dial: async (remoteAddr) => {
      const [, , host, , , , remotePeer = "hub"] = `${remoteAddr}`.split("/")
      world.dialled.push(host)
      if (world.down.has(remotePeer)) throw new Error("refused")
      const abort = () => void (world.open = world.open.filter((each) => each !== connection))
      const timeline = { open: clock.currentTimeMillisUnsafe() }
      const connection = { remotePeer, remoteAddr, direction: "outbound", timeline, abort }
      world.open = [...world.open, connection]
      return connection
    }
  })
  yield* Effect.forkChild(dialer.run())
  const pass = Effect.fnUntraced(function*(seconds: number) {
    for (const _ of times(seconds / 2)) {
      yield* Effect.promise(() => new Promise((resolve) => setImmediate(resolve)))
      yield* TestClock.adjust("2 seconds")
    }
  })
  yield* pass(2)
  return {
    world,
    book,
    pass,
    /** A source names a peer at a host. */
    name: (source: string, peer: string, host: string, sequence = 1n) =>
      dialer.learn({ peer, addresses: [`${host}/tcp/9000`], sequence }, source, clock.currentTimeMillisUnsafe()),
    connected: (kind: string) => world.open.filter(({ remotePeer }) => remotePeer.startsWith(kind)).length
  }
})

describe("a stranger's addresses", () => {
  const hosts = ["/ip4/127.0.0.1", "/ip4/10.1.1.1", "/ip4/192.168.1.1", "/ip6/64:ff9b::a01:101", "/ip4/169.254.169.254"]

  for (
    const [bootstrap, expected] of [
      ["/ip4/1.1.1.1", ["1.1.1.1"]],
      ["/ip4/10.0.0.1", ["10.0.0.1", "10.1.1.1"]],
      ["/dns4/hub.internal", ["hub.internal", "192.168.1.1"]]
    ]
  ) {
    it.effect(`with the bootstrap peer ${bootstrap}, no other private range is dialled`, () =>
      Effect.gen(function*() {
        const { name, pass, world } = yield* start([`${bootstrap}/tcp/9000`], { "hub.internal": () => ["192.168.0.1"] })
        for (const [i, host] of hosts.entries()) name("bootstrap", `stranger${i}`, host)
        yield* pass(20)
        assert.deepStrictEqual(world.dialled, expected)
      }))
  }

  it.effect("a name is checked at each lookup, and only the checked address is dialled", () =>
    Effect.gen(function*() {
      const answers = [["10.0.0.1", "2.2.2.2"], ["::ffff:127.0.0.1"], ["169.254.169.254"]]
      const { name, pass, world } = yield* start([], { "evil.example": () => answers.shift() ?? ["127.0.0.1"] })
      world.down.add("stranger")
      name("inbound", "stranger", "/dns/evil.example")
      yield* pass(120)
      assert.deepStrictEqual([world.dialled, answers], [["2.2.2.2"], []])
    }))

  it.effect("a link's peer is dialled only in its zones, and opens no other", () =>
    Effect.gen(function*() {
      confine("linked.example", ["public"])
      const answers = [["10.0.0.1"], ["10.0.0.1", "2.2.2.2"]]
      const names = { "linked.example": () => answers.shift() ?? ["10.0.0.1"] }
      const { name, pass, world } = yield* start(["/dns4/linked.example/tcp/9000"], names)
      name("bootstrap", "stranger", "/ip4/10.1.1.1")
      yield* pass(20)
      assert.deepStrictEqual(world.dialled, ["2.2.2.2"])
    }))

  it.effect("one source gets few places, also through the peers that it names", () =>
    Effect.gen(function*() {
      const { book, connected, name, pass } = yield* start()
      name("bootstrap", "first", "/ip4/1.1.1.1")
      for (const i of times(200)) name(book.sourceBehind("first"), `stranger${i}`, `/ip4/2.${i}.0.1`)
      for (const i of times(200)) name(book.sourceBehind(`stranger${i % 30}`), `strangerB${i}`, `/ip4/3.${i}.0.1`)
      yield* pass(10)
      assert.deepStrictEqual(
        [connected("stranger"), book.entries.length],
        [maxPlaces.ofSource, 1 + maxEntries.ofSource]
      )
      for (const i of times(5)) name("bootstrap", `honest${i}`, `/ip4/4.${i}.0.1`)
      yield* pass(10)
      assert.strictEqual(connected("honest"), 5)
    }))

  it.effect("one range gets few places, also behind names, and when its peers claim to have moved", () =>
    Effect.gen(function*() {
      const { connected, name, pass } = yield* start([], { "evil.example": () => ["2.2.9.9"] })
      const flood = (batch: string, hostOf: (i: number) => string, sequence = 1n) => {
        for (const i of times(10)) name("bootstrap", `stranger${batch}${i}`, hostOf(i), sequence)
        return Effect.map(pass(20), () => connected(`stranger${batch}`))
      }
      assert.strictEqual(yield* flood("A", (i) => `/ip4/2.2.${i}.1`), maxPlaces.ofRange)
      assert.strictEqual(yield* flood("B", () => "/dns4/evil.example"), 0)
      yield* flood("A", () => "/dns4/evil.example", 2n)
      assert.strictEqual(yield* flood("C", (i) => `/ip4/2.2.${i}.2`), 0)
      assert.strictEqual(connected("stranger"), maxPlaces.ofRange)
    }))

  it.effect("bootstrap peers and provers get their places from a node that strangers have surrounded", () =>
    Effect.gen(function*() {
      const { book, connected, name, pass, world } = yield* start(["/ip4/1.1.1.1/tcp/9000"])
      world.down.add("hub")
      world.open = []
      for (const i of times(2_000)) name(`source${i % 20}`, `stranger${i}`, `/ip4/${2 + i % 7}.${i % 250}.0.1`)
      yield* pass(10)
      assert.deepStrictEqual([connected("stranger"), book.entries.length], [11, maxEntries.inAll])
      world.down.clear()
      for (const i of times(5)) {
        world.provers.add(`prover${i}`)
        name("source0", `prover${i}`, `/ip4/9.9.9.${i}`)
      }
      yield* pass(60)
      assert.deepStrictEqual(["hub", "prover", "stranger"].map(connected), [1, 5, 6])
    }))

  it.effect("an old record does not replace a newer one, and a flood does not replace a peer that works", () =>
    Effect.gen(function*() {
      const { book, name } = yield* start()
      name("inbound", "honest", "/ip4/1.1.1.1", 5n)
      name("inbound", "honest", "/ip4/2.2.2.2", 4n)
      for (const i of times(2_000))
        name(i % 2 === 0 ? "inbound" : `source${i % 30}`, `stranger${i}`, `/ip4/3.${i % 250}.0.1`)
      assert.deepStrictEqual(book.get("honest").addresses, ["/ip4/1.1.1.1/tcp/9000"])
    }))

  it.effect("a peer that cannot be reached is dialled seldom, and forgotten after a month", () =>
    Effect.gen(function*() {
      const { book, name, pass, world } = yield* start()
      world.down.add("gone")
      name("bootstrap", "gone", "/ip4/1.1.1.1")
      yield* pass(1_200)
      assert.isAtMost(world.dialled.length, 12)
      const leftAfter = (days: number) => (book.expire(days * 86_400_000), book.entries.length)
      assert.deepStrictEqual([leftAfter(29), leftAfter(31)], [1, 0])
    }))
})

describe("peers on the local network", () => {
  it.effect("OC-1: those that never join the gossip do not keep others from being dialled", () =>
    Effect.gen(function*() {
      const { connected, name, pass, world } = yield* start()
      for (const i of times(12)) {
        world.silent.add(`stranger${i}`)
        name("local", `stranger${i}`, `/ip4/10.0.0.${i + 1}`, 0n)
      }
      yield* pass(4)
      for (const i of times(3)) name("local", `honest${i}`, `/ip4/10.0.1.${i + 1}`, 0n)
      yield* pass(300)
      assert.strictEqual(connected("honest"), 3)
      assert.isBelow(world.dialled.length, 100)
    }))
})
