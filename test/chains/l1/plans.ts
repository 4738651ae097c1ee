/** Stand-ins for the limits of providers' small plans. Each turns a sound provider into a limited one. */
import { Clock, Effect } from "effect"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"
import { blocksOf } from "../../../src/chains/l1/providers/Replies.ts"

const prices = { eth_chainId: 5, eth_estimateGas: 300, eth_getBlockReceipts: 1_000, eth_getLogs: 255 }

/** 500 credits a second, which cannot be saved up. */
export const withCredits = (sound) => {
  let emptyAt = -Infinity
  return (request) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      const paidUntil = Math.max(emptyAt, now - 1_000) + 2 * (prices[request.method] ?? 80)
      if (paidUntil > now) return new ProviderError({ reason: "HTTP status 429", status: 429 })
      emptyAt = paidUntil
      return sound(request)
    })
}

/** So many requests in any one second. Refused requests count, too, and get HTTP status 200. */
export const withRequests = (most) => (sound) => {
  let times = []
  return (request) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      times = [...times.filter((time) => time > now - 1_000), now]
      const error = new ProviderError({ reason: `at most ${most} calls/second on this plan`, code: -32_007 })
      return times.length > most ? error : sound(request)
    })
}

export const withRanges = (most) => (sound) => (request) => {
  const { from = 0, to = 0 } = blocksOf(request) ?? {}
  const error = new ProviderError({ reason: `the range of logs is ${most} blocks`, code: -32_615, status: 413 })
  return to - from >= most ? Effect.fail(error) : sound(request)
}
