/**
 * Finds the paid provers whose storage slot a claim would empty (OC-2). Only a block with prover gas leaves a
 * reputation in that slot, and L1's events do not tell who has proven one.
 */
import { Effect } from "effect"
import type { L1 } from "../../../chains/l1/L1.ts"
import type { Address } from "../../../domain/Hash.ts"
import type { LeafPayments } from "../../../domain/planning/sharing/Sharing.ts"

export class PaidStrangers {
  readonly #l1: Pick<L1["Service"], "reputationOf">
  /** The last block of the newest update that was checked. */
  #askedTo = -1

  constructor(l1: Pick<L1["Service"], "reputationOf">) {
    this.#l1 = l1
  }

  /**
   * Marks each paid prover as `withoutReputation`, unless L1 shows a reputation in this call. It reads L1 only for new
   * payments to unknown provers. Without an answer, the prover stays unknown until its next payment.
   */
  readonly mark = Effect.fnUntraced(function*(
    this: PaidStrangers,
    updates: ReadonlyArray<LeafPayments>,
    isKnown: (prover: Address) => boolean
  ): Effect.fn.Return<ReadonlyArray<LeafPayments>> {
    const strangersOf = ({ provers }: LeafPayments): Array<Address> => provers.filter((prover) => !isKnown(prover))
    const asked = new Set(updates.filter(({ to }) => to > this.#askedTo).flatMap(strangersOf))
    this.#askedTo = updates.at(-1)?.to ?? -1
    const reputable = new Set<Address>()
    const ask = (prover: Address): Effect.Effect<unknown, unknown> =>
      Effect.map(this.#l1.reputationOf(prover), (account) => account.updates > 0n && reputable.add(prover))
    if (asked.size > 0)
      yield* Effect.ignore(Effect.timeout(Effect.forEach(asked, ask, { concurrency: 4 }), "5 seconds"))
    return updates.map((update) => ({
      ...update,
      withoutReputation: update.provers.filter((prover) => !reputable.has(prover))
    }))
  })
}
