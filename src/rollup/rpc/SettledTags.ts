/**
 * Says which block of the L2 node the tags `finalized` and `safe` refer to.
 *
 * A tag refers to the node's newest block that L1's block of the same tag has settled (`SettledBlock.ts`). The node can
 * change forks at any moment, so a call's block is checked before the call, and again after the node has answered.
 *
 * Invariants: a tag never refers to a block of a dropped fork, nor to a lower block than it did before. Where both
 * cannot hold, the tag is unknown.
 *
 * Only the checks run as effects. The steps for each call use promises, which keeps a call with a tag cheap.
 */
import { Clock, Context, Effect, Result } from "effect"
import type { Header } from "../../domain/Block.ts"
import { findSettledBlock } from "../locate/SettledBlock.ts"
import { down, type Source, type SourceFault } from "../sources/Source.ts"
import type { OpenHeaderReading } from "./OpenHeaderFollower.ts"
import { shareRuns } from "./SharedRun.ts"
import type { SettledTag } from "./TaggedRequest.ts"

/** A failure is a sentence that says why the tag is unknown. */
export type TagResult<A> = Result.Result<A, string>

export interface TaggedBlock {
  readonly height: number
  /** Checks that the node's chain still has the block. Call it after the node has answered for that height. */
  readonly confirm: () => Promise<TagResult<unknown>>
  /** A cache of hashes that are known to be of this block or of its ancestors. */
  readonly ancestors: Set<string>
}

/** For how long a passed check also serves as the check before a call. The check after a call is always new. */
const checkReuseNanos = 1_000_000_000n

const reasons = {
  notRead: "L1's providers or the validators have not answered yet. See the log of `lignum rpc`",
  noneOpen: "that L1 block can open no batch. Either it is older than the rollup, or the rollup has resumed after " +
    "a false block. Wait until that tag reaches the deployment, or the next update",
  nodeSilent: "the L2 node has not answered within 10 seconds",
  takenBack: (height: number, highest: number): string =>
    `L1 has settled only up to block ${height}, but this tag has already named block ${highest}. After a reorg of ` +
    "L1, wait for the next update. After a restart of the L2 at a lower height, restart `lignum rpc`"
}

/** Returns the error message that says why a tag's block is unknown. */
const explain = (tag: SettledTag, reason: string): string => `lignum cannot tell which block is ${tag}: ${reason}`

/** Checks that the node's chain has one header's block. Concurrent calls share their requests to the node. */
class BlockCheck {
  readonly header: Header
  readonly ancestors = new Set<string>()
  /** Returns the block's height, by a check that begins after the call. */
  readonly checkNow: () => Promise<Result.Result<number, SourceFault>>
  readonly #clock: Clock.Clock
  #passed: { readonly height: number; readonly at: bigint } | undefined

  constructor(source: Source, header: Header, context: Context.Context<never>) {
    this.header = header
    this.#clock = Context.get(context, Clock.Clock)
    this.checkNow = shareRuns(async () => {
      const at = this.#clock.monotonicTimeNanosUnsafe()
      const result = await findSettledBlock(source, header, this.#passed?.height).pipe(
        Effect.map(({ height }) => height),
        Effect.timeoutOrElse({ duration: "10 seconds", orElse: () => Effect.fail(down(reasons.nodeSilent)) }),
        Effect.result,
        Effect.runPromiseWith(context)
      )
      this.#passed = Result.isSuccess(result) ? { height: result.success, at } : undefined
      return result
    })
  }

  /** The block's height, if a recent check has passed. */
  get recentHeight(): number | undefined {
    const passed = this.#passed
    const isRecent = passed !== undefined && this.#clock.monotonicTimeNanosUnsafe() - passed.at < checkReuseNanos
    return isRecent ? passed.height : undefined
  }
}

export class SettledTags {
  readonly #source: Source
  readonly #context: Context.Context<never>
  readonly #readings = new Map<SettledTag, OpenHeaderReading>()
  readonly #checks = new Map<SettledTag, BlockCheck>()
  readonly #highest = new Map<SettledTag, number>()

  constructor(source: Source, context: Context.Context<never>) {
    this.#source = source
    this.#context = context
  }

  /** Stores what L1's block of a tag can open. The tag stands still until the next reading. */
  onReading(tag: SettledTag, reading: OpenHeaderReading): void {
    this.#readings.set(tag, reading)
  }

  /**
   * The reading that a tag uses. A finalized L1 block is safe too, so `safe` takes the newer of the two, and never a
   * kept header that is older than that of `finalized`.
   */
  readingOf(tag: SettledTag): OpenHeaderReading | undefined {
    const own = this.#readings.get(tag)
    const finalized = this.#readings.get("finalized")
    const isOvertaken = own?.unavailable !== undefined && (finalized?.header?.number ?? -1) > own.header!.number
    return isOvertaken || (finalized?.l1Block.number ?? -1n) > (own?.l1Block.number ?? -1n) ? finalized : own
  }

  /** Returns the block that a tag refers to now. It asks the L2 node, and never L1. */
  async resolve(tag: SettledTag): Promise<TagResult<TaggedBlock>> {
    const reading = this.readingOf(tag)
    if (reading === undefined) return Result.fail(explain(tag, reasons.notRead))
    if (reading.header === undefined) return Result.fail(explain(tag, reasons.noneOpen))

    const highest = this.#highest.get(tag) ?? 0
    const check = this.#provideCheck(tag, reading.header)
    const confirm = async (): Promise<TagResult<number>> => {
      return Result.mapError(await check.checkNow(), ({ reason }) => explain(tag, reason))
    }
    const { recentHeight } = check
    const checked = recentHeight === undefined ? await confirm() : Result.succeed(recentHeight)
    if (Result.isFailure(checked)) return Result.fail(checked.failure)

    const height = checked.success
    if (height < highest) return Result.fail(explain(tag, reasons.takenBack(height, highest)))
    this.#highest.set(tag, Math.max(height, this.#highest.get(tag) ?? 0))
    return Result.succeed({ height, confirm, ancestors: check.ancestors })
  }

  /** Returns the tag's cached `BlockCheck`, or a new one if the tag's header has changed. */
  #provideCheck(tag: SettledTag, header: Header): BlockCheck {
    const known = this.#checks.get(tag)
    if (known?.header.hash === header.hash) return known
    const check = new BlockCheck(this.#source, header, this.#context)
    this.#checks.set(tag, check)
    return check
  }
}
