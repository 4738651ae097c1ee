/**
 * Charges the losses of blocks to the allowance of `LossAllowance.ts`. A block draws its loss when its proof begins.
 * If it begins again, it draws only what it has not drawn before, so a failing prover does not use the allowance up.
 */
import { max } from "effect/BigInt"
import type { PricedBlock } from "./ReservationPrice.ts"

/** What a block has drawn for its proof, and for orders that gave none. */
interface Charge {
  readonly proof: bigint
  readonly lostOrders: bigint
}

export class Losses {
  readonly #blockAt: (number: number) => PricedBlock | undefined
  readonly #charges = new WeakMap<PricedBlock, Charge>()
  #allowed = 0n
  #drawn = 0n
  #refused: bigint | undefined

  constructor(blockAt: (number: number) => PricedBlock | undefined) {
    this.#blockAt = blockAt
  }

  /** What the present decision has drawn. */
  get drawn(): bigint {
    return this.#drawn
  }

  /** The first loss for which it has found too little left. */
  get refused(): bigint | undefined {
    return this.#refused
  }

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
      if (before.proof === 0n || lostOrders <= before.lostOrders) continue
      this.#drawn += lostOrders - before.lostOrders
      this.#charges.set(this.#blockAt(number)!, { ...before, lostOrders })
    }
  }

  affords(number: number, loss: bigint): boolean {
    const needed = loss - this.#chargeOf(number).proof
    if (needed > this.left) this.#refused ??= needed
    return needed <= this.left
  }

  charge(number: number, loss: bigint): void {
    const before = this.#chargeOf(number)
    if (loss <= before.proof) return
    this.#drawn += loss - before.proof
    this.#charges.set(this.#blockAt(number)!, { ...before, proof: loss })
  }

  #chargeOf(number: number): Charge {
    const block = this.#blockAt(number)
    return (block && this.#charges.get(block)) ?? { proof: 0n, lostOrders: 0n }
  }
}
