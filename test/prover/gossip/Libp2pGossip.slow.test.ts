// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect, Exit, Fiber, Option, Scope } from "effect"
import { mkdtemp, rm, stat, writeFile } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { GossipSub } from "@libp2p/gossipsub"
import type { Connection, Startable, Stream } from "@libp2p/interface"
import { multiaddr } from "@multiformats/multiaddr"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { Proof } from "../../../src/domain/Proof.ts"
import { describeFile } from "../../../src/proofs/ProofFiles.ts"
import { fetchProtocol } from "../../../src/prover/gossip/libp2p/FetchProtocol.ts"
import { answers, fetchBeyond, proofMessage, requestCodec } from "../../../src/prover/gossip/Messages.ts"
import { make } from "../../../src/prover/gossip/Libp2pGossip.ts"
import { topicOf } from "../../../src/prover/gossip/libp2p/Libp2pNode.ts"
import { defaultLibp2pGossip } from "../../../src/prover/gossip/libp2p/Options.ts"
import { range } from "../../domain/builders.ts"
import { conformance, isConnected, listen, type Network, statusOf } from "./conformance.ts"
import { addressOf, barePeer, domain, live, startGossip } from "./peers.ts"
import { until } from "../../support/until.ts"

const network: Network = {
  start: (_, knows) => Effect.flatMap(Effect.forEach(knows, addressOf), (bootstrap) => startGossip({ bootstrap })),
  shout: (to, bytes) =>
    Effect.gen(function*() {
      const peer = yield* barePeer
      yield* peer.dial(to)
      for (const each of bytes) yield* peer.publish(each)
    }),
  until
}

const folder = Effect.acquireRelease(
  Effect.promise(() => mkdtemp(join(tmpdir(), "lignum-gossip-"))),
  (path) => Effect.promise(() => rm(path, { recursive: true }))
)

