/**
 * The credits of an account in the pure engine, as a node with two honest providers confirms them.
 */
import { day } from "../../../domain/outbox/Budget.ts"
import type { Earning, Earnings } from "../../../domain/outbox/NetBudget.ts"
import { finalAfter } from "../../ModelEarnings.ts"

export class Credits {
  readonly #young: Array<{ amount: bigint; readonly at: number }> = []
  readonly #final: Array<Earning> = []

  /** @param at in milliseconds */
  add(amount: bigint, at: number): void {
    const last = this.#young.at(-1)
    if (last?.at === at) return void (last.amount += amount)
    this.#age(at)
    this.#young.push({ amount, at })
  }

  earningsAt(now: number): Earnings {
    this.#age(now)
    return { confirmed: this.#final, confirmedAt: now }
  }

  #age(now: number): void {
    while (this.#young[0] !== undefined && now - this.#young[0].at >= 1_000 * finalAfter)
      this.#final.push(this.#young.shift()!)
    while (this.#final[0] !== undefined && now - this.#final[0].at >= day) this.#final.shift()
  }
}
