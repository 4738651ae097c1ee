/**
 * An EVM chain as the source, by Ethereum's JSON-RPC.
 */
import { Effect, Schema } from "effect"
import { toHex } from "viem/utils"
import { cappedGas } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { SourceRules } from "../../domain/source/SourceChain.ts"
import { temporaryDisk } from "../../platform/files/ScratchFolder.ts"
import { evmPart } from "./EvmParts.ts"
import { usageCounter } from "./EvmUsage.ts"
import { evmWitnessFiles } from "./EvmWitnessFile.ts"
import type { Call } from "./JsonRpc.ts"
import { behind, type NamedFinal, pruned, type Source, type SourceFault } from "./Source.ts"
import { sampleTracers } from "./TracerSamples.ts"

const Quantity = Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{1,64}$/i, { expected: "a hexadecimal number" }))

/** A chain without a state trie may have an empty root. */
const Hash = Schema.String.check(Schema.isPattern(/^0x([0-9a-f]{64})?$/i, { expected: "a hash of 32 bytes" }))
/** Normalizes a hash to 32 bytes in lowercase. An empty hash becomes zero. */
const wordOf = (hash: string): Bytes32 => `0x${hash.slice(2).toLowerCase().padStart(64, "0")}`

const EvmBlock = Schema.NullOr(Schema.Struct({
  number: Quantity,
  hash: Hash,
  parentHash: Hash,
  stateRoot: Hash,
  gasUsed: Quantity,
  gasLimit: Schema.optionalKey(Quantity),
  timestamp: Quantity
}))

const Hashes = Schema.NullOr(Schema.Struct({ hash: Hash, parentHash: Hash }))

const Numbered = Schema.NullOr(Schema.Struct({ number: Schema.NullOr(Quantity) }))

/** A transaction's receipt. That of a preconfirmed transaction has no block. */
const Receipt = Schema.NullOr(Schema.Struct({
  blockNumber: Schema.optionalKey(Schema.NullOr(Quantity)),
  blockHash: Schema.optionalKey(Schema.NullOr(Hash))
}))

/** What Besu, geth and older clients say in the place of null. */
const unknownTag = /unknown block|block not found|tag not supported|invalid (argument|param)/i

type Finality = Pick<SourceRules, "finality">

/** Fetches the final height by `source.finality`, with its anchor: the tag's block, or the head for a depth. */
const finalOf = (call: Call, { finality = "finalized" }: Finality): Effect.Effect<NamedFinal, SourceFault> =>
  Effect.gen(function*() {
    const [tag, depth] = typeof finality === "number" ? ["latest", finality] : [finality, 0]
    const block = yield* call(EvmBlock, "eth_getBlockByNumber", [tag, false]).pipe(
      Effect.catchIf(({ reason }) => unknownTag.test(reason), () => Effect.succeed(null))
    )
    if (block === null) {
      const cure = `If the chain has no such tag, set it to "latest" or to a depth`
      return yield* behind(`the node has no block with the tag "${tag}" of \`source.finality\`. ${cure}`)
    }
    const anchor = { height: Number(block.number), hash: wordOf(block.hash) }
    return { height: Math.max(anchor.height - depth, 0), anchor }
  })

/**
 * Makes a source that reads an EVM node.
 *
 * @param folder for temporary files
 */
export const evmSource = (call: Call, rules: Finality, folder: string = temporaryDisk()): Source => ({
  final: finalOf(call, rules),
  finalHeight: Effect.map(finalOf(call, rules), ({ height }) => height),

  head: Effect.flatMap(call(EvmBlock, "eth_getBlockByNumber", ["latest", false]), (block) => {
    if (block === null) return Effect.fail(behind("the node has no newest block"))
    return Effect.succeed({ height: Number(block.number), timestamp: BigInt(block.timestamp) })
  }),

  block: Effect.fnUntraced(function*(height) {
    const block = yield* call(EvmBlock, "eth_getBlockByNumber", [toHex(height), false])
    if (block === null) return yield* pruned(`the node lacks block ${height}`)
    return {
      height,
      hash: wordOf(block.hash),
      parentHash: wordOf(block.parentHash),
      stateRoot: wordOf(block.stateRoot),
      gas: cappedGas(BigInt(block.gasUsed)),
      timestamp: BigInt(block.timestamp)
    }
  }),

  hashes: Effect.fnUntraced(function*(height) {
    const block = yield* call(Hashes, "eth_getBlockByNumber", [toHex(height), false])
    if (block === null) return yield* pruned(`the node lacks block ${height}`)
    return { height, hash: wordOf(block.hash), parentHash: wordOf(block.parentHash) }
  }),

  findBlock: Effect.fnUntraced(function*(hash) {
    const block = yield* call(Numbered, "eth_getBlockByHash", [hash, false], { once: true })
    return block?.number ? Number(block.number) : undefined
  }),

  findTransaction: Effect.fnUntraced(function*(hash) {
    const receipt = yield* call(Receipt, "eth_getTransactionReceipt", [hash], { once: true })
    if (!receipt?.blockNumber || !receipt.blockHash) return undefined
    return { height: Number(receipt.blockNumber), hash: wordOf(receipt.blockHash) }
  }),

  usage: usageCounter(call),
  tracers: (counters) => sampleTracers(call, counters),
  gasLimit: Effect.map(call(EvmBlock, "eth_getBlockByNumber", ["latest", false]), (block) => {
    return block?.gasLimit === undefined ? undefined : Number(block.gasLimit)
  }),
  witness: evmWitnessFiles(call, folder),
  part: (hash) => evmPart(call, hash),
  evm: call
})
