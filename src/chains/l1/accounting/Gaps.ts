/**
 * Collects what a prover's books lack, and says so in sentences.
 */
import { countOf } from "../../../domain/CountText.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import type { AccountPage } from "./AccountPages.ts"

export const unloggedEntries = "transfers, and the gas of reverts, lost races and cancellations"

/** Collects the entries and balances that a statement could not read. */
export class Gaps {
  readonly skippedBlocks: Array<number> = []
  receipts = 0
  readonly #others = new Set<string>()
  #unproven: { readonly from: number; readonly to: number } | undefined
  #withoutStates: BlockRange | undefined

  /** Records a sentence about something that the statement lacks. A repeated sentence is kept once. */
  note(sentence: string): void {
    this.#others.add(sentence)
  }

  /** Records a page's skipped blocks, and extends the range of blocks whose credits could not be verified. */
  notePage({ events, unproven }: AccountPage): void {
    for (const { _tag, at } of events) if (_tag === "LogsSkipped") this.skippedBlocks.push(at.block)
    for (const { from, to } of unproven) this.#unproven = { from: this.#unproven?.from ?? from, to }
  }

  /** Notes blocks whose balances an archive has kept failing to give. */
  noteStatesMissing({ from, to }: BlockRange): void {
    this.#withoutStates = { from: this.#withoutStates?.from ?? from, to }
  }

  /**
   * Returns one sentence for each thing that the statement lacks.
   *
   * @param providers how many were asked
   */
  sentences(providers: number): ReadonlyArray<string> {
    const { receipts, skippedBlocks } = this
    const blocks = countOf(skippedBlocks.length, "L1 block")
    const word = providers > 1 ? "are only compared between the providers" : "are one provider's word"
    const unproven = this.#unproven
    const withoutStates = this.#withoutStates
    return [
      skippedBlocks.length > 0 &&
      `the single credits of ${blocks}, from block ${skippedBlocks[0]} on: the provider does not return so many logs`,
      receipts > 0 && `the gas of up to ${countOf(receipts, "transaction")}: the provider gives no receipt`,
      unproven !== undefined &&
      `a proof for the credits from L1 block ${unproven.from} to ${unproven.to}, which ${word}`,
      withoutStates !== undefined &&
      `some ${unloggedEntries}, in L1 blocks ${withoutStates.from} to ${withoutStates.to}: the provider has the ` +
        "state before them, but kept failing for a later one, so run this again",
      ...this.#others
    ].filter((sentence) => sentence !== false)
  }
}
