/**
 * Approves and records what one attempt at a job spends on a proving service (OC-8).
 */
import { Effect, Option } from "effect"
import { explainDeclined } from "../../domain/planning/pay/Buying.ts"
import { defaultHintRules } from "../../domain/planning/peers/Hint.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { ProvingFailed } from "../../proofs/ProofSystem.ts"
import type { Purse } from "../../proofs/Purse.ts"
import type { Purchase, PurchaseBook } from "../store/Purchases.ts"
import type { Jobs, JobSpec } from "./Jobs.ts"
import { aboutOf, proverGasOf } from "./ProofJobs.ts"

/**
 * The minimum time from an attempt's start to its purchase, except for a final proof. Two provers that begin the same
 * work notice it within the grace period, and one stops.
 */
const coolingOff = defaultHintRules.grace

const refusals = {
  Outdated: { reason: "another attempt has bought it meanwhile" },
  JobLoses: { reason: "the service has charged for it twice without a valid proof, so the node waits for an hour" },
  ServiceLoses: {
    reason:
      "the service has charged for three orders in a row without a valid proof, so the node buys nothing for an hour",
    byService: true
  }
}

/** Creates the `Purse` of one attempt, which checks each purchase against the operator's limits and stores it. */
export const makeJobPurse = Effect.fnUntraced(function*(
  book: PurchaseBook,
  jobs: Jobs["Service"],
  spec: JobSpec
): Effect.fn.Return<Purse> {
  const { id: job, kind, subject } = spec
  const began = yield* uptime
  let latest = yield* book.latest(job)
  const next = (text: string | undefined, cost: bigint): Purchase => ({
    job,
    number: (latest?.number ?? 0) + 1,
    text,
    cost
  })

  const buy = Effect.fnUntraced(function*(text: string, cost: bigint) {
    if (kind !== "submission") yield* Effect.sleep(Math.max(began + coolingOff - (yield* uptime), 0))
    const block = Option.getOrUndefined(aboutOf(job))?.block.number ?? 0
    const purchase = next(text, cost)
    const verdict = yield* book.add(purchase, { kind, block, gas: yield* proverGasOf(spec) })
    switch (verdict._tag) {
      case "Stored":
        return void (latest = purchase)
      case "TooDear":
      case "OverBudget":
        // That is no failure of the job. The planner or the settler asks again when the proof is affordable.
        return yield* Effect.andThen(jobs.cancel([job], explainDeclined(verdict)), Effect.never)
      default:
        return yield* new ProvingFailed({ subject, retry: true, ...refusals[verdict._tag] })
    }
  })

  const correct = Effect.fnUntraced(function*(text: string | undefined, cost: bigint) {
    if (latest === undefined && text === undefined && cost === 0n) return
    const purchase = latest?.text === undefined ? next(text, cost) : { ...latest, text: text ?? latest.text, cost }
    if (purchase.number === latest?.number && purchase.text === latest.text && cost === latest.cost) return
    yield* book.put(purchase)
    latest = purchase
  })

  const conclude: Purse["conclude"] = (outcome) =>
    Effect.suspend(() => latest ? book.conclude(latest, outcome) : Effect.void)

  return { latest: () => latest?.text, buy, correct, conclude }
})