describe("gossip over libp2p", () => {
  conformance((name, program) => live(name, () => program(network)))

  live("a node keeps its peer id, and those that hold on to it find it again", () =>
    Effect.gen(function*() {
      const identityFile = join(yield* folder, "peer.key")
      const first = yield* Scope.make()
      const before = yield* Scope.provide(startGossip({ identityFile }), first)
      const address = yield* addressOf(before)
      const [, port] = /\/tcp\/(\d+)\//.exec(address)!
      const other = yield* startGossip({ bootstrap: [address] })
      yield* until("they are connected", isConnected(other, 1))
      assert.strictEqual((yield* Effect.promise(() => stat(identityFile))).mode & 0o777, 0o600)
      yield* Scope.close(first, Exit.void)
      yield* until("it is gone", Effect.map(isConnected(other, 1), (connected) => !connected))
      const after = yield* startGossip({ identityFile, listen: [`/ip4/127.0.0.1/tcp/${port}`] })
      assert.strictEqual(after.self, before.self)
      const heard = yield* listen(other)
      yield* until("they are connected again", isConnected(other, 1))
      yield* until(
        "and heard again",
        Effect.gen(function*() {
          yield* after.publish(proofMessage(range(0, 1 + (yield* heard.seen).length)))
          yield* Effect.sleep("100 millis")
          return (yield* heard.seen).length > 0
        })
      )
    }))

  live("a peer that did not join the gossip in time is dialled again", () =>
    Effect.gen(function*() {
      const busy = yield* barePeer
      const pubsub = busy.node.services.pubsub as GossipSub & Startable
      yield* Effect.promise(async () => pubsub.stop())
      const opened: Array<Connection> = []
      busy.node.addEventListener("connection:open", ({ detail }) => void opened.push(detail))
      const node = yield* startGossip({ bootstrap: [busy.node.getMultiaddrs()[0]!.toString()], joinTime: 500 })
      yield* until(
        "the node closes the connection",
        Effect.sync(() => opened[0] !== undefined && opened[0].status !== "open")
      )
      yield* Effect.promise(async () => pubsub.start())
      pubsub.subscribe(topicOf(domain))
      yield* until("it is a peer", isConnected(node, 1))
    }))

  live("nodes of different rollups hear nothing of each other", () =>
    Effect.gen(function*() {
      const here = yield* startGossip()
      const elsewhere = yield* startGossip({ bootstrap: [yield* addressOf(here)], domain: { ...domain, chainId: 1n } })
      const friend = yield* startGossip({ bootstrap: [yield* addressOf(here)] })
      const heard = yield* listen(friend)
      yield* listen(here)
      yield* until("those of one rollup are peers", isConnected(here, 1))
      yield* until(
        "those of one rollup hear each other",
        Effect.gen(function*() {
          yield* elsewhere.publish(proofMessage(range(0, 1)))
          yield* here.publish(proofMessage(range(0, 2 + (yield* heard.seen).length)))
          yield* Effect.sleep("100 millis")
          return (yield* heard.seen).length > 0
        })
      )
      assert.notInclude(yield* heard.seen, range(0, 1).id)
      const { counters, peers } = yield* statusOf(here)
      assert.strictEqual(counters.received, 0)
      assert.deepStrictEqual(peers.map(({ id }) => id), [friend.self])
    }))

  /**
   * One that serves and one that asks, and strangers who use the serving one's fetch protocol in their own way, again
   * and again.
   */
  const askedAmongStrangers = Effect.fnUntraced(
    function*(strangers: number, misuse: (connection: Connection, signal: AbortSignal) => Promise<void>) {
      const proofs = Array.from(
        { length: 120 },
        (_, i) => new Proof({ ...range(i, i + 1), bytes: `0x${"ab".repeat(4_000)}` })
      )
      const asked = yield* startGossip()
      yield* Effect.forkScoped(asked.serve(({ after }) => Effect.succeed(proofs.slice(after))), {
        startImmediately: true
      })
      const asking = yield* startGossip({ bootstrap: [yield* addressOf(asked)] })
      yield* until("they are connected", isConnected(asking, 1))
      const address = multiaddr(yield* addressOf(asked))
      const again = (connection: Connection) =>
        Effect.repeat(
          Effect.ignoreCause(
            Effect.andThen(Effect.promise((signal) => misuse(connection, signal)), Effect.sleep("10 millis"))
          ),
          { times: 1_000 }
        )
      for (let i = 0; i < strangers; i++) {
        const { node } = yield* barePeer
        const connection = yield* Effect.promise(() => node.dial(address))
        for (let stream = 0; stream < 2; stream++) yield* Effect.forkScoped(again(connection))
      }
      yield* Effect.sleep("500 millis")
      for (let round = 0; round < 3; round++) {
        assert.strictEqual(
          yield* asking.fetch(fetchBeyond(BlockNumber.make(0)), () => Effect.succeed("accept")),
          proofs.length
        )
      }
      assert.deepStrictEqual((yield* statusOf(asking)).cutOff, [])
    }
  )

  const ended = (stream: Stream) =>
    new Promise<void>((resolve) =>
      stream.status === "open" ? stream.addEventListener("close", () => resolve()) : resolve()
    )

  live(
    "OC-1: strangers that open silent requests do not delay answers to others",
    () =>
      askedAmongStrangers(6, async (connection, signal) => ended(await connection.newStream(fetchProtocol, { signal })))
  )

  live(
    "OC-1: strangers that do not read their answers do not delay answers to others",
    () =>
      askedAmongStrangers(6, async (connection, signal) => {
        const stream = await connection.newStream(fetchProtocol, { signal })
        stream.pause()
        stream.send(requestCodec.encode(fetchBeyond(BlockNumber.make(0))))
        await stream.close({ signal })
        await ended(stream)
      })
  )

  live(
    "OC-1: strangers that request without end and leave at once do not delay answers to others",
    () =>
      askedAmongStrangers(6, async (connection, signal) => {
        const stream = await connection.newStream(fetchProtocol, { signal })
        stream.send(requestCodec.encode(fetchBeyond(BlockNumber.make(0))))
        await stream.close({ signal })
        stream.abort(new Error("it left"))
      })
  )

  live("OC-1: a peer that is too busy to answer is not blamed for it", () =>
    Effect.gen(function*() {
      const busy = yield* startGossip()
      yield* Effect.forkScoped(busy.serve(() => Effect.never), { startImmediately: true })
      const asking = yield* startGossip({
        bootstrap: [yield* addressOf(busy)],
        fetch: { grace: "200 millis", bytesPerSecond: 20_000 }
      })
      yield* until("they are connected", isConnected(asking, 1))
      for (let i = 0; i < 5; i++)
        assert.strictEqual(yield* asking.fetch(fetchBeyond(BlockNumber.make(0)), () => Effect.succeed("accept")), 0)
      const { cutOff, peers } = yield* statusOf(asking)
      assert.deepStrictEqual([cutOff, peers.map(({ score }) => score)], [[], [0]])
    }))

  live(
    "OC-1: a peer whose exchange restarts in the middle of a page of large proofs is not blamed",
    () =>
      Effect.gen(function*() {
        const file = Buffer.alloc(10_000, "stand-in")
        const proofs = Array.from(
          { length: 20 },
          (_, i) => new Proof({ ...range(i, i + 1), files: [describeFile(file)] })
        )
        const author = yield* startGossip()
        const serveFiles = author.serveFiles(() => Effect.succeedSome(file))
        const serving = yield* Effect.forkScoped(serveFiles)
        yield* Effect.forkScoped(
          author.serve((request) => Effect.succeed(proofs.filter((proof) => answers(request, proof))))
        )
        const reader = yield* startGossip({ bootstrap: [yield* addressOf(author)] })
        yield* until("they are connected", isConnected(reader, 1))
        const restart = Effect.andThen(
          Fiber.interrupt(serving),
          Effect.forkIn(Effect.delay(serveFiles, "250 millis"), yield* Effect.scope)
        )
        const judge = Effect.fnUntraced(function*({ proof }, _from, fetchFile) {
          if (proof.statement.to.number === 3) yield* restart
          return Option.isSome(yield* fetchFile) ? "accept" : "ignore"
        })
        assert.strictEqual(yield* reader.fetch(fetchBeyond(BlockNumber.make(0)), judge), 20)
        assert.strictEqual((yield* statusOf(reader)).pointsLost, 0)
      })
  )

  live("a request for a file does not wait for an exchange that stays away", () =>
    Effect.gen(function*() {
      const file = Buffer.alloc(10_000, "stand-in")
      const proofs = [new Proof({ ...range(0, 1), files: [describeFile(file)] })]
      const author = yield* startGossip()
      yield* Effect.forkScoped(
        author.serve((request) => Effect.succeed(proofs.filter((proof) => answers(request, proof))))
      )
      const reader = yield* startGossip({ bootstrap: [yield* addressOf(author)] })
      yield* until("they are connected", isConnected(reader, 1))
      const fetched = []
      const judge = Effect.fnUntraced(function*(_message, _from, fetchFile) {
        fetched.push(yield* Effect.timeout(fetchFile, "10 seconds"))
        return "ignore"
      })
      yield* reader.fetch(fetchBeyond(BlockNumber.make(0)), judge)
      assert.deepStrictEqual(fetched, [Option.none()])
    }))

  live("a key that others may read, or that is none, is not used", () =>
    Effect.gen(function*() {
      const identityFile = join(yield* folder, "peer.key")
      yield* Effect.promise(() => writeFile(identityFile, "secret", { mode: 0o644 }))
      const start = Effect.scoped(make({ ...defaultLibp2pGossip, domain, identityFile }))
      assert.match((yield* Effect.flip(start)).message, /other users may read it; run chmod 600/)
      yield* Effect.promise(() => rm(identityFile))
      yield* Effect.promise(() => writeFile(identityFile, "secret", { mode: 0o600 }))
      assert.match((yield* Effect.flip(start)).message, /it does not contain a key; delete it/)
    }))

  live("wrong addresses are said to be so", () =>
    Effect.gen(function*() {
      const start = (
        options: { readonly listen?: ReadonlyArray<string>; readonly bootstrap?: ReadonlyArray<string> }
      ) => Effect.flip(Effect.scoped(make({ ...defaultLibp2pGossip, domain, ...options })))
      assert.match((yield* start({ bootstrap: ["somewhere"] })).message, /somewhere is not a peer's address/)
      assert.match((yield* start({ listen: ["/ip4/203.0.113.7/tcp/0"] })).message, /cannot listen for peers/)
    }))
})
