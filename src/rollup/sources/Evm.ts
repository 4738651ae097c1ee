/**
 * An EVM chain as the source, by Ethereum's JSON-RPC.
 */
import { Duration, Effect, Option, Schema, Stream } from "effect"
import { toHex } from "viem/utils"
import { cappedGas } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { SourceBlock, SourceRules } from "../../domain/source/SourceChain.ts"
import { evmPart } from "./EvmParts.ts"
import { usageCounter } from "./EvmUsage.ts"
import type { Call } from "./JsonRpc.ts"
import { Overlap } from "./Overlap.ts"
import { behind, type NamedFinal, pruned, type Source, type SourceFault } from "./Source.ts"
import { sampleTracers } from "./TracerSamples.ts"

const Quantity = Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{1,64}$/i, { expected: "a hexadecimal number" }))

/** A chain without a state trie may have an empty root. */
const Hash = Schema.String.check(Schema.isPattern(/^0x([0-9a-f]{64})?$/i, { expected: "a hash of 32 bytes" }))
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

/** Only a prover reads the digits, and it checks them by their hashes. op-geth sends a map from those. */
const Unordered = Schema.NullOr(Schema.Union([Schema.Array(Schema.String), Schema.Record(Schema.String, Schema.String)]))

/** geth sends the headers as objects, and reth as RLP. */
export const ExecutionWitness = Schema.Struct({
  headers: Schema.NullOr(Schema.Array(Schema.Json)),
  codes: Schema.optionalKey(Unordered),
  state: Unordered,
  keys: Schema.optionalKey(Unordered)
})

/** The node executes the block again. */
const witnessWithin = Duration.minutes(5)

/** So many parts of a witness become one string. The whole witness may be too long for one. */
const partsAtOnce = 2_048

/** geth lists the parts in another order each time. Sorted, they are the same bytes at every validator. */
function* sortedList(name: string, unordered: typeof Unordered.Type | undefined): Generator<string> {
  const parts = Object.values(unordered ?? []).toSorted()
  yield `,"${name}":[`
  for (let at = 0; at < parts.length; at += partsAtOnce) {
    if (at > 0) yield ","
    yield JSON.stringify(parts.slice(at, at + partsAtOnce)).slice(1, -1)
  }
  yield "]"
}

/** One block's entry in the file. */
const witnessOf = Effect.fnUntraced(function*(call: Call, at: SourceBlock, once: boolean): Effect.fn.Return<Buffer, SourceFault> {
  const witness = yield* call(ExecutionWitness, "debug_executionWitness", [toHex(at.height)], { within: witnessWithin, once })
  const block = yield* call(Schema.String, "debug_getRawBlock", [toHex(at.height)])
  const start = `{"block":${JSON.stringify(block)},"witness":{"headers":${JSON.stringify(witness.headers ?? [])}`
  const lists = (["codes", "state", "keys"] as const).flatMap((name) => [...sortedList(name, witness[name])])
  return Buffer.concat([start, ...lists, "}}"].map((text) => Buffer.from(text)))
})

const affixes = { start: Buffer.from("["), middle: Buffer.from(","), end: Buffer.from("]") }

/** A JSON list, of which only a few blocks are in memory at a time. */
const witnessesBy = (call: Call): NonNullable<Source["witness"]> => {
  const overlap = new Overlap({ most: 8, bytes: 32e6 })
  const next = Effect.fnUntraced(function*(left: ReadonlyArray<SourceBlock>) {
    const some = left.slice(0, overlap.width)
    const ask = (block: SourceBlock) => Effect.option(witnessOf(call, block, true))
    const answers = some.length > 1 ? yield* Effect.forEach(some, ask, { concurrency: "unbounded" }) : [Option.none()]
    const entries = yield* Effect.forEach(answers, (answer, i) => {
      if (Option.isSome(answer)) return Effect.succeed(answer.value)
      // The load may have been the cause, so the block is asked for alone.
      overlap.fail()
      return witnessOf(call, some[i]!, false)
    })
    for (const { length } of entries) overlap.succeed(length)
    return [entries, entries.length < left.length ? Option.some(left.slice(entries.length)) : Option.none()] as const
  })
  return (blocks) => Stream.intersperseAffixes(Stream.paginate(blocks, next), affixes)
}

/** What Besu, geth and older clients say in the place of null. */
const unknownTag = /unknown block|block not found|tag not supported|invalid (argument|param)/i

const finalOf = (call: Call, { finality = "finalized" }: SourceRules): Effect.Effect<NamedFinal, SourceFault> =>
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

export const evmSource = (call: Call, rules: SourceRules): Source => ({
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

  usage: usageCounter(call),
  tracers: (counters) => sampleTracers(call, counters),
  gasLimit: Effect.map(call(EvmBlock, "eth_getBlockByNumber", ["latest", false]), (block) => {
    return block?.gasLimit === undefined ? undefined : Number(block.gasLimit)
  }),
  witness: witnessesBy(call),
  part: (hash) => evmPart(call, hash),
  evm: call
})
