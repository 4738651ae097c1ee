/**
 * Charges the losses of blocks to the allowance of `LossAllowance.ts`. A block draws its loss when its proof begins.
 * If it begins again, it draws only what it has not drawn before, so a failing prover does not use the allowance up.
 * The charges are stored with the allowance, so that also holds after a restart.
 *
 * Beside a later block's loss, the allowance must also cover that of the oldest unproven block.
 */
import { Schema } from "effect"
import { max } from "effect/BigInt"
import { BlockHash } from "../../Hash.ts"

/** What a block has drawn for its proof, and for orders that gave none. */
export const Charge = Schema.Struct({
  number: Schema.Int,
  hash: BlockHash,
  proof: Schema.BigIntFromString,
  lostOrders: Schema.BigIntFromString
})
export type Charge = typeof Charge.Type

export class Losses {
  readonly #hashAt: (number: number) => BlockHash | undefined
  readonly #charges: Map<number, Charge>
  #allowed = 0n
  #drawn = 0n
  #refused: bigint | undefined

  constructor(hashAt: (number: number) => BlockHash | undefined, charges: ReadonlyArray<Charge>) {
    this.#hashAt = hashAt
    this.#charges = new Map(charges.map((charge) => [charge.number, charge]))
  }

  /** The charges of the unsettled blocks. */
  get charges(): ReadonlyArray<Charge> {
    return [...this.#charges.values()]
  }

  /** What the present decision has drawn. */
  get drawn(): bigint {
    return this.#drawn
  }

  /** The first loss of this decision for which too little was left. */
  get refused(): bigint | undefined {
    return this.#refused
  }

  /** The wei of the loss allowance that the present decision can still draw, at least 0. */
  get left(): bigint {
    return max(this.#allowed - this.#drawn, 0n)
  }

  /**
   * Begins a decision.
   *
   * @param lost the cost of each block's orders that gave no proof
   */
  open(allowed: bigint, lost: ReadonlyMap<number, bigint> | undefined): void {
    this.#allowed = allowed
    this.#drawn = 0n
    this.#refused = undefined
    for (const [number, lostOrders] of lost ?? []) {
      const before = this.#chargeOf(number)
      if (before === undefined || lostOrders <= before.lostOrders) continue
      this.#drawn += lostOrders - before.lostOrders
      this.#charges.set(number, { ...before, lostOrders })
    }
  }

  /** Whether the allowance covers the part of a block's loss that is not charged yet. Records the first refusal. */
  affords(number: number, loss: bigint): boolean {
    const needed = loss - (this.#chargeOf(number)?.proof ?? 0n)
    if (needed > this.left) this.#refused ??= needed
    return needed <= this.left
  }

  /** Draws the part of a block's loss that is not charged yet from the allowance. */
  charge(number: number, loss: bigint): void {
    const { lostOrders = 0n, proof = 0n } = this.#chargeOf(number) ?? {}
    if (loss <= proof) return
    this.#drawn += loss - proof
    this.#charges.set(number, { number, hash: this.#hashAt(number)!, proof: loss, lostOrders })
  }

  /** Deletes the charges of the settled blocks, up to and including `tip`. */
  forget(tip: number): void {
    for (const number of this.#charges.keys()) if (number <= tip) this.#charges.delete(number)
  }

  /** Returns a block's charge, unless the ledger has replaced that block (CP-4). */
  #chargeOf(number: number): Charge | undefined {
    const charge = this.#charges.get(number)
    return charge?.hash === this.#hashAt(number) ? charge : undefined
  }
}
