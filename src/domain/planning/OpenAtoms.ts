/**
 * The work that a forest of proofs still needs, the most critical first (OC-3).
 */
import { Forest, type Piece } from "../forest/Forest.ts"
import { type Atom, blockAtom, type Range } from "./Atom.ts"
import { MergePieces } from "./Merges.ts"

/** How many unproven blocks beyond the horizon to consider: in rounds of all provers, and at least. */
const [roundsAhead, leastAhead] = [8, 64]

export class OpenAtoms<P extends Piece> {
  /** Change it only through this class, unless a block is appended. */
  readonly forest: Forest<P>
  readonly #pieces: MergePieces<P> | undefined
  /** From the tip up to here, every window has a single proof. */
  #wholeTo: number

  /**
   * @param mergeUpTo the most blocks in a merged proof; 0 if the proof system does not merge
   * @param maxAppended the most blocks that one proof adds to another
   * @param runBlocks the blocks of a led run
   */
  constructor(tip: number, mergeUpTo: number, maxAppended: number | undefined, runBlocks?: number) {
    this.forest = new Forest(tip)
    this.#pieces = mergeUpTo > 1 ? new MergePieces(mergeUpTo, maxAppended, runBlocks) : undefined
    this.#wholeTo = tip
  }

  /** The end of the blocks that need no more proofs, as of the last call of {@link next}. */
  get completeTo(): number {
    return this.#pieces === undefined ? this.forest.reach : this.#wholeTo
  }

  /** Returns false if the proof was known or is behind the tip. */
  add(piece: P): boolean {
    if (!this.forest.add(piece)) return false
    this.#pieces?.add(piece)
    return true
  }

  /** Removes all blocks above a number, and returns their proofs. */
  truncate(number: number): ReadonlyArray<P> {
    this.#pieces?.truncate(number)
    this.#wholeTo = this.forest.tip
    return this.forest.truncate(number)
  }

  moveTip(number: number): void {
    this.forest.moveTip(number)
    this.#wholeTo = number
  }

  forget(below: number): void {
    this.forest.forget(below)
    this.#pieces?.forget(below)
  }

  /** Whether an atom still needs a proof. */
  has({ from, to }: Range): boolean {
    const { head, reach, tip } = this.forest
    // Proofs that begin behind the tip continue nothing.
    if (from < tip) return false
    // A peer may have received a block a little earlier than this node.
    if (to > head) return true
    if (to - from > 1) return this.#pieces?.isWhole(from, to) === false
    // The tree first needs the block after its reach, even if a proof that does not join the tree covers it. The same holds for merges.
    return !this.forest.covers(to) || to === reach + 1 || this.#lacks(to)
  }

  /** Whether a window cannot become one proof without this block's, although a proof that does not join the others covers it. */
  #lacks(number: number): boolean {
    const pieces = this.#pieces
    if (pieces === undefined || number <= this.#wholeTo || pieces.isWhole(number - 1, number)) return false
    return pieces.lacking(Math.max(this.#wholeTo, pieces.startOf(number - 1))).includes(number)
  }

  /** The starts of windows without a single proof, from the tip on, until they contain `blocks` blocks. */
  #windows(pieces: MergePieces<P>, blocks: number): ReadonlyArray<number> {
    const { head } = this.forest
    const windows: Array<number> = []
    let found = 0
    // A small remainder is included, because otherwise most provers would be idle at the end.
    for (let start = this.#wholeTo; start < head && (found < blocks || head - start < 2 * blocks);) {
      const whole = pieces.wholeFrom(start)
      if (whole > start) {
        if (start === this.#wholeTo) this.#wholeTo = whole
        start = whole
        continue
      }
      windows.push(start)
      const end = pieces.endOf(start)
      found += end - start
      start = end
    }
    return windows
  }

  /**
   * @param horizon the number of blocks whose merges come before later blocks
   * @param capacity how many proofs all provers run at once
   */
  *next(horizon: number, capacity: number): Generator<Atom<P>> {
    const { forest } = this
    const windows = this.#pieces === undefined ? [] : this.#windows(this.#pieces, horizon)
    const last = windows.at(-1)
    let waiting = last !== undefined
    const end = last === undefined ? forest.tip : last + this.#pieces!.window
    /** Blocks that a window lacks although another prover's piece covers them. The others come by themselves. */
    const covered = (start: number) => this.#pieces!.lacking(start).filter((number) => number !== forest.reach + 1 && forest.covers(number))
    /** The next update waits for the oldest window. In the others, smaller merges come first, so that no prover waits for them. */
    const merges = () => {
      const [oldest = [], ...others] = windows.map((start): ReadonlyArray<Atom<P>> => [...covered(start).map(blockAtom), ...this.#pieces!.within(start)])
      return [...oldest, ...others.flat().sort((a, b) => (a.to - a.from) - (b.to - b.from) || a.from - b.from)]
    }

    const first = forest.reach < forest.head ? forest.reach + 1 : undefined
    const most = Math.max(roundsAhead * capacity, leastAhead)
    for (let number = first, found = 0; number !== undefined && found < most; number = forest.uncovered(number)) {
      if (number > end) found++
      if (waiting && number > end) {
        waiting = false
        yield* merges()
      }
      yield blockAtom(number)
    }
    if (waiting) yield* merges()
  }
}
