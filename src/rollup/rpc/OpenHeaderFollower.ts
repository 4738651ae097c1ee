/**
 * Follows the newest header that L1's block of one tag can open.
 */
import { Effect } from "effect"
import {
  fetchL1Block,
  findOpenHeader,
  type HeaderUnavailable,
  type L1Block,
  type OpenHeaderOptions
} from "../../chains/OpenHeader.ts"
import type { Header } from "../../domain/Block.ts"

export interface OpenHeaderReading {
  readonly l1Block: L1Block
  /** Undefined if that block can open no header. */
  readonly header: Header | undefined
}

/**
 * Returns a newer reading, or the previous one if L1's tag has not moved. That costs one request.
 *
 * A provider that returns an older block is stale, and changes nothing, unless a reorg has replaced the previous block.
 */
export const readOpenHeader = Effect.fnUntraced(function*(
  options: OpenHeaderOptions,
  previous: OpenHeaderReading | undefined
): Effect.fn.Return<OpenHeaderReading, HeaderUnavailable> {
  const l1Block = yield* fetchL1Block(options)
  if (previous !== undefined && l1Block.number <= previous.l1Block.number) {
    const { hash, number } = previous.l1Block
    const current = l1Block.number === number ? l1Block : yield* fetchL1Block(options, number)
    if (current.hash === hash) return previous
  }
  return { l1Block, header: yield* findOpenHeader(options, l1Block.number) }
})
