/**
 * Computes a batch that ends early (CP-6), from the node's blocks and final L1 alone.
 */
import { Effect } from "effect"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { type Batch, type BatchRules, closeBatch, offerBlock, type OpenBatch } from "../../domain/source/Batch.ts"
import type { Cut } from "../../domain/source/OfferedCheckpoints.ts"
import { rulesAt } from "../../domain/source/Terms.ts"
import type { Source, SourceFault } from "../sources/Source.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { BlockReader } from "./BlockReader.ts"
import type { FinalSignal } from "./FinalSignal.ts"

export type CutFault = SourceFault | StoreFault | L1Unavailable

/** Undefined if the node's blocks give no such cut, or the store lacks the batch before. */
type Reading = Effect.Effect<Batch | undefined, CutFault>

export interface CutParts {
  /** The batch rules at deployment, before any change of terms. */
  readonly rules: BatchRules
  readonly source: Source
  readonly store: BatchStore
  readonly signal: FinalSignal
}

export class CutReader {
  readonly #parts: CutParts

  constructor(parts: CutParts) {
    this.#parts = parts
  }

  /** Computes the batch `number`, sealed early at the block `height`. */
  at({ height, number }: Cut): Reading {
    return this.#find(number, ({ last }) => last.height === height)
  }

  /**
   * Computes the early-sealed batch that matches a checkpoint. L1 has no heights, and empty blocks share state and gas,
   * so only the hash tells at which block it ends.
   */
  of({ blockHash, number, stateRoot }: Checkpoint): Reading {
    return this.#find(number, ({ last }) => last.stateRoot === stateRoot, blockHash)
  }

  /**
   * Adds final blocks to batch `number` until `mayEnd` holds and any given hash matches, and returns that cut.
   * Undefined if none does.
   */
  readonly #find = Effect.fnUntraced(function*(
    this: CutReader,
    number: number,
    mayEnd: (open: OpenBatch) => boolean,
    hash?: string
  ): Effect.fn.Return<Batch | undefined, CutFault> {
    const { signal, source, store } = this.#parts
    const [parent] = yield* store.at(number - 1)
    if (parent === undefined) return undefined
    const rules = rulesAt(this.#parts.rules, store.changes, number)
    const blocks = new BlockReader(source)
    const final = yield* source.finalHeight
    const start = { hash: parent.header.transactionsRoot, height: parent.height }
    let open: OpenBatch | undefined
    while ((open?.last ?? start).height < final) {
      const next = offerBlock(
        rules,
        parent.header,
        open,
        yield* blocks.after(open?.last ?? start, final, rules.schedule)
      )
      if (next.isComplete) return undefined
      open = next
      if (!mayEnd(open)) continue
      const batch = closeBatch(rules, parent, open, yield* signal.multiplier(parent.header, open.last.timestamp))
      if (batch.header.hash === (hash ?? batch.header.hash)) return { ...batch, isCut: true }
    }
    return undefined
  })
}
