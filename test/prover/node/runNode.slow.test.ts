// @module-tag realtime
/**
 * `lignum/prover`: a program runs a node for a counter rollup, which has its own proof system, in TypeScript or as a
 * command. The node proves the blocks and settles them on a real L1.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Context, Duration, Effect, FileSystem, Layer, Option, Redacted, Schema, Stream } from "effect"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import {
  createPublicClient,
  encodeAbiParameters,
  hexToString,
  http,
  parseAbiParameters,
  stringToHex,
  toFunctionSelector
} from "viem"
import { freshWorld, registerChain } from "../../../bench/L1World.ts"
import { l1Account, l1Accounts } from "../../../src/devnet/Chain.ts"
import { Header, poseidon2Node, ProverGas, toHex32 } from "../../../src/domain/index.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { Deployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { readVerifierCode, type VerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { devnetPriceRule } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { writePrivateFile } from "../../../src/platform/config/PrivateFile.ts"
import { NodeConfig, NodeConfigJson } from "../../../src/prover/node/NodeConfig.ts"
import {
  type BlockClaim,
  bundledProofs,
  type NodeOptions,
  ProofInvalid,
  ProofSystem,
  Prover,
  ProverFailed,
  ProvingFailed,
  runNode
} from "../../../src/prover/index.ts"
import { LedgerSource, LedgerUnavailable, serveLedger, writeDeployment } from "../../../src/rollup/index.ts"
import { hasPython } from "../../support/python.ts"
import { counterBlocks } from "../../proofs/counter.ts"
import { succeeds, until } from "../../support/until.ts"

const witnesses = counterBlocks(3n, 1n, 0n, 5n)
const genesis = witnesses[0]!.parent
const headers = [genesis, ...witnesses.map(({ header }) => header)]

/** A block's proof: everything that is needed to execute it again. */
const Execution = Schema.Struct({ counter: Schema.BigIntFromString, parent: Header, header: Header })
const Proof = Schema.fromJsonString(Schema.toCodecJson(Execution))
const decodeProof = Schema.decodeUnknownOption(Proof)

const rootOf = (counter: bigint) => toHex32(poseidon2Node([counter, 0n, 0n, 0n]))

/** Why an execution does not prove the claim, or undefined. */
const errorIn = (
  { blockHash, parentHash, proverFees, proverGas }: BlockClaim,
  { counter, header, parent }: typeof Execution.Type
) => {
  if (parent.hash !== parentHash || header.hash !== blockHash || header.parentHash !== parentHash)
    return "it is about other blocks"
  if (parent.stateRoot !== rootOf(counter) || header.stateRoot !== rootOf(counter + proverGas))
    return "the counter is wrong"
  return header.proverGasUsed === proverGas && header.proverFees === proverFees &&
      proverFees === proverGas * header.proverPrice
    ? undefined
    : "the fees are wrong"
}

const update = parseAbiParameters([
  "uint256 counter, Header[] headers",
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }"
])

const counterProofs = (verifyingKeys: ProofSystem["Service"]["verifyingKeys"]) =>
  Layer.effect(
    ProofSystem,
    bundledProofs({
      id: "counter",
      verifyingKeys,
      workers: 1,
      maxBlocks: 8,
      maxHeaders: 8,
      prove: Effect.fnUntraced(function*(claim, { data, header, parent }) {
        const execution = { counter: BigInt((data as { readonly counter: string }).counter), header, parent }
        const reason = errorIn(claim, execution)
        if (reason !== undefined)
          return yield* new ProvingFailed({ subject: `block ${header.number}`, reason, retry: false })
        return stringToHex(Schema.encodeSync(Proof)(execution))
      }),
      verify: Effect.fnUntraced(function*({ proof, statement }) {
        const execution = decodeProof(hexToString(proof))
        const reason = Option.isNone(execution) ? "it is no execution" : errorIn(statement, execution.value)
        if (reason !== undefined) return yield* new ProofInvalid({ reason })
      }),
      encode: ({ ancestry, blocks }) =>
        Effect.sync(() => {
          const [first, ...rest] = blocks.map(({ proof }) => Option.getOrThrow(decodeProof(hexToString(proof))))
          const chain = [first!.parent, first!.header, ...rest.map(({ header }) => header), ...ancestry]
          return encodeAbiParameters(update, [
            first!.counter,
            chain.map((header) => ({ ...header, number: BigInt(header.number) }))
          ])
        })
    })
  )

