/**
 * The history of a node's settlements and credits: the pages in which the node reads it from L1, and the events that a
 * program makes of them. The node stores nothing for a reader, so any host can answer, at any time.
 *
 * A block number would not do as a cursor: after a reorganisation, L1 no longer shows what the reader was told. So the
 * cursor also has the entries that are not final yet, and each page is compared with them. And it has what L1 held
 * at its block, so that a gap right after it shows.
 *
 * Example: a reader stops after the settlement of blocks 1 to 4 was `new`. L1 replaces that block, and includes the
 * update again. From its cursor, the reader gets the first one as `withdrawn`, and the second as `new`, then `final`.
 */
import { Duration, Effect, Equal, Option, Schema, Stream, Struct } from "effect"
import { Rpc } from "effect/rpc"
import { Address, BlockHash, Bytes32, TransactionHash } from "../../domain/Hash.ts"
import { Deadline } from "../rpc/Deadline.ts"

const Natural = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

const onL1 = { l1Block: Natural, l1BlockHash: Bytes32 }

/** An update by any prover. It has settled the rollup's blocks from `firstBlock` to `lastBlock`. */
const Settlement = Schema.TaggedStruct("Settlement", {
  ...onL1,
  transaction: TransactionHash,
  firstBlock: Natural,
  lastBlock: Natural,
  lastBlockHash: BlockHash,
  submitter: Address
})

/** All that one L1 block has credited to the node's account, in wei. */
const Credit = Schema.TaggedStruct("Credit", {
  ...onL1,
  /** Without refunds of gas. */
  earned: Schema.BigIntFromString,
  refunded: Schema.BigIntFromString,
  /** False if the block has too many logs to read. Both amounts are then 0, and the credit is unknown. */
  isComplete: Schema.Boolean,
  /**
   * Whether the account's claims or its stored credit confirm the amounts. Otherwise they are the providers' unverified
   * response.
   */
  isProven: Schema.optionalKey(Schema.Boolean)
})

export const Entry = Schema.Union([Settlement, Credit])
export type Entry = typeof Entry.Type

/** Returns an entry's id. A transaction that L1 includes again in another block has another one. */
export const idOf = (entry: Entry): string => {
  return `${entry.l1BlockHash} ${entry._tag === "Settlement" ? entry.lastBlock : "credit"}`
}

/** Whether two entries are equal, apart from `isProven`. */
export const isSameEntry = (one: Entry, other: Entry): boolean => {
  return Equal.equals({ ...one, isProven: true }, { ...other, isProven: true })
}

/** The contracts' totals before a block, as far as they are confirmed (`chains/l1/logs/Completeness.ts`). */
const Tally = Schema.Struct({
  tip: Schema.optionalKey(Schema.Struct({ number: Schema.Int, hash: Schema.optional(Schema.String) })),
  credit: Schema.optionalKey(Schema.BigIntFromString)
})

const TallyBefore = Schema.Struct({ l1Block: Natural, ...Tally.fields })
export type TallyBefore = typeof TallyBefore.Type

/** Where a reader is. */
const Place = Schema.Struct({
  /** Identifies the chain, the rollup and the account. */
  subject: Schema.String,
  /** The first L1 block that the reader has not finished. */
  from: Natural,
  /** The entries that it knows, and that are not final yet. */
  open: Schema.Array(Entry),
  /** The contracts' totals before the block `from`. */
  before: Schema.optionalKey(Tally)
})

export const Page = Schema.Struct({
  subject: Schema.String,
  from: Natural,
  /** From that block on, in L1's order. */
  entries: Schema.Array(Entry),
  /** The open entries that L1 does not have. */
  withdrawn: Schema.Array(Entry),
  /** The contracts' totals for each block at which a cursor of this page can stand. */
  tallies: Schema.optionalKey(Schema.Array(TallyBefore)),
  /** The page's last block that L1 cannot replace. It may be before `from`. */
  final: Schema.Int,
  /** The hash of the node's newest L1 block, if the page reaches it. */
  head: Schema.NullOr(Bytes32)
})
export type Page = typeof Page.Type

/** The L1 providers no longer have the logs that follow a cursor. */
export class HistoryGone extends Schema.TaggedError<HistoryGone>()("HistoryGone", { l1Block: Schema.Int }) {
  override get message(): string {
    return `the L1 providers lack the logs from block ${this.l1Block} on: ` +
      "add a provider that keeps older logs, or start without a cursor, and miss those events"
  }
}

