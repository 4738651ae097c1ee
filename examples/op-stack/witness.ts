/**
 * Collects the input of SP1's program `op-evm` from the execution node and L1. The program trusts none of it.
 */
import { Effect, Option, Schema, Stream } from "effect"
import { fromRlp, type Hex, size, slice, toRlp } from "viem"
import { ExternalSort } from "../../src/platform/files/ExternalSort.ts"
import { ScratchFile } from "../../src/platform/files/ScratchFile.ts"
import { askRawBlock } from "../../src/rollup/sources/ByHash.ts"
import { evmPart } from "../../src/rollup/sources/EvmParts.ts"
import { askWitness, type WitnessedBlock, type WitnessPiece } from "../../src/rollup/sources/ExecutionWitness.ts"
import type { Call } from "../../src/rollup/sources/JsonRpc.ts"
import type { BlockId } from "../../src/rollup/sources/Source.ts"
import { Bytes, encodeHeader, frames, frameStart, JsonHeader } from "./encoding.ts"
import type { L1 } from "./l1.ts"
import { runReader } from "./nodes.ts"

const decodePart = Schema.decodeUnknownSync(Schema.Union([Bytes, JsonHeader]))

/**
 * Trie nodes, codes and headers, as the bytes that their hashes cover. In lower case, their digits sort as those do.
 */
const partsOf = ({ codes, headers, state }: WitnessPiece): ReadonlyArray<string> =>
  [state, codes, headers].flatMap((listed) => Object.values(listed ?? [])).map((json) => {
    const part = decodePart(json)
    return typeof part === "string" ? part.toLowerCase() : encodeHeader(part)
  })

const distinct = <E>(sorted: Stream.Stream<ReadonlyArray<string>, E>): Stream.Stream<ReadonlyArray<string>, E> =>
  Stream.mapAccum(sorted, () => "", (last, page) => {
    return [page.at(-1)!, [page.filter((part, i) => part !== (page[i - 1] ?? last))]]
  })

const attempt = <A>(read: () => Promise<A>): Effect.Effect<A, Error> =>
  Effect.tryPromise({ try: read, catch: (error) => error as Error })

const parentOf = ({ height, parentHash }: WitnessedBlock): BlockId => ({ height: height - 1, hash: parentHash })

const depositType = "0x7e"

interface Block {
  readonly header: Hex
  readonly transactions: ReadonlyArray<Hex>
  /** The hash of the L1 block from which it takes its deposits. */
  readonly origin: Hex
}

export class Witnesses {
  readonly #execution: Call
  readonly #l1: L1

  constructor(execution: Call, l1: L1) {
    this.#execution = execution
    this.#l1 = l1
  }

  /**
   * The frames that `Witness` in `examples/sp1/programs/op-evm/src/lib.rs` describes.
   *
   * @param folder for temporary files, because the witness may be too large for the memory
   */
  of(batch: ReadonlyArray<WitnessedBlock>, inbox: string, folder: string): Stream.Stream<Buffer, Error> {
    return Stream.unwrap(Effect.gen({ self: this }, function*() {
      const parent = yield* attempt(() => this.#block(parentOf(batch[0]!)))
      const blocks = yield* ScratchFile.in(folder)
      const parts = yield* ExternalSort.in(folder)
      let { origin } = parent
      for (const id of batch) {
        const block = yield* attempt(() => this.#block(id))
        const signed = block.transactions.filter((transaction) => !transaction.startsWith(depositType))
        const ofL1 = block.origin === origin ? [] : yield* attempt(() => this.#l1.block(block.origin))
        origin = block.origin
        yield* blocks.append(frames([[signed, ofL1]]))
        yield* this.#readParts(id, parts, folder)
      }
      const parentOrigin = yield* attempt(() => this.#l1.header(parent.origin))
      const toInbox = yield* attempt(() => this.#l1.headersAfter(origin, inbox))
      return Stream.make(frames([parent.header, parent.transactions, parentOrigin.rlp]), frameStart(blocks.size)).pipe(
        Stream.concat(blocks.chunks),
        Stream.concat(Stream.succeed(frames([toInbox]))),
        Stream.concat(Stream.map(distinct(parts.sorted), (page) => frames(page as ReadonlyArray<Hex>)))
      )
    }))
  }

  /** The bytes of L1's header and receipts that the program hashes for a block. */
  async l1BytesOf(id: WitnessedBlock): Promise<number> {
    const { origin } = await this.#block(id)
    if (id.height > 1 && (await this.#block(parentOf(id))).origin === origin) return 0
    return (await this.#l1.block(origin)).reduce((sum, part) => sum + size(part), 0)
  }

  /** The trie node, code or header with this hash. op-geth's witnesses leave some out. */
  async part(hash: Hex): Promise<Hex | null> {
    return Option.getOrNull(await runReader(evmPart(this.#execution, hash)))
  }

  #readParts(id: WitnessedBlock, parts: ExternalSort, folder: string): Effect.Effect<void, Error> {
    const pieces = Stream.unwrap(askWitness(this.#execution, id, { folder }))
    return Stream.runForEach(
      pieces,
      (piece) => Effect.flatMap(attempt(async () => partsOf(piece)), (found) => parts.add(found))
    )
  }

  async #block(id: BlockId): Promise<Block> {
    const raw = Schema.decodeUnknownSync(Bytes)(await runReader(askRawBlock(this.#execution, id)))
    const [header, listed] = fromRlp(raw) as [Array<Hex>, Array<Hex | Array<Hex>>]
    // A block's RLP has a legacy transaction as a list, and any other as bytes.
    const transactions = listed.map((transaction) => typeof transaction === "string" ? transaction : toRlp(transaction))
    if (transactions[0] === undefined)
      throw new Error(`block ${id.height} is the genesis, and op-evm must start after that`)
    const l1Info = fromRlp(slice(transactions[0], 1)).at(-1) as Hex
    return { header: toRlp(header), transactions, origin: slice(l1Info, 100, 132) }
  }
}
