/**
 * Keeps a validator from signing with terms that it has only learnt, while it ran as a mirror (LK-7).
 *
 * Terms that the operator has accepted once stay accepted, so a lost `terms.json` does not stop the signing.
 */
import { Effect } from "effect"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { KnownTerms } from "../terms/KnownTerms.ts"
import type { Refusal } from "./BatchSigner.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"

export interface TermsConsent {
  /** Fails while the batches have terms that the operator has not accepted. */
  readonly check: Effect.Effect<void, Refusal>
  /** Raises `TermsNotAccepted` until `terms.json` has all terms, and then stores the consent. */
  readonly run: Effect.Effect<never, StoreFault>
}

const refusal: Refusal = { message: "its operator has not accepted the terms that it learnt as a mirror" }

/** Returns the check that blocks signing until the operator accepts learnt terms, and the loop that awaits that. */
export const openTermsConsent = Effect.fnUntraced(function*(
  store: BatchStore,
  terms: KnownTerms,
  alarms: Alarms["Service"]
): Effect.fn.Return<TermsConsent, StoreFault> {
  const mayHaveLearnt = yield* store.mayHaveLearntTerms()
  const hasConsent = (): boolean => !mayHaveLearnt || terms.isAccepted
  const run = Effect.gen(function*() {
    if (!hasConsent()) yield* alarms.observe("the consent to the terms", { _tag: "TermsNotAccepted" })
    while (!hasConsent()) yield* Effect.sleep("1 second")
    yield* alarms.observe("the consent to the terms", undefined)
    if (mayHaveLearnt) yield* store.noteTermsOrigin("accepted")
    return yield* Effect.never
  })
  return { check: Effect.suspend(() => hasConsent() ? Effect.void : Effect.fail(refusal)), run }
})
