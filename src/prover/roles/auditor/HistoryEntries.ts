/**
 * Turns proven pages of L1's events into the entries and tallies of `public/History.ts`. Pure.
 */
import { Result } from "effect"
import type { ProvenPage } from "../../../chains/l1/logs/VerifiedPages.ts"
import { afterEvents, type RunningTotals, tallyOf } from "../../../chains/l1/logs/Completeness.ts"
import type { Address } from "../../../domain/Hash.ts"
import type { Entry, TallyBefore } from "../../public/History.ts"

/** Whether an L1 block lies outside all of the page's ranges whose logs could not be verified. */
const isProvenIn = ({ unproven }: ProvenPage, block: number): boolean => {
  return !unproven.some(({ from, to }) => from <= block && block <= to)
}

/**
 * Returns a page's settlements and credits. All credits of an L1 block become one entry, its last, because an attacker
 * can split a payment of debts into thousands.
 */
export const entriesIn = (page: ProvenPage, account: Address): ReadonlyArray<Entry> => {
  const settlements: Array<Entry> = []
  const credits = new Map<number, Extract<Entry, { readonly _tag: "Credit" }>>()
  for (const event of page.events) {
    const { block: l1Block, blockHash: l1BlockHash, transaction } = event.at
    const place = { l1Block, l1BlockHash }
    const isProven = isProvenIn(page, l1Block)
    const nothing = { _tag: "Credit", ...place, earned: 0n, refunded: 0n, isComplete: true, isProven } as const
    if (event._tag === "StateUpdated") {
      const { from, submitter, to } = event
      const blocks = { firstBlock: from.number + 1, lastBlock: to.number, lastBlockHash: to.hash }
      settlements.push({ _tag: "Settlement", ...place, transaction, ...blocks, submitter })
    } else if (event._tag === "LogsSkipped") {
      credits.set(l1Block, { ...nothing, isComplete: false })
    } else if (event._tag === "Credited" && event.account === account) {
      const sum = credits.get(l1Block) ?? nothing
      const part = event.kind === "refund" ? "refunded" : "earned"
      credits.set(l1Block, { ...sum, [part]: sum[part] + event.amount })
    }
  }
  return [...settlements, ...credits.values()].toSorted((a, b) => a.l1Block - b.l1Block)
}

/**
 * Returns the tally before each block to which a cursor can point. Unproven credits are left out, because they would
 * mislead later proofs.
 */
export const talliesIn = (
  pages: ReadonlyArray<ProvenPage>,
  final: number,
  account: Address | undefined
): ReadonlyArray<TallyBefore> => {
  const tallies = new Map<number, TallyBefore>()
  for (const page of pages.filter(({ from }, index) => index === 0 || from <= final + 1)) {
    const note = (l1Block: number, count: RunningTotals): void => {
      const { credit, tip } = tallyOf(count)
      const isKnown = credit !== undefined && account !== undefined && isProvenIn(page, Math.min(l1Block, page.to))
      tallies.set(l1Block, { l1Block, ...tip && { tip: { ...tip } }, ...isKnown && { credit } })
    }
    let count = page.before
    if (page === pages[0]) note(page.from, count)
    for (const [block, events] of Map.groupBy(page.events, ({ at }) => at.block)) {
      if (block > final) break
      note(block, count)
      count = Result.getOrThrow(afterEvents(count, events, account))
    }
    if (final === page.to) note(final + 1, page.after)
    else if (final >= page.from && final < page.to) note(final + 1, count)
  }
  return [...tallies.values()]
}
