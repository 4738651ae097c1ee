// @module-tag realtime
/** Single programs of the ether bridge, without the rollup. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import {
  commitmentToVersionedHash,
  concat,
  createPublicClient,
  fromRlp,
  http,
  pad,
  parseEther,
  toHex,
  toRlp
} from "viem"
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasGo } from "../../support/go.ts"
import { until } from "../../support/until.ts"
import { buildGeth } from "../evm/builds.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"

const live = (test) => () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeServices.layer))

const copied = Effect.gen(function*() {
  const example = join(packageRoot, "examples/ether-bridge")
  const folder = yield* temporaryFolder
  const at = (name) => join(folder, name)
  for (const name of readdirSync(example).filter((each) => /\.(ts|json)$/.test(each)))
    cpSync(join(example, name), at(name))
  symlinkSync(join(packageRoot, "node_modules"), at("node_modules"))
  for (const name of ["bin", "data/blocks"]) mkdirSync(at(name), { recursive: true })
  return { ...(yield* guideShell("", folder)), at }
})

/** A blob of zeros needs no KZG library: its commitment and all its proofs are the point at infinity. */
const signWithBlob = async (account) => {
  const infinity = pad("0xc0", { dir: "right", size: 48 })
  const blobVersionedHashes = [commitmentToVersionedHash({ commitment: infinity })]
  const fees = { maxFeePerGas: 10n ** 10n, maxPriorityFeePerGas: 10n ** 10n, maxFeePerBlobGas: 10n ** 10n }
  const signed = await account.signTransaction({
    chainId: 1337,
    to: account.address,
    gas: 100_000n,
    blobVersionedHashes,
    ...fees
  })
  const sidecar = ["0x01", [pad("0x", { size: 131_072 })], [infinity], Array(128).fill(infinity)]
  return concat(["0x03", toRlp([fromRlp(`0x${signed.slice(4)}`), ...sidecar])])
}

it.live.skipIf(!hasGo)(
  "a user's transaction with a blob does not stop the sequencer",
  live(function*() {
    const { at, run, said, start } = yield* copied
    const geth = buildGeth()
    const user = privateKeyToAccount(generatePrivateKey())
    const usual = JSON.parse(execFileSync(geth, ["--dev", "dumpgenesis"], { encoding: "utf8" }))
    const alloc = { ...usual.alloc, [user.address]: { balance: toHex(parseEther("1")) } }
    const config = { ...usual.config, amsterdamTime: 0, bogotaTime: undefined }
    writeFileSync(at("genesis.json"), JSON.stringify({ ...usual, alloc, config }))
    writeFileSync(at("geth.toml"), `[Node.P2P]\nListenAddr = ""\n`)
    writeFileSync(at("data/jwt.key"), generatePrivateKey().slice(2))
    const [port, enginePort] = yield* freePorts(2)
    yield* run(`"${geth}" --datadir geth init genesis.json`)
    const alone = "--config geth.toml --syncmode full --cache 64 --nodiscover --maxpeers 0 --nat none --ipcdisable"
    const served = `--http --http.port ${port} --authrpc.port ${enginePort} --authrpc.jwtsecret data/jwt.key`
    yield* start(`"${geth}" --datadir geth --networkid 1337 ${alone} ${served}`)
    yield* start(`node sequence.ts http://127.0.0.1:${enginePort} ${user.address}`)
    const l2 = createPublicClient({ transport: http(`http://127.0.0.1:${port}`, { timeout: 60_000 }), cacheTime: 0 })
    yield* until("the L2 has a block", () => l2.getBlockNumber())

    const serializedTransaction = yield* Effect.promise(() => signWithBlob(user))
    const hash = yield* Effect.promise(() => l2.sendRawTransaction({ serializedTransaction }))
    const outcome = yield* until("its block is judged", () => /made block.*|geth calls block.*/.exec(said())?.[0])
    assert.include(outcome, "Transactions: 1")
    const { blockNumber } = yield* until("it has a receipt", () => l2.getTransactionReceipt({ hash }))
    yield* until("another block follows", async () => await l2.getBlockNumber() > blockNumber)
  })
)

it.live(
  "a start refuses chains whose L1 it does not know, and --new moves them away",
  live(function*() {
    const { at, run } = yield* copied
    // These STAND-INS fail, so the start ends at its first use of geth.
    for (const name of ["geth", "prover"]) writeFileSync(at(`bin/${name}`), "#!/bin/sh\nexit 1\n", { mode: 0o755 })
    writeFileSync(at("data/genesis.json"), "earlier")
    const start = (flags) =>
      Effect.map(run(`node start.ts --l1-port 0 --l2-port 0 ${flags} 2>&1 || true`), (it) => it.stdout)
    assert.include(yield* start(""), "Nothing is erased")
    assert.include(yield* start("--new"), "Starting L1 and the L2")
    const moved = readdirSync(at(".")).find((name) => name.endsWith("-data"))
    assert.strictEqual(readFileSync(at(`${moved}/genesis.json`), "utf8"), "earlier")
  })
)
