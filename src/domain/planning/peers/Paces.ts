/**
 * Estimates how long a task takes each prover (OC-3). Times are in milliseconds.
 *
 * No prover states its speed, so a false one takes real proofs. A node times its own proofs, and a peer's from the
 * first hint that names the task until the proof arrives. All nodes see the same proofs, so they come to about the same
 * figures.
 *
 * Bare times would not compare, because one prover may have had the full blocks, and another the empty ones. So a time
 * is the prover's *pace*, which is its time for a usual block, times the task's *size*. How much the size grows with
 * prover gas is measured, too: a zkVM's time is mostly gas, and a circuit takes as long for every block.
 */
import type { Address } from "../../Hash.ts"

/** A block by its prover gas, or a merge. */
export type Task = number | "merge"

interface Sample {
  readonly duration: number
  readonly gas: number
  /** Unset if the prover was overtaken, so that the duration is a guess. */
  readonly isProof?: true
}

/** A prover's time for a usual block. Undefined if nothing is known of it. */
export interface Pace {
  /** By all that is known of it. */
  readonly likely: number | undefined
  /** By its proofs alone. Failures must not buy a prover more patience. */
  readonly shown: number | undefined
}

/** The number of proofs whose median is a prover's pace. It is right although three of them met unusual blocks. */
const paceSamples = 7

/** The number of blocks whose mean is the typical prover gas. */
const rememberedBlocks = 32

/** The part of a usual block's time that grows with its prover gas is one of these. */
const gasParts = [0, 0.4, 0.8]

/** The weight that earlier evidence of that part keeps with each proof. */
const evidenceKept = 0.95

/** How long a peer's measured transit time counts. */
const transitKept = 3_600_000

/** Returns the median, the lower one for an even count. Undefined for an empty list. */
const middle = (values: ReadonlyArray<number>): number | undefined =>
  values.toSorted((a, b) => a - b)[(values.length - 1) >> 1]

export class Paces {
  readonly #samples = new Map<Address, ReadonlyArray<Sample>>()
  /** The provers of which a proof was timed. Of the others, only lower bounds are known. */
  readonly #measured = new Set<Address>()
  #blocks: ReadonlyArray<number> = []
  #usualGas = 0
  /** For each of {@link gasParts}, how badly it explains why one prover's times differ. */
  #errors = gasParts.map(() => 0)
  #gasPart = 0
  #merges: ReadonlyArray<number> = []
  #mergeSize = 1
  /** How long each peer's latest proof took from its end until it was here. */
  readonly #transits = new Map<Address, { readonly at: number; readonly transit: number }>()
  /** Computed when they are needed, until the next sample. */
  readonly #paces = new Map<Address, Pace>()
  #typical: number | undefined
  /** Every prover's pace until a proof is timed. */
  guess: number

  constructor(guess: number) {
    this.guess = guess
  }

  /**
   * Returns a prover's time for a typical block. An unknown prover gets the median of the others, or `guess` until a
   * proof is timed.
   */
  paceOf(prover: Address, by: keyof Pace = "likely"): number {
    return this.of(prover)[by] ?? this.typical ?? this.guess
  }

