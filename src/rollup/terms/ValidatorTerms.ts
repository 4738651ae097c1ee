/**
 * Asks validators which changes of terms they run with, and counts their signatures (LK-6).
 */
import { Duration, Effect, Result, Schema, Struct } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import type { HexBytes } from "../../domain/Hash.ts"
import { quorumOf, ValidatorKey, type ValidatorKeyPair } from "../../domain/QuorumCertificate.ts"
import { Batch } from "../../domain/source/Batch.ts"
import { Offer } from "../../domain/source/OfferedCheckpoints.ts"
import { scheduleText } from "../../domain/source/Surcharge.ts"
import { sharedBy, type TermChanges } from "../../domain/source/Terms.ts"
import {
  isSignedStatement,
  type RollupIdentity,
  signStatement,
  type Statement
} from "../../domain/ValidatorStatement.ts"

const Stated = Schema.Struct({
  ...Struct.pick(Offer.fields, ["newest", "terms", "termsSignature"]),
  publicKey: Schema.optionalKey(ValidatorKey)
})

/** The maximum size of an offer: enough for its checkpoints and a `terms.json` at its limit of 1 MB. */
const maxOfferBytes = 2 * 1024 * 1024

export interface ValidatorTerms {
  readonly url: string
  /** Undefined if it gave no answer. */
  readonly changes?: TermChanges
  /** The number of its newest batch. Releases that cannot change terms may not tell it. */
  readonly newest?: number | undefined
  /** The key in the answer, and its signature of the changes. Neither is checked yet. */
  readonly publicKey?: ValidatorKey | undefined
  readonly signature?: HexBytes | undefined
  readonly failure?: string
}

type Asking<A> = Effect.Effect<A, never, HttpClient.HttpClient>

/** Fetches one validator's terms and newest batch number. An error or a 4-second timeout becomes `failure`. */
const askOne = (url: string): Asking<ValidatorTerms> =>
  askJson(url, "offer", Stated, maxOfferBytes).pipe(
    Effect.timeoutOrElse({ duration: "4 seconds", orElse: () => Effect.fail({ reason: "it took over 4 seconds" }) }),
    Effect.result,
    Effect.map(Result.match({
      onSuccess: ({ newest, publicKey, termsSignature: signature, ...stated }) => {
        return { url, changes: stated.terms ?? [], newest, publicKey, signature }
      },
      onFailure: ({ reason }) => ({ url, failure: reason })
    }))
  )

/** Asks all validators concurrently for their terms and newest batch number. Each failure is in its result. */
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

/**
 * Returns the message that a validator signs for its terms. It has plain numbers, so that it does not depend on how a
 * version writes amounts and durations.
 */
const statementOf = (rollup: RollupIdentity, changes: TermChanges): Statement => {
  const lines = changes.map(({ blockGas, blockTime, ceiling = "none", floor, fromBatch, schedule }) =>
    [fromBatch, floor, ceiling, blockGas, Duration.toMillis(blockTime), scheduleText(schedule)].join(" ")
  )
  return { kind: "terms", rollup, text: lines.join("\n") }
}

export const signTerms = (rollup: RollupIdentity, { secretKey }: ValidatorKeyPair, changes: TermChanges): HexBytes =>
  signStatement(secretKey, statementOf(rollup, changes))

/** Whether one of the seated keys has signed the changes in an answer. */
export const hasSeatedSignature = (
  rollup: RollupIdentity,
  seated: ReadonlyArray<ValidatorKey>,
  { changes = [], publicKey, signature }: ValidatorTerms
): boolean =>
  publicKey !== undefined && signature !== undefined && seated.includes(publicKey) &&
  isSignedStatement(publicKey, statementOf(rollup, changes), signature)

/**
 * Returns the changes that a quorum of the seated keys has signed. A key counts once, however many servers return it.
 */
export const agreedTerms = (
  rollup: RollupIdentity,
  seated: ReadonlyArray<ValidatorKey>,
  answers: ReadonlyArray<ValidatorTerms>
): TermChanges => {
  const signed = answers.filter((answer) => hasSeatedSignature(rollup, seated, answer))
  // A server can replay a key's earlier list, which is shorter.
  const shortestFirst = signed.toSorted((one, other) => one.changes!.length - other.changes!.length)
  const byKey = new Map(shortestFirst.map(({ changes = [], publicKey }) => [publicKey, changes]))
  return sharedBy(quorumOf(seated.length), [...byKey.values()])
}
