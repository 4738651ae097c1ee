// @module-tag realtime
/** The prover of `examples/evm` as a node runs it, on a real geth behind a validator's route for parts. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Context, Effect, Schema, Stream } from "effect"
import { execFileSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { streamLimits } from "../../../src/platform/net/JsonAnswers.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { WitnessFiles } from "../../../src/proofs/WitnessFile.ts"
import { fetchOnce, witnessFilesFrom } from "../../../src/prover/witnesses/LedgerFiles.ts"
import { partRoute } from "../../../src/rollup/validator/PartServer.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { alice, quiet } from "../../proofs/fixture.ts"
import { hasGo } from "../../support/go.ts"
import { childOf, genesis } from "../sp1/headers.ts"
import { buildGo } from "./builds.ts"
import { changingWitnesses, mint, omitAll, omitOne, sourceAt, startChain } from "./chain.ts"
import { genesisAccounts, randomTransaction } from "./transactions.ts"

const test = (name, body) =>
  it.live.skipIf(!hasGo)(name, () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

const manifest = JSON.parse(readFileSync(join(packageRoot, "examples/evm/keys/manifest.json"), "utf8"))
const decodeWitness = Schema.decodeUnknownSync(Schema.toCodecJson(BlockWitness))

/** The prover's chain `dev` has all forks that geth knows. */
const devChain = { forks: { amsterdamTime: 0, bogotaTime: 0 }, alloc: genesisAccounts(100) }

/** Proves all blocks as one batch. Returns "proven", or why not. */
const prove = Effect.fnUntraced(
  function*({ programs }, url, { hasLedger = true, words = manifest.command.slice(1) } = {}) {
    const source = yield* sourceAt(url)
    const [start, ...blocks] = yield* Effect.forEach(Array.range(0, yield* source.finalHeight), source.block)
    programs.write("witness", Buffer.concat(yield* Stream.runCollect(source.witness(blocks))).toString())
    programs.write("keys/manifest.json", { ...manifest, command: [buildGo("prover", "./prover"), ...words] })
    const parent = genesis(start.stateRoot, start.hash)
    const { hash, stateRoot } = blocks.at(-1)
    const header = childOf(parent, {
      gas: blocks.reduce((sum, { gas }) => sum + gas, 0n),
      stateRoot,
      transactionsRoot: hash
    })
    const witness = decodeWitness({ parent, header, data: { source: "evm" }, file: { size: 0, sha256: hash } })
    const ledger = { url: yield* listenHttp(partRoute(source), { host: "127.0.0.1", port: 0 }, streamLimits) }
    return yield* ProofSystem.use(({ proveBlock }) => proveBlock(witness, alice, quiet)).pipe(
      Effect.provideService(WitnessFiles, () => Effect.succeed(programs.at("witness"))),
      Effect.provideContext(
        hasLedger ? yield* witnessFilesFrom({ ledger, data: programs.folder }, fetchOnce) : Context.empty()
      ),
      Effect.provide(CommandProofs.layer({ keys: programs.at("keys"), workers: 1 })),
      Effect.match({ onSuccess: () => "proven", onFailure: ({ message }) => message })
    )
  },
  Effect.scoped
)

test("proves a batch whose witnesses lack parts, or have headers in RLP", function*() {
  const geth = yield* startChain(devChain)
  const random = seededRandom("parts")
  for (let i = 0; i < 8; i++) {
    yield* Effect.promise(async () =>
      geth.makeBlock([await randomTransaction(geth, random, { bystanders: 100, hasDelegations: true })])
    )
  }
  // This reads the hash of block 5.
  yield* Effect.promise(() => geth.makeBlock([{ data: "0x600540" }]))
  for (const omit of [omitOne, omitAll]) {
    const url = yield* changingWitnesses(geth, omit)
    assert.match(yield* prove(geth, url, { hasLedger: false }), /is refused.*missing/)
    assert.strictEqual(yield* prove(geth, url), "proven")
  }
  const rlpOf = ({ number }) => geth.client.request({ method: "debug_getRawHeader", params: [number] })
  const likeReth = yield* changingWitnesses(
    geth,
    async (witness) => witness.headers = await Promise.all(witness.headers.map(rlpOf))
  )
  assert.strictEqual(yield* prove(geth, likeReth, { hasLedger: false }), "proven")
})

test("`check prover --source` cuts batches that the prover accepts, and fetches their missing parts", function*() {
  const geth = yield* startChain(devChain)
  const random = seededRandom("batches")
  for (let i = 0; i < 8; i++) {
    yield* Effect.promise(async () => geth.makeBlock([await randomTransaction(geth, random, { bystanders: 100 })]))
  }
  const { programs } = geth
  const command = [buildGo("prover", "./prover"), ...manifest.command.slice(1)]
  programs.write("keys/manifest.json", { ...manifest, command })
  programs.write(
    `keys/${manifest.verifier}`,
    readFileSync(join(packageRoot, "examples/evm/keys", manifest.verifier), "utf8")
  )
  const words = ["check", "prover", programs.at("keys"), "--source", yield* changingWitnesses(geth, omitOne)]
  const { code, stdout } = yield* Effect.promise(() => lignumHere(words))
  assert.strictEqual(code, 0, stdout)
  assert.notInclude(stdout, "was not proven")
  const blockGas = (yield* Effect.forEach([6, 7, 8], (yield* sourceAt(geth.url)).block)).map(({ gas }) => Number(gas))
  assert.isAbove(JSON.parse(programs.read("keys/measurement.json")).batchGas, Math.max(...blockGas))
})

test("refuses withdrawals, unless the proving-key folder allows them, and does not start without that choice", function*() {
  const geth = yield* startChain(devChain)
  yield* mint(geth)
  assert.include(yield* prove(geth, geth.url), "it has withdrawals")
  assert.strictEqual(yield* prove(geth, geth.url, { words: ["dev", "--withdrawals=allow"] }), "proven")
  assert.throws(
    () => execFileSync(buildGo("prover", "./prover"), ["dev"], { stdio: "pipe" }),
    /must state the rollup's rule/
  )
})

for (const [scheme, missing] of [["hash", []], ["path", ["missing parts of witnesses"]]]) {
  test(`\`check source\` ${missing.length === 0 ? "accepts" : "objects to"} a geth with the scheme ${scheme}`, function*() {
    const geth = yield* startChain({ scheme })
    for (let i = 0; i < 2; i++) yield* Effect.promise(() => geth.makeBlock([{ data: "0x00" }]))
    geth.programs.write("rollup.json", { source: { kind: "evm", finality: "latest" } })
    const words = ["check", "source", "--source", geth.url, "--config", geth.programs.at("rollup.json"), "--json"]
    const ended = yield* Effect.promise(() => lignumHere(words))
    const subjectsOf = (wanted) =>
      lastLine(ended).checks.filter(({ result }) => result === wanted).map(({ subject }) => subject)
    assert.deepStrictEqual(subjectsOf("missing"), missing)
    assert.deepStrictEqual(subjectsOf("unchecked"), ["start"])
    assert.strictEqual(ended.code === 0, missing.length === 0)
  })
}
