/**
 * Compares stored batches with the chain that the validator's L2 node has now.
 */
import { Effect } from "effect"
import type { Batch } from "../../domain/source/Batch.ts"
import { inSeconds, type SourceBlock } from "../../domain/source/SourceChain.ts"
import { isGone, type Source, type SourceFault } from "../sources/Source.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"

/** What the node has in the place of a batch's last block. */
export type Verdict = "same" | "other" | "not yet" | "no longer"

/**
 * Compares a block with the one that the L2 node has at its height.
 *
 * @param final the height of the node's newest final block
 */
export const compareBlock = (
  source: Source,
  final: number,
  { hash, height, stateRoot, timestamp }: Pick<SourceBlock, "hash" | "height" | "stateRoot" | "timestamp">
): Effect.Effect<Verdict, SourceFault> =>
  (source.header ?? source.block)(Math.min(height, final)).pipe(
    Effect.map((block): Verdict => {
      // A lower block with a later time is of another chain, which may need months to reach the old height.
      if (height > final) return inSeconds(block).timestamp > timestamp ? "other" : "not yet"
      return block.hash === hash && block.stateRoot === stateRoot ? "same" : "other"
    }),
    Effect.catchIf(isGone, () => Effect.succeed<Verdict>(height > final ? "not yet" : "no longer"))
  )

/** Compares a batch's last block with the one that the L2 node has at its height. */
export const compareWithNode = (source: Source, final: number, batch: Batch): Effect.Effect<Verdict, SourceFault> => {
  const { stateRoot, timestamp, transactionsRoot: hash } = batch.header
  return compareBlock(source, final, { hash, height: batch.height, stateRoot, timestamp })
}

/**
 * Says why the node is of another chain altogether, as after a mistake in an address. A fork shares the rollup's first
 * block. A chain that has restarted from a new genesis lacks that block too, but has the one at which the ledger
 * restarted.
 */
export const whyOtherChain = Effect.fnUntraced(function*(
  source: Source,
  { genesis, syncStatus: { restarted } }: BatchStore
): Effect.fn.Return<string | undefined, SourceFault> {
  const final = yield* source.finalHeight
  for (const batch of restarted === undefined ? [genesis] : [genesis, restarted]) {
    if ((yield* compareWithNode(source, final, batch)) !== "other") return undefined
  }
  return `the rollup starts at block ${genesis.height} with the hash ${genesis.header.transactionsRoot}, which the node lacks`
})

/**
 * Returns the first batch at or after `from` that the node contradicts, or undefined. If `from` is beyond the newest
 * batch, it checks the newest one. A block's hash covers all before it, so this bisects.
 */
export const firstDropped = Effect.fnUntraced(function*(
  source: Source,
  store: BatchStore,
  from: number
): Effect.fn.Return<number | undefined, SourceFault | StoreFault> {
  const final = yield* source.finalHeight
  let high: number = store.syncStatus.newest.header.number
  let low = Math.min(Math.max(from, store.syncStatus.oldest), high)
  let first: number | undefined
  while (low <= high) {
    const middle = Math.floor((low + high) / 2)
    const [batch] = yield* store.at(middle)
    const verdict = batch && (yield* compareWithNode(source, final, batch))
    if (verdict === "other") first = middle
    if (verdict === "other" || verdict === "not yet") high = middle - 1
    else low = middle + 1
  }
  return first
})
