/**
 * Collects the input of SP1's program `op-evm` from op-geth and L1. The program trusts none of it.
 */
import { Schema } from "effect"
import { hash as digest } from "node:crypto"
import { concat, fromRlp, type Hex, keccak256, size, slice, toHex, toRlp } from "viem"
import { bufferOf, Bytes, encodeHeader, type Frame, JsonHeader } from "./encoding.ts"
import type { L1 } from "./l1.ts"
import type { Call } from "./opChain.ts"

const ExecutionWitness = Schema.Struct({
  state: Schema.Array(Bytes),
  codes: Schema.Array(Bytes),
  headers: Schema.Array(JsonHeader)
})

const depositType = "0x7e"

/** op-geth stores code under the letter c and the hash. Only `--state.scheme hash` stores trie nodes under theirs. */
const codePrefix = "0x63"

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
      const { codes, headers, state } = await this.#execution(ExecutionWitness, "debug_executionWitness", toHex(height))
      for (const part of [...state, ...codes, ...headers.map(encodeHeader)]) {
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
    const lookups = [["debug_dbGet", hash], ["debug_dbGet", concat([codePrefix, hash])], ["debug_getRawHeader", hash]] as const
    for (const [method, key] of lookups) {
      const found = await this.#execution(Bytes, method, key).catch((error: Error) => {
        const reason = String(error.cause)
        if (/not found/i.test(reason) && !/method/i.test(reason)) return undefined
        throw error
      })
      if (found !== undefined && keccak256(found) === hash) return found
    }
    return null
  }

  async #block(height: number): Promise<Block> {
    const raw = await this.#execution(Bytes, "debug_getRawBlock", toHex(height))
    const [header, listed] = fromRlp(raw) as [Array<Hex>, Array<Hex | Array<Hex>>]
    // A block's RLP has a legacy transaction as a list, and any other as bytes.
    const transactions = listed.map((transaction) => typeof transaction === "string" ? transaction : toRlp(transaction))
    if (transactions[0] === undefined) throw new Error(`block ${height} is the genesis, and op-evm must start after that`)
    const l1Info = fromRlp(slice(transactions[0], 1)).at(-1) as Hex
    return { header: toRlp(header), transactions, origin: slice(l1Info, 100, 132) }
  }
}
