/**
 * Decides which of a ledger's blocks to believe, given the live checkpoints on L1.
 *
 * A checkpoint names only its own block. The blocks before it are right only if they lead there, so they wait until the
 * ledger has given that block. Blocks beyond the newest checkpoint are believed until a checkpoint contradicts them.
 */
import type { BlockRef, Header } from "../Block.ts"

/** The block of a live checkpoint. */
export type CertifiedBlock = Pick<BlockRef, "number" | "hash">

/** The oldest checkpoint whose block a chain does not have. */
export interface Mismatch {
  readonly checkpoint: number
  /** The last block that an earlier checkpoint confirms. */
  readonly confirmed: number
  /** The header that contradicts the checkpoint. Undefined if the chain ends before it. */
  readonly wrong: Header | undefined
}

export interface ChainChange {
  /** If defined, the blocks after this number are no longer believed. */
  readonly dropAfter: number | undefined
  /** Blocks that are believed from now on. Each replaces those with the same or a higher number. */
  readonly blocks: ReadonlyArray<Header>
  readonly mismatch: Mismatch | undefined
}

type Chain = Map<number, Header>

/** Deletes the consecutive headers after block `kept` from the chain. */
const truncate = (chain: Chain, kept: number): void => {
  for (let number = kept + 1; chain.delete(number); number++);
}

/** Stores a header in place of all from its number on. Returns false if the chain has the block already. */
const put = (chain: Chain, header: Header): boolean => {
  if (chain.get(header.number)?.hash === header.hash) return false
  truncate(chain, header.number - 1)
  chain.set(header.number, header)
  return true
}

/**
 * Returns the oldest checkpoint that the chain from block `first` on contradicts or does not reach. Undefined if all
 * agree.
 */
const mismatchOf = (chain: Chain, first: number, checkpoints: ReadonlyArray<CertifiedBlock>): Mismatch | undefined => {
  let confirmed = first - 1
  for (const { hash, number } of checkpoints) {
    if (number < first - 1) continue
    const header = chain.get(Math.max(number, first))
    const agrees = number < first ? header === undefined || header.parentHash === hash : header?.hash === hash
    if (!agrees) return { checkpoint: number, confirmed, wrong: header }
    confirmed = number
  }
  return undefined
}

export class CheckedChain {
  /** What the ledger says. It is kept apart, so that a wrong server cannot displace confirmed blocks. */
  readonly #offered: Chain = new Map()
  readonly #believed: Chain = new Map()
  #first: number
  /** The first offered block that may not be believed yet. */
  #next: number

  constructor(first: number) {
    this.#first = this.#next = first
  }

  /** Whether no block from the ledger is stored, believed or not. */
  get isEmpty(): boolean {
    return this.#offered.size === 0
  }

  /** Takes the ledger's next block, which may replace earlier ones (CP-4). */
  offer(header: Header): void {
    this.#first = Math.min(this.#first, header.number)
    if (put(this.#offered, header)) this.#next = Math.min(this.#next, header.number)
  }

  /** Whether the ledger has this block, and the block is not believed. */
  doubts({ hash, number }: BlockRef): boolean {
    return this.#offered.get(number)?.hash === hash && this.#believed.get(number)?.hash !== hash
  }

  /** Drops all offered and believed headers with a number below `first`. */
  forgetBefore(first: number): void {
    for (; this.#first < first; this.#first++) {
      this.#offered.delete(this.#first)
      this.#believed.delete(this.#first)
    }
    this.#next = Math.max(this.#next, first)
  }

  /** Returns what has changed since the last check. `checkpoints` are the blocks of the live ones, oldest first. */
  check(checkpoints: ReadonlyArray<CertifiedBlock>): ChainChange {
    const mismatch = mismatchOf(this.#offered, this.#first, checkpoints)
    const dropAfter = this.#dropRefuted(mismatchOf(this.#believed, this.#first, checkpoints), mismatch)
    const blocks: Array<Header> = []
    for (; this.#next <= (mismatch?.confirmed ?? Infinity) && this.#offered.has(this.#next); this.#next++) {
      const header = this.#offered.get(this.#next)!
      if (put(this.#believed, header)) blocks.push(header)
    }
    return { dropAfter, blocks, mismatch }
  }

  /**
   * Drops the believed blocks that a checkpoint refutes. Returns the last block that stays, or undefined if none is
   * dropped.
   */
  #dropRefuted(believed: Mismatch | undefined, offered: Mismatch | undefined): number | undefined {
    if (believed === undefined || !this.#believed.has(believed.confirmed + 1)) return undefined
    const leadsAstray = offered?.wrong !== undefined && offered.checkpoint === believed.checkpoint
    if (believed.wrong === undefined && !leadsAstray) return undefined
    truncate(this.#believed, believed.confirmed)
    this.#next = Math.min(this.#next, believed.confirmed + 1)
    return believed.confirmed
  }
}
