/** Compressed witness files, on a real disk and over a real socket. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem, Stream } from "effect"
import { readdirSync } from "node:fs"
import { sha256 } from "viem/utils"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { routesOf } from "../../../src/rollup/ledger/LedgerServer.ts"
import { isDiskFull, witnessFolder } from "../../../src/rollup/ledger/WitnessFolder.ts"

const witness = Buffer.from("0123456789abcdef".repeat(20_000))
const hashOf = (bytes) => Effect.map(Stream.runCollect(bytes), (chunks) => sha256(Buffer.concat(chunks)))

const test = (name, body) =>
  it.live(name, () =>
    Effect.gen(function*() {
      const path = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const folder = witnessFolder(path)
      yield* body(folder, yield* folder.put(7, Stream.make(witness), { gzip: true }), path)
    }).pipe(Effect.provide([NodeServices.layer, RemoteLedger.layerHttp])))

test("a compressed file keeps its hash, and goes out compressed to clients that accept that", function*(folder, file) {
  assert.include(file, { size: witness.length, sha256: sha256(witness) })
  assert.isBelow(file.gzip.size, witness.length / 10)
  const routes = routesOf(
    { genesis: Effect.never },
    (number) => Effect.succeed({ bytes: folder.read(number), isGzip: true })
  )
  const url = yield* listenHttp(routes, { host: "127.0.0.1", port: 0 }, { connections: 8 })
  const client = yield* RemoteLedger.clientOf(url)
  for (const [accepted, wanted] of [["br, gzip;q=0.5", file.gzip], ["identity", file], ["gzip;q=0", file]]) {
    const { stream } = yield* client.get("witness-file?block=7", { headers: { "accept-encoding": accepted } })
    assert.strictEqual(yield* hashOf(stream), wanted.sha256, accepted)
  }
  const ledger = yield* RemoteLedger.make(url)
  assert.strictEqual(yield* hashOf(ledger.witnessFile(7)), file.sha256)
  assert.include((yield* Effect.flip(hashOf(ledger.witnessFile(8)))).reason, "block 8 cannot be read")
})

test("a full disk or a failing node leaves the former file, and nothing else", function*(folder, file, path) {
  const unasked = Stream.die("the node must not work for a file that has no room")
  assert.isTrue(isDiskFull(yield* Effect.flip(folder.put(7, unasked, { gzip: true, keepFree: 2 ** 60 }))))
  const broken = Stream.concat(Stream.make(witness), Stream.fail(new Error("no state")))
  assert.include((yield* Effect.flip(folder.put(7, broken, { gzip: true }))).reason, "no state")
  assert.deepStrictEqual(
    [readdirSync(path), yield* folder.list, yield* hashOf(folder.read(7))],
    [["7"], [7], file.gzip.sha256]
  )
})