const ledger = Layer.succeed(LedgerSource, {
  genesis: Effect.succeed(genesis),
  blocks: (from) => Stream.concat(Stream.fromIterable(headers.slice(from)), Stream.never),
  witness: (number) =>
    Effect.mapError(
      Effect.fromNullishOr(witnesses[number - 1]),
      () => new LedgerUnavailable({ number, reason: "it is not made yet" })
    ),
  checkpoints: () => Stream.never
})

/** Runs the node as a layer until its service tells of the last block. Beside it runs a node of another account. */
const embedded = Effect.fnUntraced(function*(folder: string, config: NodeConfig, options: NodeOptions) {
  const fields = Schema.encodeSync(NodeConfig)(config)
  const nodeOf = (data: string, key: string) => {
    const l1 = { ...fields.l1, addressesFile: join(folder, "addresses.json"), keyFile: join(folder, key) }
    return Prover.layer({ ...fields, data: join(folder, data), l1 }, options)
  }
  yield* writePrivateFile(join(folder, "other.key"), l1Account(2).privateKey)
  const handlers = () => ["SIGINT", "SIGTERM"].map((signal) => process.listenerCount(signal))
  const before = handlers()
  const first = yield* Layer.build(nodeOf("data", "l1.key"))
  // The second one is built where the first one's layers are at hand, and must share none of them.
  const second = yield* Effect.provideContext(Layer.build(nodeOf("other", "other.key")), first)
  const provers = [first, second].map(Context.get(Prover))
  assert.deepStrictEqual(handlers(), before)
  for (const { account, events, status } of provers) {
    const hasTip = ({ data, event }) =>
      (event === "state" ? data.chain : event === "chain" ? data : null)?.tip.number === 4
    assert.isTrue(Option.isSome(yield* Stream.runHead(Stream.filter(events, hasTip))))
    assert.strictEqual((yield* status).node.account, account)
    yield* until("its planner has the strategy", status, { holds: ({ work }) => work?.hasCustomStrategy })
  }
  assert.notStrictEqual(provers[0].account, provers[1].account)
  for (const { earnings } of provers)
    yield* until("its books agree with L1", earnings, { holds: ({ audit }) => audit.agrees })

  const twice = yield* Effect.flip(Layer.build(nodeOf("data", "l1.key")))
  assert.instanceOf(twice, ProverFailed)
  assert.include(twice.message, "node.db")
}, Effect.scoped)

/**
 * Runs a node until it has settled all blocks.
 *
 * @param keys the folder that names L1's verifier
 */
