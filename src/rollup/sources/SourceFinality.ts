/**
 * Finds out whether a block is an ancestor of one that the node has reported as final.
 *
 * Comparing heights is not enough. Behind a load balancer, one node may report block 100 as final, while another one
 * serves a block 99 that the chain has replaced. So this follows the parent hashes down from the reported block, which
 * is the anchor.
 *
 * A validator that is far behind keeps its anchor until its batches have passed it. It walks down once, by headers
 * alone, and leaves marks on the way. Each batch then needs only the short walk from the next mark.
 *
 * If `source.finality` is `latest` or a depth, the anchor is the head. A reorg within the depth raises no alarm.
 */
import { Array, Effect, Result, Semaphore } from "effect"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { SourceBlock } from "../../domain/source/SourceChain.ts"
import { behind, type BlockId, type NamedFinal, restarted, type Source, SourceFault } from "./Source.ts"

type Header = Pick<SourceBlock, "hash" | "height" | "parentHash">
type Reading<A> = Effect.fn.Return<A, SourceFault>

/** Whether a block leads to the final block, is another one, or needs further calls to tell ("linking"). */
export type Link = "final" | "other" | "linking"

/** The result of a walk. In the place of an ancestor, the node may also serve another block ("conflict"), or none. */
type Walk = Link | "conflict" | "missing"

/** The chain of ancestors of one anchor. */
interface Line extends NamedFinal {
  /** Ancestors of the anchor, highest first. */
  readonly marks: Array<BlockId>
  /** The walks that have missed a block since the last new mark. */
  misses: number
}

const markEvery = 128
const headersAtOnce = 8
const readsPerCall = 32
const maxMisses = 30

/**
 * The retries of a walk. A reorg may have replaced the head since the node reported it, or one backend may be a moment
 * late.
 */
const retries = { times: 2, pause: "200 millis" } as const

/** Returns the `SourceBehind` fault for blocks from a height on that are no ancestors of the node's final block. */
export const notFinal = (height: number): SourceFault => {
  return behind(`the blocks that it serves from ${height} on do not lead to the block that it names as final`)
}

/** Starts the chain of ancestors of a reported final block, with the anchor as its only mark. */
const lineOf = (named: NamedFinal): Line => ({ ...named, marks: [named.anchor], misses: 0 })

export class Finality {
  readonly #source: Source
  readonly #keptHeaders: number
  readonly #walking = Semaphore.makeUnsafe(1)
  /**
   * The cached headers, by hash, so that no reorg outdates them. The older half is dropped when the newer one is full.
   */
  #headers = { newer: new Map<Bytes32, Header>(), older: new Map<Bytes32, Header>() }
  #line: Line | undefined
  #lastFinal: Bytes32 | undefined

  constructor(source: Source, keptHeaders = 65_536) {
    this.#source = source
    this.#keptHeaders = keptHeaders
  }

  /**
   * Returns whether a block is an ancestor of the node's final block. Fails if the node's answers contradict each
   * other. For a source that reports no hash, every block counts as final.
   */
  link(block: BlockId): Effect.Effect<Link, SourceFault> {
    return Effect.suspend(() => {
      return block.hash === this.#lastFinal ? Effect.succeed("final") : this.#walking.withPermit(this.#link(block))
    })
  }

  /** Whether the anchor of this moment descends from a block. Undefined if a short walk does not tell. */
  readonly leadsToAnchor = Effect.fnUntraced(function*(this: Finality, block: BlockId): Reading<boolean | undefined> {
    for (let retry = 0; retry <= retries.times; retry++) {
      const named = yield* this.#source.final ?? Effect.undefined
      if (named === undefined) return undefined
      if (named.anchor.height < block.height || named.height > block.height + markEvery) return undefined
      const walk = yield* this.#walk(lineOf(named), block)
      if (walk === "linking" || walk === "missing") return undefined
      if (walk !== "conflict") return walk === "final"
    }
    return false
  })

