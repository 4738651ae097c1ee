/**
 * Says whether a transaction or a block is settled and final, or when it should settle. `lignum locate` and a
 * validator's `GET /locate` give this same answer.
 *
 * With a node of the L2, "settled" and "final" trust only L1 and that node (`SettledBlock.ts`). The batch's number and
 * the estimates trust a validator. Without a node, no hash can be compared, so no block is ever called final.
 *
 * Each answer is from the moment of one summary, so that it agrees with a page that shows the same summary.
 */
import { Effect, Schema } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { HeaderUnavailable } from "../../chains/OpenHeader.ts"
import type { Header } from "../../domain/Block.ts"
import type { ShownAlarm } from "../../platform/monitor/Health.ts"
import type { Source, SourceFault } from "../sources/Source.ts"
import { type Ask, locateBlock, type SettledPart, unlessAhead, type Whereabouts } from "../watch/Locate.ts"
import type { Summary } from "../watch/Status.ts"
import { explainLocation } from "./LocationText.ts"
import { fetchHashAt, findSettledBlock } from "./SettledBlock.ts"
import type { Subject } from "./Subject.ts"

export class CannotLocate extends Schema.TaggedError<CannotLocate>()("CannotLocate", {
  message: Schema.String,
  /** Set if the node's chain has nothing with the hash. */
  isNotFound: Schema.optionalKey(Schema.Boolean),
  /** Set if the node has given no usable answer. The message then has that node's error. */
  isNodeDown: Schema.optionalKey(Schema.Boolean)
}) {}

export interface Location extends Whereabouts {
  /** The hash of the block, if the question was a hash. */
  readonly blockHash: string | null
  /**
   * Whether L1's finalized block has settled the block. `null` if that could not be checked, or a validator reports a
   * fork.
   */
  readonly isFinal: boolean | null
  /** The chain's last settled block. `null` while L1 can open no batch. */
  readonly settledHeight: number | null
  /** The codes of the alarms that may delay the block, or that put it in doubt. */
  readonly alarms: ReadonlyArray<string>
  readonly wait: number | null
  readonly plannedWait: number
  /** The answer in sentences. */
  readonly text: ReadonlyArray<string>
}

export interface LocationSources<R> {
  readonly join: JoinFile
  readonly summary: Summary
  /** The milliseconds since the summary was read. Default: 0. */
  readonly summaryAge?: number
  /** Names the validators that have given the batches, for an asker without a node. */
  readonly nameValidators?: () => string
  /** The rollup's alarms, and those that its validators report. */
  readonly alarms: ReadonlyArray<Pick<ShownAlarm, "code" | "message">>
  readonly fetchBatches: Ask<CannotLocate, R>
  readonly openHeader: (blockTag: "latest" | "finalized") => Effect.Effect<Header | undefined, HeaderUnavailable>
  /** The asker's node of the L2. */
  readonly source: Source | undefined
}

type Step<A, R> = Effect.fn.Return<A, CannotLocate | SourceFault, R>

const forkAlarm = "SourceForked"
/** The alarms under which no further checkpoint comes. */
const stallAlarms = ["CheckpointsStalled", "FinalityStalled"]
const delayAlarms = [
  ...stallAlarms,
  "BacklogGrowing",
  "SettlementLate",
  "SettlementOverdue",
  "TurnsNear",
  "VerifiersOff"
]

const refusals = {
  needsNode: "only a node of the L2 can look up a hash. Add --source with your node's URL, or give a block's number",
  needsEvm: "only an EVM node can look up a hash. Give the number of the transaction's block",
  unknownHash: "the L2 node knows no block and no mined transaction with this hash. If the transaction is new, " +
    "ask again once it has a receipt",
  dropped: "this hash belongs to a fork that the L2 node has dropped, so it is not on the node's chain",
  forkReported: "a validator reports that the L2 has forked, so a number does not identify a block. " +
    "Add --source with your own node's URL, so that hashes can be compared",
  noHeight: (batch: number): string => `no validator has batch ${batch} as L1 has settled it. Try again in a minute`,
  otherFork: (batch: number): string =>
    `the L2 node is on another fork than the validators' batch ${batch}, so its block will not settle with that batch`
}

/** Returns the height of the block of a block's or a transaction's hash, if the node's chain has that block. */
const findByHash = Effect.fnUntraced(function*(
  source: Source | undefined,
  hash: string
): Step<{ readonly height: number; readonly hash: string }, never> {
  if (source === undefined) return yield* new CannotLocate({ message: refusals.needsNode })
  const { findBlock, findTransaction } = source
  if (!findBlock || !findTransaction) return yield* new CannotLocate({ message: refusals.needsEvm })
  const height = yield* findBlock(hash)
  const block = height === undefined ? yield* findTransaction(hash) : { height, hash }
  if (block === undefined) return yield* new CannotLocate({ message: refusals.unknownHash, isNotFound: true })
  const isOnChain = (yield* fetchHashAt(source, block.height)) === block.hash
  return isOnChain ? block : yield* new CannotLocate({ message: refusals.dropped, isNotFound: true })
})

/**
 * Returns the height at which an open header ends. A node confirms it. Without one, it is a validator's unverified
 * response.
 */
