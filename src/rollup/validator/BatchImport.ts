/**
 * Starts a new data folder with the batches of an old one, which a thief may have edited.
 *
 * When all validators move at once, no peer has the batches. Computing them again fails after a restart of the ledger,
 * after a late change of terms, and with a node that prunes. Reusing the old database would trust its terms,
 * checkpoints, totals and witnesses.
 *
 * So the validator takes the batches that L1's state confirms (`domain/source/Import.ts`), up to the settled one. It
 * takes a later one only if its node can no longer compute it. The node must have the block with which they end.
 */
import { Array, Effect } from "effect"
import type { L1, L1Unavailable } from "../../chains/l1/L1.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { Batch, BatchRules } from "../../domain/source/Batch.ts"
import { vouchedBatches } from "../../domain/source/Import.ts"
import type { Restart } from "../../domain/source/SourceChain.ts"
import { rulesAt } from "../../domain/source/Terms.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"
import { metered } from "../sources/Metered.ts"
import { behind, isGone, type Source, type SourceFault } from "../sources/Source.ts"
import type { KnownTerms } from "../terms/KnownTerms.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { blockIfAny } from "./BlockReader.ts"
import type { L1Follower } from "./L1Follower.ts"
import { compareWithNode } from "./NodeCheck.ts"
import type { OldBatches } from "./OldBatches.ts"
import { keptBatches } from "./PeerCopy.ts"

export interface ImportParts {
  readonly old: OldBatches
  readonly l1: Pick<L1["Service"], "stateAt">
  readonly follower: Pick<L1Follower, "present">
  readonly source: Source
  readonly store: BatchStore
  readonly rules: BatchRules
  readonly terms: Pick<KnownTerms, "changes">
  readonly restart: Restart | undefined
}

type Batches = ReadonlyArray<Batch>
type Asking<A> = Effect.fn.Return<A, SourceFault | L1Unavailable | StoreFault>

/** Reads the old folder's batches that L1's settled state or its checkpoints confirm. */
const readVouched = Effect.fnUntraced(function*({ l1, old, restart }: ImportParts, rollup: Rollup): Asking<Batches> {
  const { beyond, block, tip } = rollup
  const state = yield* l1.stateAt?.(block) ?? Effect.undefined
  if (state === undefined) return []
  const { debts, settledFees: fees, settledGas: gas, vault } = state
  // A restart that waits for its upgrade does not continue the settled batch.
  const first = restart !== undefined && restart.batch > tip.number ? restart.batch : rollup.behind.number - keptBatches
  const anchors = [
    { number: tip.number, hash: tip.hash, totals: { fees, gas } },
    ...beyond.map(({ checkpoint: { blockHash: hash, number, totals } }) => ({ number, hash, totals }))
  ].filter(({ number }) => number >= first)
  const file = yield* old.between(first, Math.max(tip.number, headOf(rollup).number))
  return vouchedBatches(file, { anchors, paid: fees - debts + vault.unallocated }).map((batch) => {
    const isRestart = batch.header.number === restart?.batch && batch.height === restart.height
    return isRestart ? { ...batch, from: batch.height } : batch
  })
})

/** Leaves out the unsettled batches that the node can compute. */
const upToComputable = Effect.fnUntraced(function*(
  { rules, source, terms }: ImportParts,
  chain: Batches,
  { final, tip }: Record<"final" | "tip", number>
): Asking<Batches> {
  for (const [i, { header, height }] of chain.entries()) {
    if (header.number < tip) continue
    const next = metered(source, rulesAt(rules, terms.changes, header.number + 1).schedule).block(height + 1)
    const goesOn = height >= final ||
      (yield* Effect.catchIf(Effect.as(next, true), isGone, () => Effect.succeed(false)))
    if (goesOn) return chain.slice(0, i + 1)
  }
  return chain
})

/**
 * Whether the node may really have pruned the last block of `parent`. It walks back from `child`, because a height that
 * was edited down to a pruned one would spare the child its check.
 */
const isPruned = Effect.fnUntraced(function*(source: Source, parent: Batch, child: Batch): Asking<boolean> {
  for (let height = child.height; height > parent.height; height--) {
    const block = yield* blockIfAny(source, height)
    if (block === undefined) break
    if (block.parentHash === parent.header.transactionsRoot) return height === parent.height + 1
  }
  return parent.height < child.height
})

/** Returns the batches to import, after checking them against L1 and the L2 node, or the reason why there are none. */
const chooseImportedBatches = Effect.fnUntraced(
  function*(parts: ImportParts): Asking<Array.NonEmptyReadonlyArray<Batch> | string> {
    const { follower, source } = parts
    const rollup = yield* follower.present
    const tip = rollup.tip.number
    const final = yield* source.finalHeight
    const [last, ...earlier] = (yield* upToComputable(parts, yield* readVouched(parts, rollup), { final, tip }))
      .toReversed()
    if (last === undefined) return `it lacks batch ${tip} as L1 has settled it, or the fees of its batches are unpaid`
    const unconfirmed = ({ header, height }: Batch): string =>
      `the L2 node does not confirm that batch ${header.number} ends with block ${height}`

    const verdict = yield* compareWithNode(source, final, last)
    if (verdict === "not yet") return yield* behind(`the L2 node has not finalized block ${last.height} yet`)
    const next = verdict === "no longer" ? yield* blockIfAny(source, last.height + 1) : undefined
    if (verdict !== "same" && next?.parentHash !== last.header.transactionsRoot) return unconfirmed(last)

    const chain: Array.NonEmptyArray<Batch> = [last]
    for (const batch of earlier) {
      const found = yield* compareWithNode(source, final, batch)
      const isNeeded = batch.header.number >= rollup.behind.number
      const holds = found === "same" ||
        (isNeeded && found === "no longer" && (yield* isPruned(source, batch, chain[0])))
      if (!holds) return isNeeded ? unconfirmed(batch) : chain
      chain.unshift(batch)
    }
    return chain
  }
)

/**
 * Imports the old folder's confirmed batches into the store, and retries while L1 or the L2 node fails. Only warns if
 * none is confirmed. Does nothing if the store already has the batch of a current checkpoint.
 */
export const importBatches = Effect.fnUntraced(function*(parts: ImportParts): Effect.fn.Return<void, StoreFault> {
  const { follower, old, store, terms } = parts
  const { behind } = yield* follower.present
  if (store.syncStatus.confirmed.header.number >= Math.max(behind.number, 1)) return
  const chain = yield* retryForever(chooseImportedBatches(parts), {
    what: `import the batches of ${old.path}`,
    pause: "5 seconds"
  })
  if (typeof chain === "string") {
    return yield* Effect.logWarning(
      `imports nothing from ${old.path}: ${chain}. The validator now asks its node and the other validators. ` +
        "If that fails, give --import-from a copy of another validator's folder, before you restart the ledger"
    )
  }
  // Terms that came after the batches would count as a late change, and replace some.
  yield* store.changeTerms(terms.changes, 0)
  yield* store.put(chain)
  const range = `${chain[0].header.number} to ${Array.lastNonEmpty(chain).header.number}`
  yield* Effect.logInfo(`has imported the batches ${range} from ${old.path}`)
})
