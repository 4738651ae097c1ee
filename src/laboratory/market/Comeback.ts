/**
 * Measures how long the other provers need to earn again after a player has stopped. Times are seconds.
 */
import type { Address } from "../../domain/Hash.ts"
import type { Market } from "./Market.ts"

export class Comeback {
  /** Null until L1 has paid each of them for a block. */
  took: number | null = null
  readonly #stopsAt: number
  readonly #unpaid: Set<Address>

  constructor({ groups }: Market) {
    const stops = groups.flatMap(({ stopsAt }) => stopsAt ?? [])
    const others = stops.length === 0 ? [] : groups.filter(({ stopsAt }) => stopsAt === undefined)
    this.#stopsAt = Math.max(...stops)
    this.#unpaid = new Set(others.flatMap(({ accounts }) => accounts.map(({ address }) => address)))
  }

  leafPaid(address: Address, second: number): void {
    if (second < this.#stopsAt || !this.#unpaid.delete(address)) return
    if (this.#unpaid.size === 0) this.took = second - this.#stopsAt
  }
}
