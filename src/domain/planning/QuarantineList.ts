/**
 * The work that a planner skips because its job is quarantined (ND-4). A block that the ledger replaces is new work.
 */
import type { BlockHash } from "../Hash.ts"
import { type AtomKey, atomKey, type Range } from "./Atom.ts"

interface QuarantinedWork {
  readonly work: Range
  /** The hash of its last block. */
  readonly hash: BlockHash | undefined
  /** How often in a row the pool has reported the quarantine. */
  readonly answers: number
  /** Whether the pool may be asked again. */
  isDue: boolean
}

export class QuarantineList {
  readonly #known = new Map<AtomKey, QuarantinedWork>()
  readonly #hashAt: (number: number) => BlockHash | undefined

  constructor(hashAt: (number: number) => BlockHash | undefined) {
    this.#hashAt = hashAt
  }

  /**
   * Returns the quarantine entry of some work. Undefined if it has none, or if the ledger has replaced its last block.
   */
  of(work: Range): QuarantinedWork | undefined {
    const known = this.#known.get(atomKey(work))
    return known?.hash === this.#hashAt(work.to) ? known : undefined
  }

  /** The quarantined single blocks, without merges and without blocks that the ledger has replaced. */
  get blocks(): ReadonlyArray<Range> {
    return Array.from(this.#known.values(), ({ work }) => work).filter((work) =>
      work.to - work.from === 1 && this.of(work)
    )
  }

  /** Quarantines work, and returns how often in a row that has happened. */
  add(work: Range): number {
    const answers = (this.of(work)?.answers ?? 0) + 1
    this.#known.set(atomKey(work), { work, hash: this.#hashAt(work.to), answers, isDue: false })
    return answers
  }

  /** Ends the quarantine of all work that matches the predicate. */
  remove(isDone: (work: Range) => boolean): void {
    for (const [key, { work }] of this.#known) if (isDone(work)) this.#known.delete(key)
  }
}
