/**
 * Collects the input of SP1's program `op-evm` from the execution node and L1. The program trusts none of it.
 */
import { Option, Schema } from "effect"
import { hash as digest } from "node:crypto"
import { fromRlp, type Hex, size, slice, toHex, toRlp } from "viem"
import { ExecutionWitness } from "../../src/rollup/sources/Evm.ts"
import { evmPart } from "../../src/rollup/sources/EvmParts.ts"
import type { Call } from "../../src/rollup/sources/JsonRpc.ts"
import { bufferOf, Bytes, encodeHeader, type Frame, JsonHeader } from "./encoding.ts"
import type { L1 } from "./l1.ts"
import { runReader, withPromises } from "./nodes.ts"

const decodePart = Schema.decodeUnknownSync(Schema.Union([Bytes, JsonHeader]))

/** Trie nodes, codes and headers, as the bytes that their hashes cover. */
const partsOf = ({ codes, headers, state }: typeof ExecutionWitness.Type): ReadonlyArray<Hex> =>
  [state, codes, headers].flatMap((listed) => Object.values(listed ?? [])).map((json) => {
    const part = decodePart(json)
    return typeof part === "string" ? part : encodeHeader(part)
  })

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

  /** The frames that `Witness` in `examples/sp1/programs/op-evm/src/lib.rs` describes. */
  async of(from: number, to: number, inbox: string): Promise<ReadonlyArray<Frame>> {
    const parent = await this.#block(from - 1)
    const blocks: Array<Frame> = []
    // A set of the parts themselves could take hours, because V8 hashes a long string only by its length.
    const parts = new Map<string, Buffer>()
    let { origin } = parent
    for (let height = from; height <= to; height++) {
      const block = await this.#block(height)
      const signed = block.transactions.filter((transaction) => !transaction.startsWith(depositType))
      blocks.push([signed, block.origin === origin ? [] : await this.#l1.block(block.origin)])
      origin = block.origin
      const witness = await withPromises(this.#execution)(ExecutionWitness, "debug_executionWitness", toHex(height))
      for (const part of partsOf(witness)) {
        parts.set(digest("sha256", part), bufferOf(part))
      }
    }
    const parentOrigin = await this.#l1.header(parent.origin)
    const toInbox = await this.#l1.headersAfter(origin, inbox)
    const sorted = [...parts.values()].toSorted(Buffer.compare)
    return [parent.header, parent.transactions, parentOrigin.rlp, blocks, toInbox, ...sorted]
  }

  /** The bytes of L1's header and receipts that the program hashes for a block. */
  async l1BytesOf(height: number): Promise<number> {
    const { origin } = await this.#block(height)
    if (height > 1 && (await this.#block(height - 1)).origin === origin) return 0
    return (await this.#l1.block(origin)).reduce((sum, part) => sum + size(part), 0)
  }

  /** The trie node, code or header with this hash. op-geth's witnesses leave some out. */
  async part(hash: Hex): Promise<Hex | null> {
    return Option.getOrNull(await runReader(evmPart(this.#execution, hash)))
  }

  async #block(height: number): Promise<Block> {
    const raw = await withPromises(this.#execution)(Bytes, "debug_getRawBlock", toHex(height))
    const [header, listed] = fromRlp(raw) as [Array<Hex>, Array<Hex | Array<Hex>>]
    // A block's RLP has a legacy transaction as a list, and any other as bytes.
    const transactions = listed.map((transaction) => typeof transaction === "string" ? transaction : toRlp(transaction))
    if (transactions[0] === undefined) throw new Error(`block ${height} is the genesis, and op-evm must start after that`)
    const l1Info = fromRlp(slice(transactions[0], 1)).at(-1) as Hex
    return { header: toRlp(header), transactions, origin: slice(l1Info, 100, 132) }
  }
}
