/**
 * Asks validators which changes of terms they run with.
 */
import { Effect, Result, Schema, Struct } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import { quorumOf } from "../../domain/QuorumCertificate.ts"
import { Batch } from "../../domain/source/Batch.ts"
import { Offer, termsIn } from "../../domain/source/OfferedCheckpoints.ts"
import { sharedBy, type TermChanges } from "../../domain/source/Terms.ts"

const Stated = Schema.Struct(Struct.pick(Offer.fields, ["laterTerms", "newest", "terms"]))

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
      onSuccess: (stated) => ({ url, changes: termsIn(stated), newest: stated.newest }),
      onFailure: ({ reason }) => ({ url, failure: reason })
    }))
  )

export const askTerms = (urls: ReadonlyArray<string>): Asking<ReadonlyArray<ValidatorTerms>> => {
  return Effect.forEach(urls, askOne, { concurrency: "unbounded" })
}

const sampledBatches = 64

/** A validator's newest batches. Empty if it does not tell them. */
export const askRecentBatches = (
  { newest, url }: Pick<ValidatorTerms, "newest" | "url">
): Asking<ReadonlyArray<Batch>> => {
  if (newest === undefined) return Effect.succeed([])
  const page = askJson(url, `batches?from=${Math.max(newest - sampledBatches + 1, 1)}`, Schema.Array(Batch))
  return Effect.orElseSucceed(Effect.timeout(page, "10 seconds"), () => [])
}

/** The changes that a quorum has accepted. */
export const agreedTerms = (validators: ReadonlyArray<ValidatorTerms>): TermChanges =>
  sharedBy(quorumOf(validators.length), validators.map(({ changes = [] }) => changes))