/** A cursor is damaged, or belongs to another chain, rollup or account. */
export class CursorRefused extends Schema.TaggedError<CursorRefused>()("CursorRefused", { reason: Schema.String }) {
  override get message(): string {
    return `cannot continue from this cursor, because ${this.reason}: pass the \`cursor\` of this stream's event, or none`
  }
}

/**
 * Reads a page of the history. Without a place, it begins with L1's recent blocks. The call waits while the node's
 * newest block is `head`.
 */
export const historyRpc = Rpc.make("history", {
  payload: { place: Schema.NullOr(Place), head: Schema.NullOr(Bytes32) },
  success: Page,
  error: Schema.Union([HistoryGone, CursorRefused])
}).annotate(Deadline, Duration.infinity)

export type Question = Rpc.Payload<typeof historyRpc>

/** Store this text together with the event's effect, and pass it to `events` to continue after the event. */
type WithCursor = { readonly cursor: string }

/** What L1 has done with a settlement or a credit: first `new`, and later either `final` or `withdrawn`. */
type EntryEvent = Entry & WithCursor & { readonly status: "new" | "final" | "withdrawn" }

/** Gives a new reader its first cursor, if no other event does. The stream covers L1's blocks from `l1Block` on. */
type StartEvent = WithCursor & { readonly _tag: "Start"; readonly status: "started"; readonly l1Block: number }

export type SettlementEvent = EntryEvent | StartEvent

/** A reader's position as text. `done` counts the entries of the block `from` that were final already. */
const Cursor = Schema.fromJsonString(Schema.Struct({ ...Place.fields, done: Natural }))
type Cursor = typeof Cursor.Type

const encodeCursor = Schema.encodeSync(Cursor)

/** Returns the events of a page, and the cursor after it. */
const eventsOf = (page: Page, before: Cursor | null): readonly [ReadonlyArray<SettlementEvent>, Cursor] => {
  let { done, from } = before ?? { done: 0, from: page.from }
  const open = new Map(before?.open.map((entry) => [idOf(entry), entry]))
  const tallies = new Map(page.tallies?.map((tally) => [tally.l1Block, Struct.omit(tally, ["l1Block"])]))
  const cursor = (): Cursor => {
    const tally = tallies.get(from) ?? (from === before?.from ? before.before : undefined)
    return { subject: page.subject, from, done, open: [...open.values()], ...tally && { before: tally } }
  }
  const events: Array<SettlementEvent> = []
  const tell = (status: EntryEvent["status"], entry: Entry): void => {
    if (status === "new") open.set(idOf(entry), entry)
    else open.delete(idOf(entry))
    events.push({ ...entry, status, cursor: encodeCursor(cursor()) })
  }
  for (const entry of page.withdrawn.toReversed()) tell("withdrawn", entry)
  for (const entry of page.entries.filter(({ l1Block }, index) => l1Block > from || index >= done)) {
    if (!open.has(idOf(entry))) tell("new", entry)
    if (entry.l1Block > page.final) continue
    done = entry.l1Block === from ? done + 1 : 1
    from = entry.l1Block
    tell("final", entry)
  }
  if (page.final >= from) {
    from = page.final + 1
    done = 0
  }
  if (before !== null || events.length > 0) return [events, cursor()]
  return [[{ _tag: "Start", status: "started", l1Block: page.from, cursor: encodeCursor(cursor()) }], cursor()]
}

/** Streams the events that follow a cursor's text, page by page and without end. Fails if the text is damaged. */
export const eventsAfter = <E>(
  read: (question: Question) => Effect.Effect<Page, E>,
  text: string | undefined
): Stream.Stream<SettlementEvent, CursorRefused | E> => {
  const place = text === undefined ? null : Option.getOrUndefined(Schema.decodeUnknownOption(Cursor)(text))
  if (place === undefined) return Stream.fail(new CursorRefused({ reason: "it is damaged" }))
  return Stream.paginate({ place, head: null as Page["head"] }, (question) =>
    Effect.map(read(question), (page) => {
      const [events, next] = eventsOf(page, question.place)
      return [events, Option.some({ place: next, head: page.head })] as const
    }))
}
