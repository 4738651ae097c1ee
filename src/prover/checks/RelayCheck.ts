/**
 * Checks the private relay of `l1.sendUrl`: that it answers, and serves the rollup's chain.
 */
import { Effect } from "effect"
import { type ProviderUrls, urlsOf } from "../../chains/l1/Providers.ts"
import { refusesMethod } from "../../chains/l1/providers/ErrorPatterns.ts"
import { httpProvider } from "../../chains/l1/providers/HttpProvider.ts"
import type { Reply } from "../../chains/l1/providers/Replies.ts"
import { Upstream } from "../../chains/l1/providers/Upstream.ts"
import { answerWithin, type Caution, type Check } from "./Check.ts"

/** Returns why the relay's reply to `eth_chainId` is a fault, or undefined. Refusing the method is no fault. */
const faultIn = (reply: Reply, chainId: number): string | undefined => {
  // Some relays only take transactions. Their refusal shows that they are there.
  if (reply._tag === "Failure") return refusesMethod(reply) ? undefined : reply.reason
  const found = reply._tag === "Result" ? Number(reply.value) : chainId
  return found === chainId ? undefined : `it is chain ${found}, not ${chainId}`
}

const listedTwice: Caution = {
  problem: "the relay is in l1.url, too. A relay passes on no cancellation, and limits other requests",
  cure: "Name only public providers in l1.url."
}

/** Returns the check of the private relay, or none if no relay is set. */
export const relayChecks = (
  { sendUrl, url }: { readonly url: ProviderUrls; readonly sendUrl?: string | undefined },
  chainId: number
): ReadonlyArray<Check> => {
  if (sendUrl === undefined) return []
  const provider = httpProvider(sendUrl)
  const relay = new Upstream(provider, provider.name, { chainId, timeout: answerWithin })
  return [{
    subject: "the relay",
    look: Effect.map(relay.send({ method: "eth_chainId" }), (reply) => {
      const reason = faultIn(reply, chainId)
      return reason === undefined ? undefined : { _tag: "RelayFailing", relay: relay.name, reason }
    }),
    caution: Effect.succeed(urlsOf(url).includes(sendUrl) ? listedTwice : undefined)
  }]
}