  /** Deletes the timings of all provers that fail the predicate. */
  retain(stays: (prover: Address) => boolean): void {
    for (const known of [this.#samples, this.#measured, this.#transits, this.#paces]) {
      for (const prover of known.keys()) if (!stays(prover)) known.delete(prover)
    }
    this.#typical = undefined
  }

  /** Whether enough tasks of this kind were timed to do without the times that a manifest states. */
  knows(task: Task): boolean {
    return task === "merge" ? this.#merges.length > 0 : this.#blocks.length >= paceSamples
  }

  /** Whether a proof of this prover was timed. */
  has(prover: Address): boolean {
    return this.#measured.has(prover)
  }

  /** Returns a prover's median time for a usual block, from its latest samples. The result is cached. */
  of(prover: Address): Pace {
    const known = this.#paces.get(prover)
    if (known !== undefined) return known
    const samples = this.#samples.get(prover) ?? []
    const paceOf = (some: ReadonlyArray<Sample>) => middle(some.map(({ duration, gas }) => duration / this.sizeOf(gas)))
    const likely = paceOf(samples)
    const pace = {
      likely,
      shown: samples.every(({ isProof }) => isProof) ? likely : paceOf(samples.filter(({ isProof }) => isProof))
    }
    this.#paces.set(prover, pace)
    return pace
  }

  /** What to expect of a prover of which nothing is known. Undefined before the first proof. */
  get typical(): number | undefined {
    return this.#typical ??= middle([...this.#measured].flatMap((prover) => this.of(prover).shown ?? []))
  }

  /** A task's time, in usual blocks. */
  sizeOf(task: Task, gasPart: number = this.#gasPart): number {
    if (task === "merge") return this.#mergeSize
    return this.#usualGas === 0 ? 1 : 1 - gasPart + gasPart * task / this.#usualGas
  }

  /** The most that an honest prover may need: no less than for a usual block, and all of it may grow with gas. */
  largestSizeOf(task: Task): number {
    if (task === "merge") return Math.max(this.#mergeSize, 1)
    return this.#blocks.length === 0 ? 1 : Math.max(task / Math.max(this.#usualGas, 1), 1)
  }

  /** Notes how long after its end a peer's proof has arrived. */
  travelled(peer: Address, transit: number, now: number): void {
    this.#transits.set(peer, { at: now, transit })
    for (const [other, { at }] of this.#transits) if (now - at > transitKept) this.#transits.delete(other)
  }

  /**
   * A peer's time for a proof that has arrived after `elapsed`. This node's own proofs do not travel, so on slow lines
   * every node would take itself for the fastest. A peer can feign a transit. So the shortest one of all peers counts,
   * and it never makes a peer faster than this node.
   *
   * @param own this node's time for the same task
   */
  withoutTransit(elapsed: number, own: number): number {
    const shortest = Math.min(...Array.from(this.#transits.values(), ({ transit }) => transit))
    return shortest === Infinity ? elapsed : Math.max(elapsed - shortest, Math.min(own, elapsed))
  }

  /** Notes the time of a finished proof. */
  proved(prover: Address, task: Task, duration: number): void {
    if (task === "merge") return this.#merged(prover, duration)
    this.#blocks = [...this.#blocks, task].slice(-rememberedBlocks)
    this.#usualGas = this.#blocks.reduce((sum, gas) => sum + gas) / this.#blocks.length
    const sample = { duration: Math.max(duration, 1), gas: task, isProof: true } as const
    const before = this.#samples.get(prover)?.at(-1)
    if (before?.isProof) this.#compare(before, sample)
    if (!this.#measured.has(prover)) this.#samples.delete(prover)
    this.#measured.add(prover)
    this.#add(prover, sample)
  }

  /**
   * Notes that a prover was late with a block, and that one which began later has proven it. A prover that is always
   * overtaken never finishes, so it counts as having been half done. Its pace thus doubles until it is right.
   */
  overtaken(prover: Address, task: Task, elapsed: number): void {
    if (task !== "merge") this.#add(prover, { duration: 2 * elapsed, gas: task })
  }

  /** Appends a timing to a prover's latest samples, and clears the cached paces. */
  #add(prover: Address, sample: Sample): void {
    this.#samples.set(prover, [...this.#samples.get(prover) ?? [], sample].slice(-paceSamples))
    this.#paces.clear()
    this.#typical = undefined
  }

  /** Updates the size of a merge, in usual blocks, from one merge's duration. Ignores a prover of unknown pace. */
  #merged(prover: Address, duration: number): void {
    const pace = this.of(prover).likely
    if (pace === undefined) return
    this.#merges = [...this.#merges, duration / pace].slice(-paceSamples)
    this.#mergeSize = middle(this.#merges)!
  }

  /** Refits the part of the proving time that grows with gas, from two consecutive proofs of one prover. */
  #compare(before: Sample, after: Sample): void {
    this.#errors = gasParts.map((part, i) => {
      const expected = before.duration * this.sizeOf(after.gas, part) / this.sizeOf(before.gas, part)
      return evidenceKept * this.#errors[i]! + Math.abs(Math.log(after.duration / expected))
    })
    this.#gasPart = gasParts[this.#errors.indexOf(Math.min(...this.#errors))]!
  }
}
