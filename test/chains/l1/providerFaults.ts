/**
 * The ways in which providers fail. Each turns a sound provider into a faulty one, from the moment at which it is
 * called.
 */
import { Effect } from "effect"
import { toHex } from "viem"
import { type Provider, ProviderError, type RpcRequest } from "../../../src/chains/l1/providers/Provider.ts"
import { blocksOf, paramsOf } from "../../../src/chains/l1/providers/Replies.ts"

export type Ask = Provider["request"]

export interface Fault {
  /** @param head the number of L1's newest block when the fault begins */
  readonly of: (sound: Ask, head: number) => Ask
  /** What the alarm says about it. */
  readonly says: RegExp
  /** Whether only another provider can show it. */
  readonly isSilent?: boolean
}

const error = (reason: string, code?: number, status?: number) =>
  Effect.fail(new ProviderError({ reason, code, status }))

const always = (answer: ReturnType<Ask>): Fault["of"] => () => () => answer

const only = (methods: RegExp, answer: ReturnType<Ask>): Fault["of"] => (sound) => (request) =>
  methods.test(request.method) ? answer : sound(request)

/** A client whose newest block is `head`. Like geth, it gives no error for logs beyond that block. */
export const asOf = (sound: Ask, head: number): Ask => (request) => {
  const { method } = request
  const pinned: RpcRequest = {
    method,
    params: paramsOf(request).map((each) => each === "latest" || each === "pending" ? toHex(head) : each)
  }
  const isBeyond = (found: unknown) => Number((found as { blockNumber?: string } | null)?.blockNumber) > head
  if (method === "eth_blockNumber") return Effect.succeed(toHex(head))
  if (method === "eth_getLogs")
    return Effect.map(sound(request), (logs) => (logs as Array<unknown>).filter((log) => !isBeyond(log)))
  if ((blocksOf(pinned)?.to ?? 0) <= head) return Effect.map(sound(pinned), (found) => isBeyond(found) ? null : found)
  return method.startsWith("eth_getBlock") ? Effect.succeed(null) : error("header not found", -32_000)
}

const stateMethods = /call|estimateGas|getBalance|getCode|getTransactionCount/

export const faults: Readonly<Record<string, Fault>> = {
  "has used up its quota": { of: always(error("Payment Required", 402, 402)), says: /402, Payment Required/ },
  "answers with an unknown error code": { of: always(error("no backend", 10)), says: /no backend/ },
  "answers with a web page": { of: always(error("it answers with a web page")), says: /web page/ },
  "answers null": { of: always(Effect.succeed(null)), says: /is empty/ },
  "answers malformed": { of: always(Effect.succeed({ number: "soon" })), says: /is invalid/ },
  "hangs": { of: always(Effect.never), says: /timed out/ },
  "is frozen": { of: asOf, says: /behind|frozen/ },
  "is syncing": { of: (sound) => asOf(sound, 0), says: /syncing/ },
  "serves another chain": {
    of: (sound) => (request) => request.method === "eth_chainId" ? Effect.succeed("0x5") : asOf(sound, 1)(request),
    says: /is chain 5/
  },
  "has pruned its logs": {
    of: only(/getLogs|getBlockReceipts/, error("pruned history unavailable", 4_444)),
    says: /pruned history/
  },
  "answers with no logs": { of: only(/getLogs/, Effect.succeed([])), says: /leaves out logs/, isSilent: true },
  "hangs for logs": { of: only(/getLogs/, Effect.never), says: /timed out/ },
  "has no state": { of: only(stateMethods, error("missing trie node", -32_000)), says: /missing trie node/ }
}

/** Which of three providers are faulty. */
export const positions: ReadonlyArray<ReadonlyArray<number>> = [[0], [1], [2], [0, 1], [0, 2], [1, 2], [0, 1, 2]]
