// @module-tag realtime
/** A stored ledger, and several servers of it over HTTP. */
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Schema, Stream } from "effect"
import { LedgerConfig } from "../../../src/chains/JoinFile.ts"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { Header } from "../../../src/domain/Block.ts"
import { genesisCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { certifyDigest, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { ledgerCheck } from "../../../src/prover/checks/NetworkChecks.ts"
import { serveLedger } from "../../../src/rollup/ledger/LedgerServer.ts"
import { layerLedgerFile, openLedger } from "../../../src/rollup/ledger/StoredLedger.ts"
import { counterBlocks } from "../../proofs/counter.ts"

const [{ header, parent: genesis }] = counterBlocks(1n)
const { id } = genesisCheckpoint(genesis.ref, genesis.stateRoot)
const signers = new Map([[0, validatorKeyPairFrom("one").secretKey]])

/** A ledger with one block, whose certifier has a defect at first. */
const open = Effect.gen(function*() {
  let calls = 0
  const ledger = yield* openLedger({
    genesis,
    tables: { load: () => Effect.void, drop: () => Effect.void },
    checkpointInterval: 1,
    domain: Effect.succeed({ chainId: 1n, registry: zeroAddress, epoch: 0n }),
    certify: (digest) => ++calls === 1 ? Effect.die("a defect") : Effect.succeed(certifyDigest(digest, signers))
  })
  yield* ledger.append(() => Effect.succeed({ header, data: null, store: Effect.void }))
  return ledger
})

const refusal = new LedgerUnavailable({ number: 0, reason: "it is pruned" })
const pruned = {
  genesis: Effect.fail(refusal),
  witness: () => Effect.fail(refusal),
  blocks: () => Stream.fail(refusal)
}
const serve = (ledger) =>
  Effect.provideService(serveLedger({ at: { host: "127.0.0.1", port: 0 } }), LedgerSource, ledger)
const firstOf = (stream) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)

const test = (name, body) =>
  it.live(
    name,
    () =>
      Effect.gen(body).pipe(
        Effect.scoped,
        Effect.provide([layerLedgerFile(":memory:"), RemoteLedger.layerHttp, Logger.layer([])])
      )
  )

test("certifying goes on after a defect, and a revert keeps the blocks by default", function*() {
  const { present, rebuild, source } = yield* open
  const { checkpoint } = yield* firstOf(source.checkpoints(0))
  assert.isTrue(yield* rebuild({ generation: 1, tip: genesis.ref, head: id, oldest: checkpoint.id }))
  assert.strictEqual((yield* present).header.hash, header.hash)
})

test("a request succeeds at the next server, or fails with the reasons of all", function*() {
  const [bad, worse, good] = yield* Effect.forEach([pruned, pruned, (yield* open).source], serve)
  const remote = (...url) => RemoteLedger.make(Schema.decodeSync(LedgerConfig)({ url }).url)
  assert.strictEqual((yield* firstOf((yield* remote(bad, good)).blocks(1))).hash, header.hash)
  assert.strictEqual((yield* (yield* remote(bad, good)).witness(1)).header.hash, header.hash)
  const { reason } = yield* Effect.flip((yield* remote(bad, worse)).genesis)
  for (const url of [bad, worse]) assert.include(reason, `${new URL(url).host}: it is pruned`)
  assert.strictEqual((yield* RemoteLedger.askJson(good, "genesis", Header)).hash, genesis.hash)
  assert.strictEqual((yield* Effect.flip(RemoteLedger.askJson(bad, "genesis", Header))).reason, "it is pruned")
  assert.throws(() => Schema.decodeSync(LedgerConfig)({ url: `${good}/path,http://` }), /an address like/)
})

test("one server of another rollup stops no node, and the doctor names it", function*() {
  const [down, foreign, good] = yield* Effect.forEach([
    pruned,
    { genesis: Effect.succeed(header) },
    { genesis: Effect.succeed(genesis) }
  ], serve)
  const check = (...urls) => ledgerCheck(urls.join(), { genesis: id, proofSystems: {} })
  const found = yield* Effect.all([check(foreign, good).look, check(foreign, down).look, check(foreign).look])
  assert.deepStrictEqual(found.map((condition) => condition?._tag), [undefined, "LedgerUnavailable", "LedgerForeign"])
  assert.include((yield* check(foreign, good).caution).problem, new URL(foreign).host)
})
