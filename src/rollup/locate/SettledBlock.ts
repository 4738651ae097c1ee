/**
 * Decides which blocks of an L2 node L1 has settled. `lignum rpc`, `lignum locate` and `GET /locate` all use this rule.
 *
 * Take the newest header that an L1 block can open. Its `transactionsRoot` is the hash of an L2 block. If the node has
 * that block on its chain, then that block and all earlier ones of the chain are settled. A validator only supplies the
 * header, and cannot forge it, because L1 has its hash.
 *
 * Example: L1 can open the header of batch 8, which ends with block 492. The node rolls back to block 400, and makes
 * new blocks. It still finds the old block 492 by its hash, but its block 492 is another one. So the rule fails, and
 * nothing calls the new block 401 settled.
 */
import { Effect } from "effect"
import type { Header } from "../../domain/Block.ts"
import { behind, type BlockId, forked, type Source, type SourceFault } from "../sources/Source.ts"

/** Fetches the hash of the block at a height of the node's chain. Returns undefined if the node has no such block. */
export const fetchHashAt = (source: Source, height: number): Effect.Effect<string | undefined, SourceFault> =>
  (source.hashes ?? source.header ?? source.block)(height).pipe(
    Effect.map(({ hash }) => hash),
    Effect.catchIf(({ code }) => code === "SourcePruned" || code === "SourceBehind", () => Effect.undefined)
  )

/** Fails with the likely reason why the node's chain lacks a header's block. */
const explainMissingBlock = Effect.fnUntraced(function*(
  source: Source,
  { number, timestamp, transactionsRoot }: Header,
  hasOtherBlock: boolean
): Effect.fn.Return<never, SourceFault> {
  const problem = `the L2 node's chain lacks block ${transactionsRoot}, which L1 has settled with batch ${number}`
  const head = hasOtherBlock ? undefined : yield* source.head ?? Effect.undefined
  const hasLaterBlocks = hasOtherBlock || (head?.timestamp ?? 0n) > timestamp
  return yield* hasLaterBlocks
    ? forked(`${problem}. The node is on another fork. Trust none of its recent blocks, and ask the rollup's team`)
    : behind(`${problem}. The node is behind, or its chain has rolled back. Wait until it has that block`)
})

/**
 * Returns the node's newest settled block, given the newest header that L1 can open. Fails if the node's chain lacks
 * that header's block.
 *
 * @param heightHint the block's height, if known. Only an EVM node can do without. A false hint makes this fail
 */
export const findSettledBlock = Effect.fnUntraced(function*(
  source: Source,
  openHeader: Header,
  heightHint?: number
): Effect.fn.Return<BlockId, SourceFault> {
  const hash = openHeader.transactionsRoot
  const height = heightHint ?? (yield* source.findBlock?.(hash) ?? Effect.undefined)
  if (height === undefined) return yield* explainMissingBlock(source, openHeader, false)
  const hashOnChain = yield* fetchHashAt(source, height)
  if (hashOnChain !== hash) return yield* explainMissingBlock(source, openHeader, hashOnChain !== undefined)
  return { hash, height }
})
