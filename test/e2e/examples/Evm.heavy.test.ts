// @module-tag realtime
/** The example with geth's chain as the rollup, as its README runs it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { gunzipSync } from "node:zlib"
import {
  concat,
  createPublicClient,
  encodePacked,
  fromRlp,
  http,
  keccak256,
  pad,
  parseAbi,
  sha256,
  slice,
  toHex,
  toRlp
} from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { copyExample } from "./copyExample.ts"
import { earningsByTheRules, readBatches } from "./evmEarnings.ts"
import { hasGo } from "../../support/go.ts"
import { until } from "../../support/until.ts"

const copied = copyExample({
  folder: "evm",
  files: ["README.md", "Raffle.sol", "go.mod", "go.sum", "keys", "node.json", "prover", "rollup.json", "traffic.ts"],
  ports: [8545, 9545, 4600, 9001, 9002, 9003],
  changes: { "10 seconds": "2 seconds" }
})

const sum = (amounts) => amounts.reduce((a, b) => a + b, 0n)

const blockHashOf = (encoded) => toHex(BigInt.asUintN(253, BigInt(keccak256(encoded))), { size: 32 })

const hashOf = (header) => {
  const names =
    "parentHash number stateRoot transactionsRoot inbox proverGasUsed proverPrice proverFees signalMultiplier timestamp"
  const words = names.split(" ").map((name) => BigInt(header[name]))
  return blockHashOf(encodePacked(["uint256[]"], [words]))
}

/** Asks the prover for a batch, with a statement that fits the headers. */
const prove = (at, { header, parent }, blocks) => {
  const leaf = {
    blockHash: hashOf(header),
    prover: pad("0x01", { size: 20 }),
    proverFees: header.proverFees,
    proverGas: header.proverGasUsed
  }
  const packed = encodePacked(
    ["bytes32", "address", "uint96", "uint64"],
    [leaf.blockHash, leaf.prover, BigInt(leaf.proverFees), BigInt(leaf.proverGas)]
  )
  const statement = {
    from: hashOf(parent),
    to: leaf.blockHash,
    work: pad(slice(sha256(packed), 0, 31)),
    leaves: [leaf]
  }
  writeFileSync(at("witness"), JSON.stringify(blocks))
  const request = {
    id: 1,
    request: "prove",
    statement,
    witness: { parent, header, data: { source: "evm" }, file: at("witness") },
    output: at("proof")
  }
  return JSON.parse(
    execFileSync(at("bin/prover"), ["dev", "--withdrawals=refuse"], { input: JSON.stringify(request) }).toString()
  )
}

const checkRefusals = (at, batch) => {
  const file = gunzipSync(readFileSync(at(`validator-data/witnesses/${batch.header.number}`))).toString()
  assert.deepStrictEqual(prove(at, batch, JSON.parse(file)), { id: 1, done: true })
  const other = toHex(1, { size: 32 })
  for (
    const [name, value] of Object.entries({
      parentHash: other,
      stateRoot: other,
      transactionsRoot: other,
      inbox: other,
      proverGasUsed: "1",
      proverFees: "1"
    })
  ) {
    assert.include(
      prove(at, { ...batch, header: { ...batch.header, [name]: value } }, JSON.parse(file)).invalid,
      `the header's ${name} must be`
    )
  }
  const refusalOf = (change) => {
    const blocks = JSON.parse(file)
    change(blocks[0])
    return prove(at, batch, blocks).invalid
  }
  assert.match(refusalOf(({ witness }) => witness.codes = []), /EVM block \d+: a part of its witness is missing/)
  assert.match(refusalOf(({ witness }) => witness.state = []), /EVM block \d+: missing trie node/)
  assert.match(
    refusalOf((each) => each.block = toRlp(fromRlp(each.block).with(1, []))),
    /the root of its transactions must be/
  )
  assert.match(
    prove(at, { ...batch, parent: { ...batch.parent, stateRoot: other } }, JSON.parse(file)).invalid,
    /the state root before it must be/
  )
}

