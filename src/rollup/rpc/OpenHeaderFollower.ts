/**
 * Follows the newest header that L1's block of one tag can open.
 */
import { Effect } from "effect"
import {
  fetchL1Block,
  type HeaderUnavailable,
  type L1Block,
  type OpenHeaderOptions,
  type OpenHeaderSearch,
  searchOpenHeader
} from "../../chains/OpenHeader.ts"
import type { Header } from "../../domain/Block.ts"

export interface OpenHeaderReading extends OpenHeaderSearch {
  readonly l1Block: L1Block
}

/**
 * Returns a newer reading, or the previous one if L1's tag has not moved. That costs one request.
 *
 * A provider that returns an older block is stale, and changes nothing, unless a reorg has replaced the previous block.
 * A reading for which a header was unavailable is made again, even if the tag has not moved.
 *
 * @param known headers that no server has to supply
 */
export const readOpenHeader = Effect.fnUntraced(function*(
  options: OpenHeaderOptions,
  previous: OpenHeaderReading | undefined,
  known: ReadonlyArray<Header> = []
): Effect.fn.Return<OpenHeaderReading, HeaderUnavailable> {
  let l1Block = yield* fetchL1Block(options)
  if (previous !== undefined && l1Block.number <= previous.l1Block.number) {
    const { hash, number } = previous.l1Block
    const current = l1Block.number === number ? l1Block : yield* fetchL1Block(options, number)
    if (current.hash === hash && previous.unavailable === undefined) return previous
    if (current.hash === hash) l1Block = previous.l1Block
  }
  return { l1Block, ...yield* searchOpenHeader(options, l1Block.number, known) }
})
