/**
 * Lets a validator start at L1's newest checkpoint, when its node lacks the blocks before.
 *
 * Other validators have the batches, and need not be trusted. The checkpoint fixes the last header
 * and the totals, and each header fixes its parent. No header states a height, so the validator's own
 * node confirms the last one.
 */
import { Duration, Effect, Result, Schema } from "effect"
import type { HttpClient } from "effect/http"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { Batch } from "../../domain/source/Batch.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import type { Source } from "../sources/Source.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import { compareWithNode } from "./NodeCheck.ts"
import { askHedged } from "../../chains/ledger/Hedging.ts"

type Chain = readonly [Batch, ...ReadonlyArray<Batch>]
type Refusal = { readonly reason: string }

export interface CopyParts {
  readonly peers: () => ReadonlyArray<string>
  readonly source: Source
  readonly store: BatchStore
}

/**
 * The number of settled batches that a validator keeps. Provers still need them for redundant proofs, and after L1's
 * reorgs.
 */
export const keptBatches = 1_000

/** The time after which the next peer is asked as well. */
const peerPatience = Duration.seconds(10)

const Page = Schema.NonEmptyArray(Batch)

/**
 * The retries for every page after the first. A copy needs many pages, so a peer that has sent one gets further
 * attempts.
 */
const repeats = { what: "copy batches from a validator", pause: "200 millis", times: 3 } as const

/** Downloads the batches from `first` to `last` from a peer. A peer that started late itself begins after `first`. */
const download = Effect.fnUntraced(function*(
  peer: string,
  first: number,
  last: number
): Effect.fn.Return<ReadonlyArray<Batch>, Refusal, HttpClient.HttpClient> {
  const all: Array<Batch> = []
  for (let next = first; next <= last;) {
    const page = askJson(peer, `batches?from=${next}`, Page)
    for (const batch of yield* next === first ? page : retry(page, repeats)) {
      if (batch.header.number < next) return yield* Effect.fail({ reason: "its batches are out of order" })
      if (batch.header.number <= last) all.push(batch)
      next = batch.header.number + 1
    }
  }
  return all
})

/**
 * Drops the batches before the last restart. It may have raised the totals, so they cannot be checked, and no prover
 * needs them.
 */
const sinceRestart = (batches: ReadonlyArray<Batch>): ReadonlyArray<Batch> =>
  batches.slice(Math.max(batches.findLastIndex(({ from }) => from !== undefined), 0))

/** Whether the batches form a chain, with consistent totals and heights, that ends at the checkpoint. */
const leadsTo = (batches: ReadonlyArray<Batch>, { blockHash, totals }: Checkpoint): batches is Chain => {
  let due = { hash: blockHash, ...totals, below: Infinity }
  for (const { from, header, height, totals: { fees, gas } } of batches.toReversed()) {
    if (header.hash !== due.hash || fees !== due.fees || gas !== due.gas || height >= due.below) return false
    // A chain that restarts may count its heights anew.
    const below = from === undefined ? height : Infinity
    due = { hash: header.parentHash, fees: fees - header.proverFees, gas: gas - header.proverGasUsed, below }
  }
  return batches.length > 0
}

/** Whether the L2 node has a batch's last block, or at least its child. */
const canContinueFrom = Effect.fnUntraced(function*(source: Source, batch: Batch): Effect.fn.Return<boolean, Refusal> {
  const verdict = yield* compareWithNode(source, yield* source.finalHeight, batch)
  if (verdict !== "no longer") return verdict === "same"
  return (yield* source.block(batch.height + 1)).parentHash === batch.header.transactionsRoot
})

/**
 * Downloads a peer's batches up to L1's head, and checks them against that checkpoint and the L2 node. Times out after
 * two minutes.
 */
const copyFrom = Effect.fnUntraced(function*(
  peer: string,
  { source }: CopyParts,
  first: number,
  head: Checkpoint
): Effect.fn.Return<Chain, Refusal, HttpClient.HttpClient> {
  // The last batch comes first, because it shows cheaply whether the node can continue from there.
  const last = yield* download(peer, head.number, head.number)
  if (!leadsTo(last, head)) return yield* Effect.fail({ reason: "it has another batch than L1" })
  const isUsable = yield* canContinueFrom(source, last[0])
  if (!isUsable) return yield* Effect.fail({ reason: `the node has another block ${last[0].height}` })
  const chain = sinceRestart([...yield* download(peer, first, head.number - 1), ...last])
  return leadsTo(chain, head) ? chain : yield* Effect.fail({ reason: "its batches do not lead to L1's checkpoint" })
}, Effect.timeoutOrElse({ duration: "2 minutes", orElse: () => Effect.fail({ reason: "it is too slow" }) }))

/**
 * Copies the batches up to L1's head checkpoint from the first peer that has them. Does nothing if the store has that
 * batch, or no peer helps.
 */
export const copyFromPeers = Effect.fnUntraced(function*(
  parts: CopyParts,
  rollup: Pick<Rollup, "behind" | "beyond">
): Effect.fn.Return<void, StoreFault, HttpClient.HttpClient> {
  const { peers, store } = parts
  const head = headOf(rollup)
  const first = Math.max(store.syncStatus.confirmed.header.number + 1, rollup.behind.number - keptBatches)
  if (first > head.number || peers().length === 0) return
  const ask = (peer: string) => {
    const { host } = new URL(peer)
    return copyFrom(peer, parts, first, head).pipe(
      Effect.map((chain) => ({ chain, host })),
      Effect.tapError(({ reason }) => Effect.logDebug(`cannot copy batches from ${host}: ${reason}`))
    )
  }
  const copy = yield* Effect.result(askHedged(peers(), ask, peerPatience))
  if (Result.isFailure(copy)) return
  const { chain, host } = copy.success
  yield* store.put(chain)
  yield* Effect.logInfo(`starts at L1's checkpoint of batch ${head.number}, with earlier batches from ${host}`)
})