it.live.skipIf(!hasGo)(
  "by the README's commands, three provers share and settle 200 blocks of geth, and each is paid to the wei",
  () =>
    Effect.gen(function*() {
      const { at, commands: { build, chains, deployment, programs, traffic }, run, said, start, urls } = yield* copied
      const [l1, geth] = urls.map((url) => createPublicClient({ transport: http(url), cacheTime: 0 }))
      const [validator, ...others] = programs.split("\n")

      yield* Effect.gen(function*() {
        yield* run(build)
        yield* Effect.forEach(chains.split("\n"), start)
        yield* until("both chains answer", () => Promise.all([l1.getChainId(), geth.getChainId()]), {
          every: "500 millis"
        })
        yield* run(deployment)
        const { rollup: { parameters }, source, stateUpdate, vault } = yield* readJoinFile(at("join.json"))
        assert.isAtLeast(source.start.height, 5)
        const tip = async () =>
          Number((await l1.readContract({ address: stateUpdate, abi: stateUpdateAbi, functionName: "tip" }))[1])

        yield* Effect.scoped(Effect.gen(function*() {
          yield* start(validator)
          yield* run(traffic.replace(/200$/, "15"))
          yield* until("the first batch is made", () => /batch 1 has the blocks/.test(said()), { every: "500 millis" })
        }))
        // The validator goes on after a restart.
        yield* Effect.forEach([validator, ...others], start)
        yield* until("the provers have met", () => said().split("PeersFound").length > 3, { every: "500 millis" })
        yield* run(traffic)
        const newest = yield* Effect.promise(() => geth.getBlock())
        assert.isAtLeast(Number(newest.number), 220)
        // The last batch ends with the first block of the newest 12 seconds.
        yield* until("all blocks are settled", async () => {
          const { data, header } = await (await fetch(`${urls[2]}/witness?block=${await tip()}`)).json()
          return BigInt(header.timestamp) / 12n === newest.timestamp / 12n && data.to >= source.start.height + 200
        }, { every: "500 millis" })

        yield* Effect.promise(async () => {
          const batches = await readBatches(urls[2], geth, source.start.height, await tip())
          const credits = await l1.getContractEvents({
            address: vault,
            abi: rewardVaultAbi,
            eventName: "Credited",
            fromBlock: 0n
          })
          const earned = await earningsByTheRules(l1, stateUpdate, parameters, batches, credits)
          for (const key of ["1.key", "2.key", "3.key"]) {
            const account = privateKeyToAddress(readFileSync(at(key), "utf8").trim()).toLowerCase()
            const own = earned.filter((each) => each.account === account)
            const proven = own.filter(({ kind }) => kind === "leaf").length
            const paid = sum(
              credits.filter(({ args }) => args.account.toLowerCase() === account).map(({ args }) => args.amount)
            )
            console.log(`${account} has proven ${proven} of ${batches.length} batches, and earned ${paid} wei`)
            assert.isAbove(proven, 0)
            assert.strictEqual(paid, sum(own.map(({ amount }) => amount)))
          }
          checkRefusals(at, batches.at(-1))
        })
      }).pipe(Effect.onError(() => Effect.sync(() => console.error(said()))))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)

const verifierAbi = parseAbi([
  "struct Leaf { bytes32 blockHash; address prover; uint96 proverFees; uint64 proverGas; }",
  "function verify(address, bytes32, Leaf[], address[], bytes32[], bytes) view returns (bool)"
])

it.live("the stand-in verifier binds leaves and ancestry, and deploys on development chains only", () =>
  Effect.gen(function*() {
    const code = yield* compileContract(join(packageRoot, "examples/evm/keys/StandInVerifier.sol"))
    const [development, other] = yield* Effect.forEach(
      [31_337, 1],
      (chainId) =>
        Effect.map(
          Anvil.start({ port: 0, chainId }),
          ({ url }) => createPublicClient({ transport: http(url, { timeout: 60_000 }) })
        )
    )
    const refusal = yield* Effect.promise(() => other.call({ data: code }).then(() => "deployed", String))
    assert.include(refusal, slice(keccak256(toHex("ST3_DevelopmentOnly(uint256)")), 0, 4))

    const from = pad("0x01")
    const blockHash = pad("0x02")
    const prover = pad("0x03", { size: 20 })
    const seal = keccak256(
      encodePacked(["bytes32", "bytes32", "address", "uint96", "uint64"], [from, blockHash, prover, 5n, 6n])
    )
    const verify = (changes, ancestry = [], headers = []) => {
      const args = [
        prover,
        from,
        [{ blockHash, prover, proverFees: 5n, proverGas: 6n, ...changes }],
        [],
        ancestry,
        concat([seal, ...headers])
      ]
      return Effect.promise(() => development.readContract({ code, abi: verifierAbi, functionName: "verify", args }))
    }
    const [child, stranger] = [blockHash, from].map((parentHash) => pad(parentHash, { size: 320, dir: "right" }))
    assert.isTrue(yield* verify({}))
    assert.isFalse(yield* verify({ prover: pad("0x04", { size: 20 }) }))
    assert.isFalse(yield* verify({ proverFees: 6n }))
    assert.isTrue(yield* verify({}, [blockHashOf(child)], [child]))
    assert.isFalse(yield* verify({}, [blockHashOf(child)]))
    assert.isFalse(yield* verify({}, [blockHashOf(stranger)], [stranger]))
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
