/**
 * Asks each provider on its own for an account's credits. No answer comes from another provider or from a cache.
 */
import { Effect, Schema } from "effect"
import { encodeEventTopics, numberToHex } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { rewardVaultAbi } from "../contracts/abi.ts"
import { L1Unavailable, type EarningsSource } from "../L1.ts"
import { withRange } from "../logs/Filters.ts"
import { collectEvents, quickReader } from "../logs/Pages.ts"
import { hostsOf, type ProviderUrls, urlsOf } from "../Providers.ts"
import { ProviderOf } from "./HttpProvider.ts"
import { Upstream } from "./Upstream.ts"
import { type Reply, RpcBlock } from "./Replies.ts"

export interface EarningsOptions {
  readonly chainId: number
  readonly vault: Address
  /** The account that is paid. */
  readonly account: Address
}

/** The data of an event `Credited` are two words: the kind, and the amount. */
const CreditLogs = Schema.Array(Schema.Struct({
  blockNumber: Schema.String,
  data: Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{128}$/i))
}))

/**
 * The maximum number of credits in a block that counts. An attacker can pay a debt to the account in thousands of
 * parts. Such a block counts as nothing, also if the provider returns its logs, so that providers with different limits
 * still agree.
 */
const maxCreditsPerBlock = 5_000

/** Sums the amounts of `Credited` logs in wei, and leaves out blocks with more than 5,000 of them. */
const sumOf = (logs: typeof CreditLogs.Type): bigint => {
  const blocks = [...Map.groupBy(logs, ({ blockNumber }) => blockNumber).values()]
  const counted = blocks.filter(({ length }) => length <= maxCreditsPerBlock).flat()
  return counted.reduce((sum, { data }) => sum + BigInt(`0x${data.slice(66)}`), 0n)
}

/** Returns a reply's result if it passes `isValid`, and otherwise fails with `L1Unavailable`. */
const decoded = <A>(
  operation: string,
  isValid: (value: unknown) => value is A,
  reply: Reply
): Effect.Effect<A, L1Unavailable> => {
  if (reply._tag === "Result" && isValid(reply.value)) return Effect.succeed(reply.value)
  const reason = reply._tag === "Failure" ? reply.reason : "its answer is empty or invalid"
  return Effect.fail(new L1Unavailable({ operation, reason }))
}

/** Creates a reader of the finalized block's number and the account's credits, which asks only this provider. */
const sourceOf = (upstream: Upstream, { account, vault }: EarningsOptions): EarningsSource => {
  const topics = encodeEventTopics({ abi: rewardVaultAbi, eventName: "Credited", args: { account } })

  const header = (block: string): Effect.Effect<RpcBlock, L1Unavailable> => {
    const method = "eth_getBlockByNumber"
    const asked = upstream.send({ method, params: [block, false] })
    return Effect.flatMap(asked, (reply) => decoded(method, Schema.is(RpcBlock), reply))
  }

  const read = quickReader((from, to) => {
    const filter = withRange({ address: [vault], topics }, { from, to })
    return Effect.flatMap(upstream.send({ method: "eth_getLogs", params: [filter] }), (reply) => {
      const isCrowded = from === to && reply._tag === "Failure" && reply.cause === "size"
      if (isCrowded) return Effect.succeed([])
      return Effect.map(decoded("eth_getLogs", Schema.is(CreditLogs), reply), (logs) => [sumOf(logs)])
    })
  })

  const credited = (range: BlockRange): Effect.Effect<bigint, L1Unavailable> =>
    Effect.map(collectEvents(read, range), (sums) => sums.reduce((all, sum) => all + sum, 0n))

  return {
    finalized: Effect.map(header("finalized"), ({ number }) => Number(number)),
    earned: (range) =>
      Effect.zipWith(
        header(numberToHex(range.from)),
        credited(range),
        ({ timestamp }, amount) => ({ amount, at: 1_000 * Number(timestamp) }),
        { concurrent: true }
      )
  }
}

/** Whether a list has at least two different hosts, as needed to confirm earnings. */
export const confirmsEarnings = (urls: ProviderUrls): boolean => hostsOf(urls).size > 1

/** Creates one independent reader of the account's credits for each distinct host. */
export const makeEarningsSources = (
  urls: ProviderUrls,
  options: EarningsOptions
): Effect.Effect<ReadonlyArray<EarningsSource>> =>
  ProviderOf.useSync((providerOf) =>
    [...hostsOf(urls)].map((host) => {
      const provider = providerOf(urlsOf(urls).find((url) => new URL(url).host === host)!)
      return sourceOf(new Upstream(provider, host, { chainId: options.chainId }), options)
    })
  )
