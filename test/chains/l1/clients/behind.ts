/** Stand-ins for clients and plans. Each gives a profile's answers over the data of a sound provider. */
import { Clock, Effect } from "effect"
import { toHex } from "viem"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { blocksOf, paramsOf, readsState } from "../../../../src/chains/l1/providers/Replies.ts"
import type { Ask } from "../providerFaults.ts"
import type { Profile } from "./profiles.ts"

/** L1's newest block, and the time at which providers got it. */
export type Head = () => { readonly number: number; readonly since: number }

const answerWith = (answer) => "value" in answer ? Effect.succeed(answer.value) : Effect.fail(new ProviderError(answer))

export const withRate = ({ above, burst, perSecond, prices }: Profile["rate"]) => (sound: Ask): Ask => {
  let emptyAt = -Infinity
  return (request) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      const paidUntil = Math.max(emptyAt, now - 1_000 * burst / perSecond) +
        1_000 * (prices[request.method] ?? prices.any) / perSecond
      if (paidUntil > now) return answerWith(above)
      emptyAt = paidUntil
      return sound(request)
    })
}

/** The profile's own answer. Undefined if the sound provider answers. */
const ownAnswer = ({ logs, newerLogs, range, refuses = {}, states }: Profile, request, head: number) => {
  const { method } = request
  const refusal = refuses[method] ?? paramsOf(request).map((each) => refuses[`${method} ${each}`]).find(Boolean)
  const blocks = blocksOf(request)
  if (refusal !== undefined || blocks === undefined) return refusal
  if (method === "eth_getLogs") {
    if (blocks.to > head && newerLogs) return newerLogs
    if (blocks.to - blocks.from >= range?.most) return range.wider
    return head - blocks.from >= logs?.kept ? logs.older : undefined
  }
  const answers = blocks.to > head ? states?.newer : head - blocks.to >= states?.kept ? states.older : undefined
  return readsState(request) ? answers?.[method] ?? answers?.any : undefined
}

/** anvil's blocks have less gas than most caps allow. */
const blockGas = 30_000_000

const execution = ({ gasCap = Infinity, showsMempool }: Profile, request) => {
  const [call, block, ...rest] = paramsOf(request)
  const capped = gasCap < blockGas ? { ...call, gas: toHex(gasCap) } : call
  return {
    method: request.method,
    params: [capped, block === "pending" && !showsMempool ? "latest" : block ?? "latest", ...rest]
  }
}

const anvilsWords = { known: /already imported/, used: /nonce too low/, outbid: /replacement transaction underpriced/ }

const inWordsOf = ({ mempool }: Profile) => (error: ProviderError) => {
  const kind = Object.keys(anvilsWords).find((each) => anvilsWords[each].test(error.reason))
  return mempool && kind ? new ProviderError(mempool[kind]) : error
}

export const behind = (profile: Profile, sound: Ask, head: Head): Ask => {
  const ask: Ask = (request) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      const { number, since } = head()
      const own = ownAnswer(profile, request, now - since < profile.lag ? number - 1 : number)
      if (own !== undefined) return answerWith(own)
      if (request.method === "eth_call" || request.method === "eth_estimateGas")
        return sound(execution(profile, request))
      const { more, most = Infinity } = request.method === "eth_getLogs" && profile.results || {}
      const answer = Effect.mapError(sound(request), inWordsOf(profile))
      return Effect.flatMap(answer, (found) => found?.length > most ? answerWith(more) : Effect.succeed(found))
    })
  return profile.rate === undefined ? ask : withRate(profile.rate)(ask)
}
