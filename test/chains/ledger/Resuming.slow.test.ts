// @module-tag realtime
/** A compressed witness file goes from a real folder and server through a relay that breaks connections. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem, Stream } from "effect"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { connect, createServer } from "node:net"
import { sha256 } from "viem/utils"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { routesOf } from "../../../src/rollup/ledger/LedgerServer.ts"
import { witnessFolder } from "../../../src/rollup/ledger/WitnessFolder.ts"

const newWitness = () => Stream.make(Buffer.from(randomBytes(1e6).toString("hex")))

/** Each connection carries so many bytes of its answer. Then `end` gets the client's socket. */
const relay = Effect.fnUntraced(function*(url, { end, share }) {
  const traffic = { connections: 0, bytes: 0 }
  const server = createServer((client) => {
    let left = share(++traffic.connections)
    const upstream = connect(new URL(url).port, "127.0.0.1").on("error", () => {})
    client.on("error", () => {}).on("close", () => upstream.destroy()).pipe(upstream)
    upstream.on("end", () => left > 0 && client.end()).on("data", (chunk) => {
      const passed = chunk.subarray(0, left)
      traffic.bytes += passed.length
      left -= passed.length
      client.write(passed)
      if (left > 0) return
      upstream.destroy()
      end(client)
    })
  })
  yield* Effect.acquireRelease(
    Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening")),
    () => Effect.sync(() => server.close())
  )
  return { traffic, url: `http://127.0.0.1:${server.address().port}` }
})

const test = (name, { end = (socket) => socket.end(), hasRanges = true, share }, body) =>
  it.live(name, () =>
    Effect.gen(function*() {
      const folder = witnessFolder(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped())
      const stored = { file: yield* folder.put(7, newWitness(), { gzip: true }) }
      const from = (start) => folder.read(7, start)
      const open = () =>
        Effect.succeed({ bytes: from(0), isGzip: true, ...hasRanges && { ranges: { file: stored.file.gzip, from } } })
      const served = yield* listenHttp(
        routesOf({ genesis: Effect.never }, open),
        { host: "127.0.0.1", port: 0 },
        { connections: 8 }
      )
      const { traffic, url } = yield* relay(served, { end, share })
      const bytes = (yield* RemoteLedger.make(url)).witnessFile(7)
      yield* body({ bytes, folder, stored, traffic })
    }).pipe(Effect.provide([NodeServices.layer, RemoteLedger.layerHttp])))

const hashOf = (bytes) => Effect.map(Stream.runCollect(bytes), (chunks) => sha256(Buffer.concat(chunks)))

test(
  "a file arrives although every connection breaks",
  { share: () => 200_000 },
  function*({ bytes, stored: { file }, traffic }) {
    assert.strictEqual(yield* hashOf(bytes), file.sha256)
    assert.isAbove(traffic.connections, 5)
    // What the client has buffered is lost with its connection.
    assert.isBelow(traffic.bytes, 2 * file.gzip.size)
  }
)

test(
  "a connection that falls silent is replaced",
  { end: () => {}, share: (n) => n === 1 ? 900_000 : Infinity },
  function*({ bytes, stored, traffic }) {
    assert.strictEqual(yield* hashOf(bytes), stored.file.sha256)
    assert.strictEqual(traffic.connections, 2)
    assert.isBelow(traffic.bytes, 1.1 * stored.file.gzip.size)
  }
)

test(
  "a server that sends nothing more is given up",
  { share: (n) => n === 1 ? 200_000 : 1 },
  function*({ bytes, traffic }) {
    assert.strictEqual((yield* Effect.flip(hashOf(bytes)))._tag, "LedgerUnavailable")
    assert.strictEqual(traffic.connections, 4)
  }
)

test(
  "a server without ranges is asked once",
  { hasRanges: false, share: () => 200_000 },
  function*({ bytes, traffic }) {
    assert.strictEqual((yield* Effect.flip(hashOf(bytes)))._tag, "LedgerUnavailable")
    assert.strictEqual(traffic.connections, 1)
  }
)

test("pieces of two files are not joined", { share: () => 200_000 }, function*({ bytes, folder, stored }) {
  const replace = Effect.map(folder.put(7, newWitness(), { gzip: true }), (file) => stored.file = file)
  const { reason } = yield* Effect.flip(hashOf(Stream.onFirst(bytes, () => replace)))
  assert.include(reason, "a request for the rest got status 200")
})
