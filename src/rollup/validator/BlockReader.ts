/**
 * Reads a chain's final blocks in order, and asks for several at once while it is behind the node.
 *
 * Some chains leave heights out, and their nodes answer for those as for deleted blocks. Only the next block tells the
 * two apart: after heights that were left out, its parent is the last block before them.
 */
import { Array, Effect, Result } from "effect"
import { inSeconds, type SourceBlock } from "../../domain/source/SourceChain.ts"
import type { GasSchedule } from "../../domain/source/Surcharge.ts"
import { metered } from "../sources/Metered.ts"
import { forked, restarted, type Source, SourceFault } from "../sources/Source.ts"

type Last = Pick<SourceBlock, "hash" | "height">
type Reading<A> = Effect.fn.Return<A, SourceFault>

export const blocksAtOnce = 8

/** How many further heights an attempt probes after its first one. The next attempt continues from there. */
const probes = 16

/** Fetches a block, or returns undefined if the node has pruned it. */
export const blockIfAny = (source: Source, height: number): Effect.Effect<SourceBlock | undefined, SourceFault> =>
  Effect.catch(source.block(height), (fault) => fault.code === "SourcePruned" ? Effect.undefined : Effect.fail(fault))

/** Adds the block's height to a fault, because the errors of nodes and decoders lack it. */
const naming = (height: number) => (fault: SourceFault): SourceFault => {
  if (fault.reason.includes(`block ${height}`)) return fault
  return new SourceFault({ ...fault, reason: `at block ${height}, ${fault.reason}` })
}

export class BlockReader {
  readonly #source: Source
  /** The gas schedule under which the blocks in `#ahead` were read. */
  #schedule: GasSchedule | undefined
  #ahead: ReadonlyArray<SourceBlock> = []
  /**
   * How many blocks are requested at once. It doubles with each success up to `blocksAtOnce`, and is 1 after a failure,
   * which the load may have caused.
   */
  #width = 1
  #gap: { readonly after: number; next: number } | undefined

  constructor(source: Source) {
    this.#source = source
  }

  /** Drops the prefetched blocks, so that the reader asks the node again. */
  forget(): void {
    this.#ahead = []
    this.#width = 1
  }

  /**
   * Returns the block after `last`, with its prover gas under `schedule`. `last` must be below the height `final`.
   * Fails if the block does not continue `last`.
   */
  readonly after = Effect.fnUntraced(function*(
    this: BlockReader,
    last: Last,
    final: number,
    schedule: GasSchedule | undefined
  ): Reading<SourceBlock> {
    if (schedule !== this.#schedule) this.forget()
    this.#schedule = schedule
    const block = yield* Effect.catch(this.#at(last.height + 1, final), (fault) => this.#afterGap(last, final, fault))
    if (block.parentHash === last.hash) return inSeconds(block)
    if (BigInt(block.parentHash) === 0n) return yield* restarted(block.height)
    return yield* forked(`its block ${block.height} does not continue ${last.hash}`)
  })

  /** Returns the block at a height from the prefetched ones, or fetches it along with the next few up to `final`. */
  readonly #at = Effect.fnUntraced(function*(this: BlockReader, height: number, final: number): Reading<SourceBlock> {
    const known = this.#ahead.find((block) => block.height === height)
    if (known !== undefined) return known
    const heights = Array.range(height, Math.min(final, height + this.#width - 1))
    const read = (each: number) => Effect.result(metered(this.#source, this.#schedule).block(each))
    const answers = yield* Effect.forEach(heights, read, { concurrency: "unbounded" })
    this.#ahead = answers.filter(Result.isSuccess).map(({ success }) => success)
    this.#width = this.#ahead.length < heights.length ? 1 : Math.min(2 * this.#width, blocksAtOnce)
    return yield* Effect.mapError(Effect.fromResult(answers[0]), naming(height))
  })

  /**
   * Searches for the next block after a missing height, and returns it if it continues `last`. Otherwise fails with
   * `fault`.
   */
  readonly #afterGap = Effect.fnUntraced(function*(
    this: BlockReader,
    last: Last,
    final: number,
    fault: SourceFault
  ): Reading<SourceBlock> {
    if (fault.code !== "SourcePruned" || fault.isOfSurcharge) return yield* fault
    const gap = this.#gap = this.#gap?.after === last.height ? this.#gap : { after: last.height, next: last.height + 2 }
    for (const end = Math.min(final, gap.next + probes); gap.next <= end; gap.next++) {
      const block = yield* blockIfAny(this.#source, gap.next)
      if (block === undefined) continue
      this.#gap = undefined
      return block.parentHash === last.hash ? yield* this.#at(block.height, final) : yield* fault
    }
    return yield* fault
  })
}
