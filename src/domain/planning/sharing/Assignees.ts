/**
 * Decides how long a block is left to its assignee (RW-13). Times are in milliseconds, by the node's own clock.
 *
 * An assignee has time until its block is late. If it lets a block wait, it is `silent`, and substitutes prove its
 * blocks at once. With its next proof it is `doubted`, and has a few minutes. An update without a fault ends the doubt.
 */
import { assigneeOf, type Assignment, noAssignment } from "../../contracts/Assignment.ts"
import type { Address } from "../../Hash.ts"

/** A block that is not settled, and when the node first saw it. */
export interface WaitingBlock {
  readonly number: number
  readonly seenAt: number
}

/** A doubted assignee has this part of the target lag, and at least the time of so many of this node's proofs. */
const partInDoubt = 0.1
const proofsInDoubt = 3

/** Returns a key that identifies the provers that get blocks and their order, to compare two assignments. */
const placesOf = ({ among, order }: Assignment): string => `${among} ${order.slice(0, among).join()}`

export class Assignees {
  readonly #targetLag: number
  #assignment = noAssignment
  #timeInDoubt: number
  readonly #distrusted = new Map<Address, "silent" | "doubted">()
  /** The blocks whose assignee's proof is known. */
  readonly #delivered = new Set<number>()
  /** When the oldest block was seen that an assignee has missed since its last proof. */
  readonly #owesSince = new Map<Address, number>()

  /**
   * Creates the state without an assignment.
   *
   * @param targetLag in seconds
   */
  constructor(targetLag: number) {
    this.#targetLag = 1_000 * targetLag
    this.#timeInDoubt = partInDoubt * this.#targetLag
  }

  /** The order of provers by which L1 currently assigns blocks. */
  get assignment(): Assignment {
    return this.#assignment
  }

  /** Returns whether blocks have other assignees now. Then the caller has to {@link deliver} its proofs again. */
  assign(assignment: Assignment): boolean {
    const differs = placesOf(assignment) !== placesOf(this.#assignment)
    this.#assignment = assignment
    if (differs) this.#delivered.clear()
    return differs
  }

  /** Sets how long this node's proofs take. */
  pace(usualTime: number): void {
    const time = Math.max(partInDoubt * this.#targetLag, proofsInDoubt * usualTime)
    this.#timeInDoubt = Math.min(time, this.#targetLag)
  }

  /** Returns the prover to which L1 assigns a block. Undefined if it has no assignee. */
  of(number: number): Address | undefined {
    return assigneeOf(this.#assignment, number)
  }

  /** Whether a prover's proof of a block would earn none of its fees. */
  isSubstitute(number: number, prover: Address): boolean {
    return (this.of(number) ?? prover) !== prover
  }

  /** Whether a block's proof by its own assignee is known. */
  isDelivered(number: number): boolean {
    return this.#delivered.has(number)
  }

  /** Records a block's proof if its assignee made it. A `silent` assignee then becomes `doubted`. */
  deliver(number: number, prover: Address): void {
    if (this.of(number) !== prover || this.#delivered.has(number)) return
    this.#delivered.add(number)
    this.#owesSince.delete(prover)
    if (this.#distrusted.has(prover)) this.#distrusted.set(prover, "doubted")
  }

  /** The time from which substitutes prove a block. */
  opensAt({ number, seenAt }: WaitingBlock): number {
    const distrust = this.#distrusted.get(this.of(number)!)
    return seenAt + (distrust === undefined ? this.#targetLag : distrust === "doubted" ? this.#timeInDoubt : 0)
  }

  /** The time at which a block is late. */
  lateAt({ seenAt }: WaitingBlock): number {
    return seenAt + this.#targetLag
  }

  /** Marks the assignees whose time for a block is over as `silent`. The blocks come oldest first. */
  review(blocks: Iterable<WaitingBlock>, now: number): void {
    if (this.#assignment.among === 0) return
    for (const block of blocks) {
      if (now < block.seenAt + this.#timeInDoubt) return
      const assignee = this.#debtorOf(block)
      if (assignee !== undefined && now >= this.opensAt(block)) this.#distrusted.set(assignee, "silent")
    }
  }

  /** Judges the assignees of an update's blocks. */
  settle(blocks: ReadonlyArray<WaitingBlock>, now: number): void {
    if (this.#assignment.among === 0) return
    for (const { number } of blocks) if (this.#delivered.has(number)) this.#distrusted.delete(this.of(number)!)
    for (const block of blocks) {
      const assignee = this.#debtorOf(block)
      if (assignee === undefined) continue
      const since = this.#owesSince.getOrInsert(assignee, block.seenAt)
      if (now >= since + this.#timeInDoubt) this.#distrusted.set(assignee, "silent")
    }
  }

  /** Forgets a settled block. */
  forget(number: number): void {
    this.#delivered.delete(number)
  }

  /** Forgets the proofs of blocks above a number, because the ledger replaced them (CP-4). */
  truncate(number: number): void {
    for (const delivered of this.#delivered) if (delivered > number) this.#delivered.delete(delivered)
  }

  /** The assignee of a block, if its proof is not known. */
  #debtorOf({ number }: WaitingBlock): Address | undefined {
    return this.#delivered.has(number) ? undefined : this.of(number)
  }
}
