/**
 * An EVM chain as the source, by Ethereum's JSON-RPC.
 */
import { Duration, Effect, Schema, Stream } from "effect"
import { toHex } from "viem/utils"
import { Bytes32, HexBytes } from "../../domain/Hash.ts"
import type { SourceBlock, SourceRules } from "../../domain/source/SourceChain.ts"
import type { Call } from "./JsonRpc.ts"
import { behind, pruned, type Source, type SourceFault } from "./Source.ts"

const Quantity = Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{1,13}$/i, { expected: "a hexadecimal number" }))

const EvmBlock = Schema.NullOr(Schema.Struct({
  number: Quantity,
  hash: Bytes32,
  parentHash: Bytes32,
  stateRoot: Bytes32,
  gasUsed: Quantity,
  timestamp: Quantity
}))

const Unordered = Schema.NullOr(Schema.Array(HexBytes))

/** geth sends the headers as objects, and reth as RLP. */
const ExecutionWitness = Schema.Struct({
  headers: Schema.Array(Schema.Json),
  codes: Unordered,
  state: Unordered,
  keys: Schema.optionalKey(Unordered)
})

/** The node executes the block again. */
const witnessWithin = Duration.minutes(5)

/** geth lists the parts in another order each time. Sorted, they are the same bytes at every validator. */
const sorted = (parts: typeof Unordered.Type | undefined): ReadonlyArray<HexBytes> => (parts ?? []).toSorted()

const witnessOf = Effect.fnUntraced(function*(call: Call, at: SourceBlock): Effect.fn.Return<string, SourceFault> {
  const witness = yield* call(ExecutionWitness, "debug_executionWitness", [toHex(at.height)], witnessWithin)
  const block = yield* call(HexBytes, "debug_getRawBlock", [at.hash])
  const { codes, headers, keys, state } = witness
  return JSON.stringify({ block, witness: { headers, codes: sorted(codes), state: sorted(state), keys: sorted(keys) } })
})

export const evmSource = (call: Call, { finality = "finalized" }: SourceRules): Source => ({
  finalHeight: Effect.gen(function*() {
    const [tag, depth] = typeof finality === "number" ? ["latest", finality] : [finality, 0]
    const block = yield* call(EvmBlock, "eth_getBlockByNumber", [tag, false])
    if (block === null) return yield* behind(`the node has no block with the tag "${tag}" of \`source.finality\``)
    return Math.max(Number(block.number) - depth, 0)
  }),

  block: Effect.fnUntraced(function*(height) {
    const block = yield* call(EvmBlock, "eth_getBlockByNumber", [toHex(height), false])
    if (block === null) return yield* pruned(`the node lacks block ${height}`)
    const { gasUsed, hash, parentHash, stateRoot, timestamp } = block
    return { height, hash, parentHash, stateRoot, gas: BigInt(gasUsed), timestamp: BigInt(timestamp) }
  }),

  // A JSON list, of which only one block is in memory at a time.
  witness: (blocks) =>
    Stream.fromIterable(blocks).pipe(
      Stream.mapEffect((block) => witnessOf(call, block)),
      Stream.intersperseAffixes({ start: "[", middle: ",", end: "]" }),
      Stream.encodeText
    )
})
