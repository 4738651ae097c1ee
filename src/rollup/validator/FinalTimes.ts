/**
 * Remembers when the chain's unsettled blocks became final. Times are in milliseconds.
 *
 * No node tells that, and a block's timestamp is no substitute: finality may stall for hours, and the first block after
 * a pause may be backdated. So the validator notes its node's final block at each poll, and keeps the notes on disk.
 * Only for a time without polls does it go by timestamps, to which it adds the chain's current delay of finality.
 *
 * Example: the notes say that block 100 was still the last final one at 9:00, and that block 110 was final at 9:10.
 * Block 104 then counts as final since 9:04.
 *
 * It also notes since when the head has grown while the final block stood. The gap between the two does not show that:
 * a quiet chain whose finality is a depth always has one.
 */
import { Clock, Effect, Number as Num } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import { inSeconds, type SourceBlock } from "../../domain/source/SourceChain.ts"
import { day } from "../../domain/SpanText.ts"
import type { Head, Source, SourceFault } from "../sources/Source.ts"
import { migrateBatches } from "./ValidatorTables.ts"
import { type SeenHead, withHead } from "./SeenHead.ts"

type Block = Pick<SourceBlock, "hash" | "height" | "timestamp">
type Step<A> = Effect.fn.Return<A, SourceFault | SqlError.SqlError>

/** A block, and the first and the last time at which it was the node's newest final one. */
interface Note {
  readonly height: number
  readonly hash: string
  readonly made: number
  readonly first: number
  readonly last: number
}

/** The L2 node's head and final heights at its last answer. */
export interface NodeHeights {
  readonly head: number
  readonly final: number
  readonly at: number
  /** When the head first grew since the final block last moved. Null if it has not. */
  readonly growsSince: number | null
}

/**
 * The maximum milliseconds between two polls that count as continuous. After a longer gap, a block may have been final
 * long before it is seen.
 */
const longestGap = 60_000

/** Returns a block's timestamp in milliseconds. */
const madeAt = ({ timestamp }: Pick<Block, "timestamp">): number => 1_000 * Number(timestamp)

export class FinalTimes {
  heights: NodeHeights | undefined
  head: SeenHead | undefined
  readonly #sql: SqlClient.SqlClient
  readonly #source: Source

  private constructor(sql: SqlClient.SqlClient, source: Source) {
    this.#sql = sql
    this.#source = source
  }

  static open(sql: SqlClient.SqlClient, source: Source): Effect.Effect<FinalTimes, SqlError.SqlError> {
    return Effect.as(migrateBatches(sql), new FinalTimes(sql, source))
  }

  /** Returns when a block became final, interpolated between two notes. Undefined unless the node has ever had it. */
  readonly finalAt = Effect.fnUntraced(function*(
    this: FinalTimes,
    height: number
  ): Effect.fn.Return<number | undefined, SqlError.SqlError> {
    const sql = this.#sql
    const [later] = yield* sql<Note>`SELECT * FROM final_time WHERE height >= ${height} ORDER BY height LIMIT 1`
    const [earlier] = yield* sql<Note>`SELECT * FROM final_time WHERE height < ${height} ORDER BY height DESC LIMIT 1`
    if (later === undefined || earlier === undefined) return later?.first
    const part = (height - earlier.height) / (later.height - earlier.height)
    return Math.round(earlier.last + part * (later.first - earlier.last))
  })

  /** The last time at which the node showed no later final block than the notes have. */
  readonly lastLook: Effect.Effect<number | undefined, SqlError.SqlError> = Effect.suspend(() => {
    const newest = this.#sql<Note>`SELECT * FROM final_time ORDER BY height DESC LIMIT 1`
    return Effect.map(newest, ([note]) => note?.last)
  })

