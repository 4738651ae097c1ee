/**
 * Reads L1's headers and receipts, as the bytes that Ethereum hashes.
 *
 * A witness has every header from its last origin to its `inbox`. If the batcher posts every five hours, hundreds of
 * batches need the same 1,500 headers. So this keeps them. A hash names one header for ever, even after a reorg.
 */
import { Schema } from "effect"
import type { Hex } from "viem"
import { encodeHeader, encodeReceipt, JsonHeader, JsonReceipt } from "./encoding.ts"
import type { Call } from "./opChain.ts"

/** These take about 40 MB, and cover four days. By default, a batcher has 3,600 blocks of L1 to post a block. */
const usualCapacity = 30_000

interface Header {
  readonly number: number
  readonly parentHash: Hex
  readonly rlp: Hex
}

export class L1 {
  readonly #call: Call
  readonly #capacity: number
  /** By hash. The one that was used longest ago comes first. */
  readonly #headers = new Map<string, Header>()

  constructor(call: Call, capacity: number = usualCapacity) {
    this.#call = call
    this.#capacity = capacity
  }

  async header(hash: string): Promise<Header> {
    const header = this.#headers.get(hash) ?? await this.#fetchHeader(hash)
    this.#headers.delete(hash)
    this.#headers.set(hash, header)
    if (this.#headers.size > this.#capacity) this.#headers.delete(this.#headers.keys().next().value!)
    return header
  }

  /** The headers after `origin` up to `last`, oldest first. */
  async headersAfter(origin: Hex, last: string): Promise<ReadonlyArray<Hex>> {
    const first = await this.header(origin)
    const headers: Array<Hex> = []
    let header = await this.header(last)
    while (header.number > first.number) {
      headers.push(header.rlp)
      header = await this.header(header.parentHash)
    }
    return headers.toReversed()
  }

  /** A block's header, and then its receipts. */
  async block(hash: Hex): Promise<ReadonlyArray<Hex>> {
    const header = await this.header(hash)
    const receipts = await this.#call(Schema.NullOr(Schema.Array(JsonReceipt)), "eth_getBlockReceipts", hash)
    if (receipts === null) throw new Error(`L1's node lacks the receipts of ${hash}. Name one that keeps them`)
    return [header.rlp, ...receipts.map(encodeReceipt)]
  }

  /** Checks the hash, because a wrong answer that is kept would spoil every later witness. */
  async #fetchHeader(hash: string): Promise<Header> {
    const header = await this.#call(Schema.NullOr(JsonHeader), "eth_getBlockByHash", hash, false)
    if (header === null) throw new Error(`L1's node lacks the block ${hash}. Name a node of op-node's own L1`)
    if (header.hash !== hash) throw new Error(`L1's node sends another block than ${hash}. Name another node`)
    return { number: Number(header.number), parentHash: header.parentHash, rlp: encodeHeader(header) }
  }
}
