/**
 * Asks validators which changes of terms they run with.
 */
import { Effect, Result, Schema, Struct } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import { quorumOf } from "../../domain/QuorumCertificate.ts"
import { Offer } from "../../domain/source/Offer.ts"
import { sharedBy, type TermChanges } from "../../domain/source/Terms.ts"

const Stated = Schema.Struct(Struct.pick(Offer.fields, ["newest", "terms"]))

export interface ValidatorTerms {
  readonly url: string
  /** Undefined if it gave no answer. */
  readonly changes?: TermChanges
  /** The number of its newest batch. Releases that cannot change terms may not tell it. */
  readonly newest?: number | undefined
  readonly failure?: string
}

type Asking<A> = Effect.Effect<A, never, HttpClient.HttpClient>

const askOne = (url: string): Asking<ValidatorTerms> =>
  askJson(url, "offer", Stated).pipe(
    Effect.timeoutOrElse({ duration: "4 seconds", orElse: () => Effect.fail({ reason: "it took over 4 seconds" }) }),
    Effect.result,
    Effect.map(Result.match({
      onSuccess: ({ newest, terms = [] }) => ({ url, changes: terms, newest }),
      onFailure: ({ reason }) => ({ url, failure: reason })
    }))
  )

export const askTerms = (urls: ReadonlyArray<string>): Asking<ReadonlyArray<ValidatorTerms>> => {
  return Effect.forEach(urls, askOne, { concurrency: "unbounded" })
}

/** The changes that a quorum has accepted. */
export const agreedTerms = (validators: ReadonlyArray<ValidatorTerms>): TermChanges =>
  sharedBy(quorumOf(validators.length), validators.map(({ changes = [] }) => changes))
