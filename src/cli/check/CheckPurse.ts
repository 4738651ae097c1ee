/**
 * The budget for bought proofs in `lignum check prover`. It stores nothing, because the check makes one proof after
 * another and repeats none.
 */
import { Effect } from "effect"
import { shortAmount } from "../../domain/AmountText.ts"
import { ProvingFailed } from "../../proofs/ProofSystem.ts"
import type { Purse } from "../../proofs/Purse.ts"

/** Returns a purse that subtracts each purchase's maximum cost from `budget`, and refuses one that exceeds the rest. */
export const checkPurse = (budget: bigint): Purse => {
  let left = budget
  return {
    latest: () => undefined,
    buy: (_, cost) =>
      Effect.suspend(() => {
        const reason = `it may cost ${shortAmount(cost, left)}, and ${shortAmount(left, cost)} is left of --budget`
        if (cost > left) return Effect.fail(new ProvingFailed({ subject: "at a service", reason, retry: false }))
        left -= cost
        return Effect.logInfo(`buys a proof for at most ${shortAmount(cost)}`)
      }),
    correct: () => Effect.void,
    conclude: () => Effect.void
  }
}