const findSettledPart = Effect.fnUntraced(function*<R>(
  { fetchBatches, join, source }: LocationSources<R>,
  header: Header
): Step<SettledPart, R> {
  const batch = header.number
  if (source?.findBlock) return { batch, height: (yield* findSettledBlock(source, header)).height }
  if (batch === 0 && source === undefined) return { batch, height: join.source!.start.height }
  const [claimed] = yield* fetchBatches(batch)
  if (claimed?.header.hash !== header.hash) return yield* new CannotLocate({ message: refusals.noHeight(batch) })
  if (source !== undefined) yield* findSettledBlock(source, header, claimed.height)
  return { batch, height: claimed.height }
})

/** Leaves out an update that came after the summary. */
const asOfSummary = (part: SettledPart, { settling: { settledBlock, settledHeight } }: Summary): SettledPart =>
  part.batch > settledBlock && typeof settledHeight === "number"
    ? { batch: settledBlock, height: Math.min(settledHeight, part.height) }
    : part

/** Returns the height of the L2's newest block: by the node, or else as the validators report it. */
const findHead = <R>({ source, summary }: LocationSources<R>): Effect.Effect<number | null, SourceFault> =>
  source?.head?.pipe(Effect.map(({ height }) => height)) ?? source?.finalHeight ??
    Effect.succeed(summary.progress.heights.head)

/** Counts a block's times from now on, and removes those without grounds. */
const timesOf = (
  { checkpointIn, lateFor, settledIn }: Whereabouts,
  age: number,
  grounds: "sound" | "stalled" | "none"
): Pick<Whereabouts, "checkpointIn" | "lateFor" | "settledIn"> => {
  const fromNow = (time: number | null): number | null => {
    if (time === null || grounds === "none") return null
    return grounds === "stalled" ? unlessAhead(time - age) : time - age
  }
  return { checkpointIn: fromNow(checkpointIn), settledIn: fromNow(settledIn), lateFor: lateFor && lateFor + age }
}

/** Fails if the node has another block where an unsettled batch ends. The batch's estimate would not be the block's. */
const checkSameFork = Effect.fnUntraced(function*<R>(
  { fetchBatches, source }: LocationSources<R>,
  number: number
): Step<void, R> {
  const [batch] = source === undefined ? [] : yield* fetchBatches(number)
  const hash = source && batch && (yield* fetchHashAt(source, batch.height))
  if (hash === undefined || hash === batch?.header.transactionsRoot) return
  return yield* new CannotLocate({ message: refusals.otherFork(number) })
})

/** Returns whether L1's finalized block has settled a height of the node's chain, or `null` if L1 has not answered. */
const checkFinal = Effect.fnUntraced(
  function*<R>(sources: LocationSources<R>, height: number): Step<boolean | null, R> {
    const header = yield* Effect.orElseSucceed(sources.openHeader("finalized"), () => null)
    if (header === null) return null
    return header !== undefined && height <= (yield* findSettledPart(sources, header)).height
  }
)

/**
 * Finds a transaction or a block, and returns whether it is settled and final, or when it should settle. Fails if the
 * node's chain differs from what L1 has settled.
 */
export const locate = Effect.fnUntraced(
  function*<R>(
    subject: Subject,
    sources: LocationSources<R>
  ): Effect.fn.Return<Location, CannotLocate | SourceFault | HeaderUnavailable, R> {
    const { fetchBatches, join, source, summary } = sources
    const hasFork = sources.alarms.some(({ code }) => code === forkAlarm)
    if (hasFork && source === undefined) return yield* new CannotLocate({ message: refusals.forkReported })

    const header = yield* sources.openHeader("latest")
    const opened = header && (yield* findSettledPart(sources, header))
    const settled = opened && asOfSummary(opened, summary)
    const { hash: blockHash, height } = "hash" in subject
      ? yield* findByHash(source, subject.hash)
      : { ...subject, hash: null }
    const place = yield* locateBlock(height, join, summary, fetchBatches, settled)
    const isSettled = place.stage === "start" || place.stage === "settled"
    if (!isSettled && place.batch !== null) yield* checkSameFork(sources, place.batch)
    const isFinal = isSettled && (source === undefined || hasFork ? null : yield* checkFinal(sources, height))
    // The node may have changed forks between two of the questions above.
    if (isSettled && source && header) yield* findSettledBlock(source, header, opened?.height)

    const alarms = sources.alarms.filter(({ code }) => code === forkAlarm || (!isSettled && delayAlarms.includes(code)))
    const { plannedWait, wait } = summary.progress
    const codes = [...new Set(alarms.map(({ code }) => code))]
    const head = place.stage === "unbatched" && blockHash === null ? yield* findHead(sources) : height
    const isStalled = place.stage !== "checkpointed" && (hasFork || codes.some((code) => stallAlarms.includes(code)))
    const grounds = head === null || head < height ? "none" : isStalled ? "stalled" : "sound"
    const location = {
      ...place,
      ...timesOf(place, sources.summaryAge ?? 0, grounds),
      blockHash,
      isFinal,
      settledHeight: settled?.height ?? null,
      alarms: codes,
      wait,
      plannedWait
    }
    const overdue = alarms.find(({ code }) => code === "SettlementOverdue")?.message
    const informant = source === undefined ? sources.nameValidators?.() ?? "a validator" : undefined
    const acceptedBatch = summary.settling.settledBlock
    return { ...location, text: explainLocation(location, { acceptedBatch, hasFork, head, informant, overdue }) }
  },
  Effect.mapError((error) => {
    if (error instanceof CannotLocate) return error
    return new CannotLocate({ message: error.message, isNodeDown: "code" in error && error.code === "SourceDown" })
  })
)
