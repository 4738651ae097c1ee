/**
 * Reads a block's witness from an EVM node, at any size.
 *
 * Calls of large contracts make 42 bytes of witness for each gas, so any user can make the answer gigabytes long. Such
 * an answer goes to the disk as it comes, because geth ends it after 30 seconds, and is parsed from there.
 */
import { JSONParser } from "@streamparser/json"
import { Duration, Effect, Schema, type Scope, Stream } from "effect"
import { isHex, keccak256, toHex } from "viem/utils"
import type { SourceBlock } from "../../domain/source/SourceChain.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import type { WriteFailed } from "../../platform/files/HashedFile.ts"
import { ScratchFile } from "../../platform/files/ScratchFile.ts"
import { firstUnderstood, otherBlock } from "./ByHash.ts"
import type { Call } from "./JsonRpc.ts"
import { down, type SourceFault, unstorable } from "./Source.ts"

/**
 * A list of a witness's parts, or op-geth's map from their hashes. Only a prover reads the digits, and it checks them
 * by their hashes.
 */
const Unordered = Schema.NullOr(
  Schema.Union([Schema.Array(Schema.String), Schema.Record(Schema.String, Schema.String)])
)

/** A witness, or some of its parts. geth sends the headers as objects, and reth as RLP. */
export const WitnessPiece = Schema.Struct({
  headers: Schema.NullOr(Schema.Array(Schema.Json)),
  codes: Schema.optionalKey(Unordered),
  state: Unordered,
  keys: Schema.optionalKey(Unordered)
})
export type WitnessPiece = typeof WitnessPiece.Type

/** Together, the pieces have each part of the witness once. It can be read once. */
export type WitnessPieces = Stream.Stream<WitnessPiece, SourceFault>

export const partLists = ["codes", "state", "keys"] as const

export interface WitnessOptions {
  /** Where large answers are kept. */
  readonly folder: string
  /**
   * The number of overlapping requests. Each gets its share of the memory, and if there are several, none is retried.
   */
  readonly among?: number
}

/** The timeout of a witness request, for which the node executes the block again. */
const within = Duration.minutes(5)

/** The size in bytes up to which an answer is parsed in memory, which takes less CPU. */
const inMemory = 48e6

/** The bytes of JSON that the parser may hold. A contract's code has at most 128 KiB, and all headers about 500 KiB. */
const longestValue = 2 ** 24

/** Returns the `SourceDown` fault for a malformed answer to `debug_executionWitness`. */
export const wrongWitness = (reason: string): SourceFault =>
  down(`debug_executionWitness failed: a wrong answer: ${excerpt(reason)}`)
const decodeAnswer = Schema.decodeUnknownSync(Schema.Struct({ result: WitnessPiece }))

/** Each chunk gives a piece with the parts that end in it. The last piece has what is left: the headers. */
const parsePieces = (chunks: Stream.Stream<Uint8Array, WriteFailed>): WitnessPieces =>
  Stream.suspend(() => {
    const parser = new JSONParser({ paths: ["$", ...partLists.map((name) => `$.result.${name}.*`)] })
    const found: Record<string, Array<unknown>> = { codes: [], state: [], keys: [] }
    let rest: unknown
    let held = 0
    parser.onValue = ({ key, parent, stack, value }) => {
      if (parent === undefined) return void (rest = value)
      found[stack.at(-1)!.key!]!.push(value)
      held = 0
      if (Array.isArray(parent)) parent.pop()
      else delete parent[key!]
    }
    const parse = (chunk: Uint8Array): unknown => {
      held += chunk.length
      parser.write(chunk)
      if (held > longestValue)
        throw new Error(`a part or the headers exceed the limit of ${longestValue / 2 ** 20} MiB`)
      return { result: { headers: [], ...Object.fromEntries(partLists.map((name) => [name, found[name]!.splice(0)])) } }
    }
    const finish = (): unknown => {
      if (rest === undefined) throw new Error("the JSON has no end")
      return rest
    }
    const pieceOf = (answer: () => unknown): Effect.Effect<WitnessPiece, SourceFault> =>
      Effect.try({ try: () => decodeAnswer(answer()).result, catch: (error) => wrongWitness((error as Error).message) })
    return Stream.mapError(chunks, unstorable).pipe(
      Stream.mapEffect((chunk) => pieceOf(() => parse(chunk))),
      Stream.concat(Stream.fromEffect(pieceOf(finish)))
    )
  })

export type WitnessedBlock = Pick<SourceBlock, "hash" | "height" | "parentHash">

/** The methods that accept a block's hash: in geth from 1.17.2 on, in reth, and in geth before 1.17.2. */
const methodsByHash = ["debug_executionWitness", "debug_executionWitnessByBlockHash", "debug_executionWitnessByHash"]

const isNamedHeader = Schema.is(Schema.Struct({ hash: Schema.String }))

/** Returns the hash of a witness's header, given as RLP or as an object with `hash`. Otherwise undefined. */
const hashOfHeader = (header: Schema.Json): string | undefined =>
  isHex(header) ? keccak256(header) : isNamedHeader(header) ? header.hash.toLowerCase() : undefined

/**
 * Fails if a witness's headers have hashes, and none is that of the block's parent. A witness has only ancestors, so
 * this cannot tell two children of one parent apart.
 */
const expectParent = (block: WitnessedBlock, pieces: WitnessPieces): WitnessPieces =>
  Stream.tap(pieces, ({ headers }) => {
    const hashes = (headers ?? []).map(hashOfHeader).filter((hash) => hash !== undefined)
    const isOther = hashes.length > 0 && !hashes.includes(block.parentHash)
    return isOther ? Effect.fail(otherBlock("debug_executionWitness", block)) : Effect.void
  })

/**
 * Fetches a block's witness, by its hash unless the client accepts none. Succeeds once the whole answer has arrived.
 */
export const askWitness = Effect.fnUntraced(function*(
  call: Call,
  block: WitnessedBlock,
  { among = 1, folder }: WitnessOptions
): Effect.fn.Return<WitnessPieces, SourceFault, Scope.Scope> {
  const file = yield* ScratchFile.in(folder)
  const options = { within, once: among > 1, overflow: { file, above: inMemory / among } }
  const piecesOf = (whole: WitnessPiece | undefined): WitnessPieces =>
    whole === undefined ? Stream.ensuring(parsePieces(file.chunks), file.clear) : Stream.succeed(whole)
  const ask = (method: string, which: string): Effect.Effect<WitnessPieces, SourceFault> =>
    Effect.map(call(Schema.UndefinedOr(WitnessPiece), method, [which], options), piecesOf)
  return yield* firstUnderstood([
    ...methodsByHash.map((method) => () => ask(method, block.hash)),
    () => Effect.map(ask("debug_executionWitness", toHex(block.height)), (pieces) => expectParent(block, pieces))
  ]).pipe(Effect.onError(() => file.clear))
})
