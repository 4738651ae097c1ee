/**
 * Reads the pages of `public/History.ts` from L1's logs, up to the block of the node's confirmed view.
 *
 * A provider may be behind, and one that has pruned its logs may answer with none. So a missing log proves nothing:
 * an entry is withdrawn only if L1 has another block in its place, and an old page counts only if older logs exist.
 */
import { Effect, Option, Stream } from "effect"
import { makeEventReader } from "../../../chains/l1/EventReader.ts"
import type { L1Event } from "../../../chains/l1/Events.ts"
import { type L1, L1Unavailable } from "../../../chains/l1/L1.ts"
import { logsReach } from "../../../chains/l1/LogDepth.ts"
import type { Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { replaceable } from "../../../chains/l1/view/Follower.ts"
import type { Address } from "../../../domain/Hash.ts"
import { retry } from "../../../platform/telemetry/Retry.ts"
import { CursorRefused, type Entry, HistoryGone, idOf, type Page, type Question } from "../../public/History.ts"
import { makeFinalBlock } from "./Finality.ts"

/** The most final L1 blocks in a page. */
const pageBlocks = 1_000

/** A block's credits are one entry, its last, because a stranger can split a payment of debts into thousands. */
const entriesIn = (events: ReadonlyArray<L1Event>, account: Address): ReadonlyArray<Entry> => {
  const settlements: Array<Entry> = []
  const credits = new Map<number, Extract<Entry, { readonly _tag: "Credit" }>>()
  for (const event of events) {
    const { block: l1Block, blockHash: l1BlockHash, transaction } = event.at
    const nothing = { _tag: "Credit", l1Block, l1BlockHash, earned: 0n, refunded: 0n, isComplete: true } as const
    if (event._tag === "StateUpdated") {
      const { from, submitter, to } = event
      const blocks = { firstBlock: from.number + 1, lastBlock: to.number, lastBlockHash: to.hash }
      settlements.push({ _tag: "Settlement", l1Block, l1BlockHash, transaction, ...blocks, submitter })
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

const foreignCursor = (): CursorRefused => new CursorRefused({ reason: "it is of another chain, rollup or account" })

const doubtful = (reason: string): L1Unavailable => new L1Unavailable({ operation: "eth_getLogs", reason })

/** Whether the logs have the updates of the view, and none beyond. The view is confirmed by the contracts' state. */
const fitsView = ({ entries, from, head }: Page, to: number, { tip, updates }: Rollup): boolean => {
  const hashes = entries.flatMap((entry) => entry._tag === "Settlement" ? [entry.lastBlockHash] : [])
  const expected = updates.filter(({ event }) => from <= event.at.block && event.at.block <= to)
  const endsWithView = [undefined, tip.hash, updates.at(-1)?.event.to.hash].includes(hashes.at(-1))
  return expected.every(({ event }) => hashes.includes(event.to.hash)) && (head === null || endsWithView)
}

export const makeHistory = Effect.fnUntraced(function*(l1: L1["Service"], view: RollupView["Service"]) {
  const subject = `${l1.chainId} ${l1.registry} ${l1.account}`
  const events = (from: number, to: number) => l1.events(from, to, ["StateUpdated", "Credited"])
  const { readAll } = makeEventReader({ latest: l1.latest, events })
  const finalBlock = yield* makeFinalBlock(l1)

  const isReplaced = Effect.fnUntraced(function*(number: number, hash: string) {
    const block = yield* l1.block(number)
    return Option.isSome(block) ? block.value.hash !== hash : yield* doubtful(`it has no block ${number}`)
  })

  const readPage = Effect.fnUntraced(function*(from: number, open: ReadonlyArray<Entry>) {
    const rollup = yield* view.present
    const head = rollup.block
    // Each new devnet has the addresses of the last one.
    const isAhead = l1.isDevelopment === true && from > head.number && from > (yield* l1.latest).number + 1
    if (isAhead) return yield* foreignCursor()
    const final = yield* finalBlock(head.number)
    if (final < 0 && from + pageBlocks < head.number) return yield* doubtful("its finalized block is unknown")
    const to = from + pageBlocks <= final ? from + pageBlocks - 1 : head.number
    const entries = entriesIn(yield* readAll(from, to), l1.account)
    const isKept = head.number - from < 2 * replaceable || (yield* logsReach(l1, from, head.number)).isEnough
    if (!isKept) return yield* new HistoryGone({ l1Block: from })

    const ids = new Set(entries.map(idOf))
    const withdrawn: Array<Entry> = []
    for (const entry of open.filter((each) => !ids.has(idOf(each)))) {
      // A crowded block that has become readable may have no credit for this account.
      const isVoid = entry._tag === "Credit" && !entry.isComplete && entry.l1Block <= to
      if (isVoid || (yield* isReplaced(entry.l1Block, entry.l1BlockHash))) withdrawn.push(entry)
      else if (entry.l1Block <= to) return yield* doubtful(`it lacks logs of block ${entry.l1Block}`)
    }
    if (yield* isReplaced(head.number, head.hash)) return yield* doubtful("L1 has reorganised")
    const end = { final: Math.min(final, to), head: to < head.number ? null : head.hash }
    const page: Page = { subject, from, entries, withdrawn, ...end }
    return fitsView(page, to, rollup) ? page : yield* doubtful("its updates are not those of the node's view")
  })

  return Effect.fnUntraced(function*({ head, place }: Question) {
    if (place !== null && place.subject !== subject) return yield* foreignCursor()
    const newer = Stream.filter(view.changes, ({ block }) => block.hash !== head)
    const { block } = Option.getOrThrow(yield* Stream.runHead(newer))
    const { from, open } = place ?? { from: Math.max(block.number - replaceable + 1, l1.deployedAt), open: [] }
    return yield* retry(readPage(from, open), {
      what: "read the settlements for a program",
      pause: { first: "250 millis", longest: "10 seconds" },
      alarm: () => undefined,
      while: (error) => error._tag === "L1Unavailable" && error.historyMissing !== true
    }).pipe(Effect.catchTag("L1Unavailable", () => new HistoryGone({ l1Block: from })))
  })
})