const settleAll = Effect.fnUntraced(
  function*(
    keys: string,
    proving: { readonly keys?: string },
    options: (verifier: VerifierCode) => NodeOptions,
    runs = "runNode"
  ) {
    const fs = yield* FileSystem.FileSystem
    const folder = yield* fs.makeTempDirectoryScoped()
    const verifier = yield* readVerifierCode(keys)
    const world = yield* freshWorld("counter", genesis, 4, undefined, undefined, verifier)
    const { deployment, url } = world
    // The first update ends before its checkpoint's block, so its proof covers ancestry too.
    yield* registerChain(world, genesis, [headers[2]!, headers[4]!])

    yield* writeDeployment(join(folder, "addresses.json"), deployment)
    yield* fs.writeFileString(join(folder, "l1.key"), Redacted.value(l1Accounts.proverKey), { mode: 0o600 })
    const ledgerUrl = yield* serveLedger({ at: { host: "127.0.0.1", port: 0 } }).pipe(Effect.provide(ledger))
    const config = new NodeConfig({
      data: "data",
      api: { host: "127.0.0.1", port: 0 },
      rollup: {
        parameters: defaultParameters,
        price: devnetPriceRule,
        blockGas: ProverGas.make(10n),
        blockTime: Duration.seconds(6),
        checkpointInterval: 2,
        settlementGas: {
          update: 340_000n,
          block: 90_000n,
          checkpoint: 196_000n,
          blocksPerUpdate: 3,
          blocksPerCheckpoint: 2
        }
      },
      l1: {
        url,
        addressesFile: "addresses.json",
        keyFile: "l1.key",
        pollInterval: Duration.millis(100),
        confirmations: 1
      },
      ledger: { url: ledgerUrl },
      proving,
      settling: { blocksPerUpdate: 3, maxBlocks: 8, patience: Duration.seconds(1), profitableOnly: false }
    })
    yield* fs.writeFileString(join(folder, "node.json"), Schema.encodeSync(NodeConfigJson)(config))

    const node = runNode(join(folder, "node.json"), options(verifier))
    const client = createPublicClient({ transport: http(url) })
    const tip = Effect.promise(() =>
      client.readContract({ address: deployment.stateUpdate, abi: stateUpdateAbi, functionName: "tip" })
    )
    const settled = until("block 4 is settled", Effect.filterOrFail(tip, ([, number]) => number === 4n), succeeds)
    const [hash] = yield* runs === "runNode"
      ? Effect.raceFirst(settled, node)
      : Effect.andThen(embedded(folder, config, options(verifier)), settled)
    assert.strictEqual(hash, headers[4]!.hash)

    yield* writeDeployment(
      join(folder, "addresses.json"),
      new Deployment({ ...deployment, registry: deployment.vault })
    )
    assert.match((yield* Effect.flip(node)).message, /data has a prover's data of another rollup/)
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)

it.live("ST-3: two nodes in one process settle with a proof system and a strategy in TypeScript", () =>
  settleAll(fileURLToPath(new URL("../../../examples/python/keys", import.meta.url)), {}, ({ verifyingKeys }) => ({
    proofSystem: counterProofs(verifyingKeys),
    strategy: (jobs) => jobs.toReversed()
  }), "as layers"))

it.live.skipIf(!hasPython)(
  "ST-3: settles with the command that docs/rollup/proof-systems.md shows",
  () =>
    Effect.gen(function*() {
      const fs = yield* FileSystem.FileSystem
      const keys = yield* fs.makeTempDirectoryScoped()
      const text = yield* fs.readFileString(
        fileURLToPath(new URL("../../../docs/rollup/proof-systems.md", import.meta.url))
      )
      const files = [...text.matchAll(/^`([\w.]+)`:\n\n```\w+\n(.*?)^```$/gms)]
      assert.deepStrictEqual(files.map(([, name]) => name), ["manifest.json", "prove.py", "HashVerifier.sol"])
      for (const [, name, content] of files) yield* fs.writeFileString(join(keys, name!), content!)
      const offered = new Set()
      yield* settleAll(keys, { keys }, () => ({ strategy: (jobs) => jobs.filter(({ to }) => offered.add(to)) }))
      assert.includeMembers([...offered], [1, 2, 3, 4])

      const data = yield* compileContract(join(keys, "HashVerifier.sol"))
      const mainnet = createPublicClient({ transport: http((yield* Anvil.start({ port: 0, chainId: 1 })).url) })
      const refusal = yield* Effect.flip(Effect.tryPromise({ try: () => mainnet.call({ data }), catch: String }))
      assert.include(refusal, toFunctionSelector("ST3_DevelopmentOnly(uint256)"))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
