/**
 * Finds the payees of an update for which the vault has no storage yet (RW-11). The settler asks only while its limit
 * of loss holds an update back, and once for each payee and tip.
 */
import { Effect } from "effect"
import { L1, type L1Unavailable } from "../../../chains/l1/L1.ts"
import type { Address, BlockHash } from "../../../domain/Hash.ts"

/** Whether the vault has no storage for a payee: L1 shows neither an update nor a credit for it. */
const lacksStorage = Effect.fnUntraced(function*(payee: Address): Effect.fn.Return<boolean, L1Unavailable, L1> {
  const l1 = yield* L1
  const { updates } = yield* l1.reputationOf(payee)
  return updates === 0n && (yield* l1.creditOf(payee)) === 0n
})

export class NewPayees {
  #tip: BlockHash | undefined
  readonly #answers = new Map<Address, boolean>()

  /** Whether the payee has no storage. False if it was not looked up at this tip. */
  has(tip: BlockHash, payee: Address): boolean {
    return tip === this.#tip && this.#answers.get(payee) === true
  }

  /**
   * Reads from L1 which payees have no storage in the vault, and caches the answers for `has` until the tip changes.
   */
  ask(tip: BlockHash, payees: ReadonlyArray<Address>): Effect.Effect<void, L1Unavailable, L1> {
    return Effect.suspend(() => {
      if (tip !== this.#tip) this.#answers.clear()
      this.#tip = tip
      const open = new Set(payees.filter((payee) => !this.#answers.has(payee)))
      const askAbout = (payee: Address): Effect.Effect<unknown, L1Unavailable, L1> =>
        Effect.map(lacksStorage(payee), (isNew) => this.#answers.set(payee, isNew))
      return Effect.forEach(open, askAbout, { concurrency: 4, discard: true })
    })
  }
}
