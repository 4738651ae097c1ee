/**
 * The check of `doctor` that tries each kind of request that a node needs, on each L1 provider.
 */
import { Effect } from "effect"
import { type Asker, describe, type Refusal, probeProvider } from "../../chains/l1/providers/ProviderNeeds.ts"
import { type ProviderUrls, urlsOf } from "../../chains/l1/Providers.ts"
import { ProviderOf } from "../../chains/l1/providers/HttpProvider.ts"
import type { Condition } from "../../domain/Condition.ts"
import type { Check } from "./Check.ts"

/** Turns the providers' refusals into a finding. It is blocking only if no provider serves some kind of request. */
const conditionOf = (byProvider: ReadonlyArray<ReadonlyArray<Refusal>>): Condition | undefined => {
  const first = byProvider.find(({ length }) => length > 0)
  if (first === undefined) return undefined
  const { provider } = first[0]!
  const unserved = first.filter(({ request }) =>
    byProvider.every((all) => all.some((each) => each.request === request))
  )
  return unserved.length === 0
    ? { _tag: "ProviderFailing", provider, reason: `it does not serve ${describe(first)}` }
    : {
      _tag: "L1Unavailable",
      reason: `no L1 provider serves all that the node needs. ${provider} refuses ${describe(unserved)}`
    }
}

/** Returns the check that tries every kind of request that the node needs on each L1 provider. */
export const requestsCheck = (urls: ProviderUrls, asker: Asker): Check => ({
  subject: "the requests to L1",
  needs: "the contracts",
  look: Effect.gen(function*() {
    const providerOf = yield* ProviderOf
    const found = yield* Effect.forEach(urlsOf(urls), (url) => probeProvider(providerOf(url), asker), {
      concurrency: "unbounded"
    })
    const answering = found.filter((refusals) => refusals !== undefined)
    return answering.length > 0 ? conditionOf(answering) : { _tag: "L1Unavailable", reason: "no L1 provider answers" }
  })
})
