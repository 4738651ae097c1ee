/**
 * Records a block's progress as a trace: from the ledger through proof and settlement to the claim of its reward.
 *
 * The trace's id is the second half of the block's hash. So hosts and provers that do not know each other add to the
 * same trace, and an operator finds a block's trace by its hash. OpenTelemetry asks for ids that are unique and evenly
 * distributed, and hashes are both.
 */
import { Clock, Context, Effect } from "effect"
import type { BlockHash } from "../../domain/Hash.ts"

/** What a block can reach, in the usual order. Each is the name of a span that ends when the block has reached it. */
export type Stage =
  /** A planner has read the block from the ledger. */
  | "seen"
  /** The planner has requested a proof. */
  | "planned"
  /** A host has made a proof. */
  | "proven"
  /** The proof was sent to other provers. */
  | "published"
  /** Another prover has accepted the proof. */
  | "received"
  /** L1 has a checkpoint of the block. */
  | "registered"
  /** The update that settles the block is complete. */
  | "assembled"
  /** L1 has the update's transaction. */
  | "sent"
  | "included"
  /** The transaction has as many confirmations as the operator wants. */
  | "confirmed"
  /** The operator's reward was paid out. */
  | "claimed"

export interface Span {
  readonly stage: Stage
  readonly block: BlockHash
  /** Milliseconds since 1970. */
  readonly start: number
  readonly end: number
  readonly facts: Readonly<Record<string, string | number>>
}

/** The function that queues a span for export. Undefined by default, so that blocks are not traced. */
export const SpanSink = Context.Reference<((span: Span) => void) | undefined>("lignum/SpanSink", {
  defaultValue: () => undefined
})

/**
 * Adds a span to the trace of each of these blocks, which have just reached a stage.
 *
 * @param since when the work on it began, in milliseconds since 1970. By default it took no time.
 */
export const recordStage = (
  stage: Stage,
  blocks: ReadonlyArray<BlockHash>,
  since?: number,
  facts: Span["facts"] = {}
): Effect.Effect<void> =>
  Effect.flatMap(SpanSink, (add) =>
    add === undefined ? Effect.void : Effect.map(Clock.currentTimeMillis, (end) => {
      // L1's clock and the ledger's may be ahead of this machine's.
      for (const block of blocks) add({ stage, block, start: Math.min(since ?? end, end), end, facts })
    }))