  /** Walks from the anchor down to a block, with retries, and takes a new anchor if the old one is too low or wrong. */
  readonly #link = Effect.fnUntraced(function*(this: Finality, block: BlockId): Reading<Link> {
    for (let retry = 0;; retry++) {
      if (this.#line === undefined || this.#line.height < block.height) {
        const named = yield* this.#source.final ?? Effect.undefined
        if (named === undefined) return "final"
        if (named.height < block.height) return "other"
        this.#line = lineOf(named)
      }
      const line = this.#line
      const walk = yield* Effect.tapError(this.#walk(line, block), () => Effect.sync(() => this.#miss(line)))
      if (walk === "final") this.#lastFinal = block.hash
      if (walk === "final" || walk === "linking") return walk
      if (walk === "missing") this.#miss(line)
      else this.#line = undefined
      if (retry === retries.times) return walk === "other" ? walk : yield* notFinal(block.height)
      yield* Effect.sleep(retries.pause)
    }
  })

  /**
   * Counts a walk that missed a block, and drops the anchor after too many. A late backend would never reach an anchor
   * that moves, but after a rollback no backend reaches the old one.
   */
  #miss(line: Line): void {
    if (++line.misses >= maxMisses) this.#line = undefined
  }

  /** Follows parent hashes from the nearest mark down to a block. Returns "linking" after `readsPerCall` fetches. */
  readonly #walk = Effect.fnUntraced(function*(this: Finality, line: Line, block: BlockId): Reading<Walk> {
    const { marks } = line
    let wanted = marks.findLast(({ height }) => height >= block.height)!
    let child: Header | undefined
    let reads = 0
    while (wanted.hash !== block.hash) {
      const known = this.#headers.newer.get(wanted.hash) ?? this.#headers.older.get(wanted.hash)
      if (known === undefined && reads++ === readsPerCall) return "linking"
      const found = wanted.height <= block.height
        ? "other"
        : known ?? (yield* this.#read(wanted, block, child !== undefined))
      if (typeof found === "string") {
        // The node may have told a wrong parent.
        if (child !== undefined) { for (const half of Object.values(this.#headers)) half.delete(child.hash) }
        return found
      }
      if (BigInt(found.parentHash) === 0n) return yield* restarted(found.height)
      if (found.height <= marks.at(-1)!.height - markEvery) {
        marks.push(found)
        line.misses = 0
      }
      child = found
      wanted = { hash: found.parentHash, height: Math.min(found.height, wanted.height) - 1 }
    }
    return "final"
  })

  /**
   * Fetches the header of `wanted`, and prefetches some below it.
   *
   * @param isParent whether `wanted` is a parent, which may be lower than expected on a chain that skips heights
   */
  readonly #read = Effect.fnUntraced(function*(
    this: Finality,
    wanted: BlockId,
    block: BlockId,
    isParent: boolean
  ): Reading<Header | Walk> {
    const ask = this.#source.hashes ?? this.#source.header ?? this.#source.block
    const read = (height: number) => Effect.result(ask(height))
    for (let top = wanted.height; top > block.height; top -= headersAtOnce) {
      const heights = Array.makeBy(Math.min(headersAtOnce, top - block.height), (below) => top - below)
      const answers = yield* Effect.forEach(heights, read, { concurrency: "unbounded" })
      for (const { success } of answers.filter(Result.isSuccess)) this.#keep(success)
      for (const [height, first] of Array.zip(heights, answers)) {
        // The load may have been the cause.
        const answer = Result.isFailure(first) ? yield* read(height) : first
        if (Result.isSuccess(answer)) {
          if (answer.success.hash === wanted.hash) return this.#keep(answer.success)
          return height === wanted.height ? "conflict" : "missing"
        }
        const reason = `at block ${height}, ${answer.failure.reason}`
        if (answer.failure.code !== "SourcePruned") return yield* new SourceFault({ ...answer.failure, reason })
        if (!isParent) return "missing"
      }
    }
    return "other"
  })

  /** Caches a header by its hash, and returns it. Evicts the older half of the cache when the newer one is full. */
  #keep({ hash, height, parentHash }: Header): Header {
    const header = { hash, height, parentHash }
    const { newer } = this.#headers
    if (2 * newer.set(hash, header).size >= this.#keptHeaders) this.#headers = { newer: new Map(), older: newer }
    return header
  }
}

/**
 * Fetches a block at or below the final height. Fails if a short walk shows that it does not lead to the node's final
 * block.
 */
export const finalBlock = Effect.fnUntraced(function*(source: Source, height: number): Reading<SourceBlock> {
  const block = yield* source.block(height)
  return (yield* new Finality(source).leadsToAnchor(block)) === false ? yield* notFinal(height) : block
})
