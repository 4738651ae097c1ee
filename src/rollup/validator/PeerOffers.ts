/**
 * Asks other validators for their offers.
 */
import { Effect } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import { Offer } from "../../domain/source/OfferedCheckpoints.ts"

/** Fetches `/offer` from each URL, and leaves out those that fail or take over five seconds. */
export const askOffers = (
  urls: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<Offer>, never, HttpClient.HttpClient> => {
  const ask = (url: string) => Effect.timeout(askJson(url, "offer", Offer), "5 seconds")
  const offerOf = (url: string) => Effect.orElseSucceed(Effect.map(ask(url), (offer) => [offer]), () => [])
  return Effect.map(Effect.forEach(urls, offerOf, { concurrency: "unbounded" }), (offers) => offers.flat())
}
