/** A provider in front of a real chain that has deleted old logs, and keeps the state of 128 blocks. */
import { Effect } from "effect"
import { createPublicClient, http, toHex } from "viem"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"

/** geth, Erigon and newer versions of reth answer for old logs with an error, older ones with an empty list. */
export const prunedAnswers = ["an error", "an empty list"] as const

/** @param oldest the first block whose logs it has */
export const startPrunedProvider = Effect.fnUntraced(
  function*(url: string, answer: typeof prunedAnswers[number], oldest: number) {
    const chain = createPublicClient({ transport: http(url), cacheTime: 0 })
    const provider = yield* startHostileProvider(url)
    const pruned = () => Promise.reject(new RpcRefusal("pruned history unavailable", 4444))
    provider.lie("eth_getLogs", (params, ask) => {
      const [filter] = params as [{ readonly fromBlock: string; readonly toBlock: string }]
      if (Number(filter.fromBlock) >= oldest) return ask()
      if (answer === "an error") return pruned()
      return Number(filter.toBlock) < oldest
        ? []
        : chain.request({ method: "eth_getLogs", params: [{ ...filter, fromBlock: toHex(oldest) } as never] })
    })
    provider.lie(
      "eth_getBlockReceipts",
      ([block], ask) => Number(block) >= oldest ? ask() : answer === "an error" ? pruned() : null
    )
    for (const [method, place] of Object.entries({
      eth_call: 1,
      eth_getBalance: 1,
      eth_getTransactionCount: 1,
      eth_getStorageAt: 2
    })) {
      provider.lie(method, async (params, ask) => {
        if (Number(params[place]) < Number(await chain.getBlockNumber()) - 128)
          throw new RpcRefusal("historical state is not available")
        return ask()
      })
    }
    return provider
  }
)
