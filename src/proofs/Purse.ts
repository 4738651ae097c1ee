/**
 * Lets a prover buy a proof from a service (OC-8). Amounts are in wei.
 *
 * A prover cannot keep its own record of purchases: its job may move to another host, and all hosts share one budget.
 * So the job passes down its part of the node's record. The node does not read the prover's texts.
 */
import { Context, Effect } from "effect"
import { ProvingFailed } from "./ProofSystem.ts"

/** `lost`: the service has charged, and has given no valid proof. */
export type Outcome = "delivered" | "lost"

/** One job's access to the node's budget and record of purchases. */
export interface Purse {
  /** The text of the newest purchase for this proof, by any attempt. */
  readonly latest: () => string | undefined
  /**
   * Records a purchase of at most `cost`, or fails if the budget lacks it. The prover may send its order only after
   * that.
   */
  readonly buy: (text: string, cost: bigint) => Effect.Effect<void, ProvingFailed>
  /** Corrects the newest purchase. Without one, it counts a cost that the prover has not asked for. */
  readonly correct: (text: string | undefined, cost: bigint) => Effect.Effect<void>
  /** Notes whether the purchases have given the proof. */
  readonly conclude: (outcome: Outcome) => Effect.Effect<void>
}

/** The job budget of the running attempt. The default refuses every purchase. */
export const Purse = Context.Reference<Purse>("lignum/Purse", {
  defaultValue: () => ({
    latest: () => undefined,
    buy: () =>
      Effect.fail(
        new ProvingFailed({
          subject: "at a service",
          reason: "the prover wants to buy a proof, and has no budget: " +
            "give a node `buying.dailyBudget`, or `lignum check prover` the flag --budget",
          retry: true,
          byService: true
        })
      ),
    correct: () => Effect.void,
    conclude: () => Effect.void
  })
})