  /**
   * Polls the L2 node, records when its final block was seen, and deletes old notes.
   *
   * @param unsettled the height of the first block that L1 has not settled, if the validator knows it. Without it, only
   * `heights` is recorded
   */
  readonly look = Effect.fnUntraced(function*(this: FinalTimes, unsettled: number | undefined): Step<void> {
    const sql = this.#sql
    const final = yield* Effect.flatMap(this.#source.finalHeight, (height) => this.#block(height))
    const stated = yield* this.#source.head ?? Effect.succeed(final)
    const head = inSeconds({ timestamp: final.timestamp, ...stated })
    yield* this.#noteHeights(stated, final.height)
    this.head = withHead(this.head, head, yield* Clock.currentTimeMillis)
    if (unsettled === undefined) return

    const newest = yield* this.#newestOnChain(final)
    const now = yield* Clock.currentTimeMillis
    if (newest !== undefined && final.height <= newest.height) {
      return void (yield* sql`UPDATE final_time SET last = ${now} WHERE height = ${newest.height}
        AND hash = ${final.hash}`)
    }
    const lastLook = Math.min(newest?.last ?? 0, now)
    const delay = Math.max(madeAt(head) - madeAt(final), 0)
    const estimate = (block: Block): number => Num.clamp(madeAt(block) + delay, { minimum: lastLook, maximum: now })
    const hasWatched = now - lastLook <= longestGap
    const next = Math.max(unsettled, (newest?.height ?? -1) + 1)
    if (!hasWatched && next < final.height) {
      yield* Effect.ignore(Effect.flatMap(this.#block(next), (block) => this.#note(block, estimate(block))))
    }
    yield* this.#note(final, hasWatched ? now : estimate(final), now)
    // A reorganisation of L1 can make settled blocks wait again, so their notes stay for a day.
    yield* sql`DELETE FROM final_time WHERE height <
      (SELECT max(height) FROM final_time WHERE height < ${unsettled} AND last < ${now - day})`
  })

  /** Stores the node's head and final heights, and since when the head has grown while the final block stood still. */
  readonly #noteHeights = Effect.fnUntraced(function*(this: FinalTimes, head: Head, final: number): Step<void> {
    const sql = this.#sql
    const before = this.heights ?? (yield* sql<NodeHeights>`SELECT head, final, at, growsSince FROM node_heights`)[0]
    const at = yield* Clock.currentTimeMillis
    const stands = before !== undefined && final === before.final && head.height > final
    const growsSince = stands ? before.growsSince ?? (yield* this.#grownAt(before, head, at)) : null
    this.heights = { head: Math.max(head.height, final), final, at, growsSince }
    yield* sql`INSERT OR REPLACE INTO node_heights ${sql.insert({ id: 0, ...this.heights })}`
  })

  /**
   * Returns when the first block after the last poll came, or null if none did. That is `now` if the last poll was
   * within `longestGap`. Otherwise it goes by the block's timestamp, and without one, the new blocks count as evenly
   * spread.
   */
  readonly #grownAt = Effect.fnUntraced(
    function*(this: FinalTimes, before: NodeHeights, head: Head, now: number): Step<number | null> {
      if (head.height <= before.head) return null
      if (now - before.at <= longestGap) return now
      const evenly = before.at + (now - before.at) / (head.height - before.head)
      if (head.timestamp === undefined) return evenly
      const made = yield* Effect.orElseSucceed(Effect.map(this.#block(before.head + 1), madeAt), () => evenly)
      return Num.clamp(made, { minimum: before.at, maximum: now })
    }
  )

  /** Fetches the header or block at a height, with its timestamp in seconds. */
  #block(height: number): Effect.Effect<Block, SourceFault> {
    return Effect.map((this.#source.header ?? this.#source.block)(height), inSeconds)
  }

  /** Stores the first and the last time at which a block was the node's newest final one. */
  #note(block: Block, first: number, last: number = first): Effect.Effect<unknown, SqlError.SqlError> {
    const note = { height: block.height, hash: block.hash, made: madeAt(block), first, last }
    return this.#sql`INSERT INTO final_time ${this.#sql.insert(note)}`
  }

  /**
   * Returns the newest note that is on the node's chain, and deletes those of blocks that a rollback or a new genesis
   * has dropped. A node that is only behind keeps its notes.
   */
  readonly #newestOnChain = Effect.fnUntraced(function*(this: FinalTimes, final: Block): Step<Note | undefined> {
    const sql = this.#sql
    const [newest] = yield* sql<Note>`SELECT * FROM final_time ORDER BY height DESC LIMIT 1`
    if (newest === undefined) return undefined
    const same = final.height <= newest.height ? final : yield* this.#blockIfAny(newest.height)
    const isOnChain = same?.height === newest.height ? same.hash === newest.hash : madeAt(final) <= newest.made
    return isOnChain ? newest : yield* this.#dropReplaced(final)
  })

  /**
   * Deletes the notes of replaced blocks, and returns the newest one that is left. A block's hash covers all before it,
   * so this bisects.
   */
  readonly #dropReplaced = Effect.fnUntraced(function*(this: FinalTimes, final: Block): Step<Note | undefined> {
    const sql = this.#sql
    const notes = yield* sql<Note>`SELECT * FROM final_time WHERE height <= ${final.height} ORDER BY height`
    let kept = 0
    let dropped = notes.length
    while (kept < dropped) {
      const middle = (kept + dropped) >> 1
      const { hash, height } = notes[middle]!
      if ((yield* this.#blockIfAny(height))?.hash === hash) kept = middle + 1
      else dropped = middle
    }
    const newest = notes[kept - 1]
    yield* sql`DELETE FROM final_time WHERE height > ${newest?.height ?? -1}`
    return newest
  })

  /** Fetches a block, or returns undefined after any fault but `SourceDown`. */
  #blockIfAny(height: number): Effect.Effect<Block | undefined, SourceFault> {
    return Effect.catchIf(this.#block(height), ({ code }) => code !== "SourceDown", () => Effect.undefined)
  }
}
