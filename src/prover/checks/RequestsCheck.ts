/**
 * Tries each kind of request that a node needs, on each L1 provider. It sends no transaction.
 *
 * A provider can answer everything that a node asks at its start, and still refuse what an update needs. The requests
 * pass the node's own `Upstream`, so a refusal for which the node has a fallback is no fault here either.
 */
import { Effect } from "effect"
import { encodeFunctionData, numberToHex, zeroHash } from "viem"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { widths } from "../../chains/l1/LogWidth.ts"
import { type ProviderUrls, urlsOf } from "../../chains/l1/Providers.ts"
import { judgesBytes } from "../../chains/l1/providers/ErrorWords.ts"
import { ProviderOf } from "../../chains/l1/providers/HttpProvider.ts"
import { hasLogsOf } from "../../chains/l1/providers/LogReader.ts"
import type { Provider } from "../../chains/l1/providers/Provider.ts"
import { isEmpty, keptStates, type RpcBlock, toleratedLag } from "../../chains/l1/providers/Replies.ts"
import { Upstream } from "../../chains/l1/providers/Upstream.ts"
import type { Condition } from "../../domain/Condition.ts"
import type { Address } from "../../domain/Hash.ts"
import type { Check } from "./Check.ts"

export interface Asker {
  readonly deployment: Deployment
  /** The account that sends the node's transactions. */
  readonly account: Address
  /** The gas of the smallest update. */
  readonly updateGas: bigint
}

/** Returns why the provider does not serve a kind of request, or undefined if it does. */
type Trial = Effect.Effect<string | undefined>

/** Creation code that fails unless it has so much gas, and otherwise returns one word. It shows a low gas cap. */
const needing = (gas: bigint): string => `0x63${gas.toString(16).padStart(8, "0")}5a11600b57fe5b60206000f3`

/** No bytes are no transaction. A client that says so would take a real one. */
const takingNoBytes = (provider: Provider): Provider => ({
  ...provider,
  request: (request) =>
    request.method === "eth_sendRawTransaction"
      ? Effect.catchIf(provider.request(request), judgesBytes, () => Effect.succeed(zeroHash))
      : provider.request(request)
})

/** The trials of one provider, by the name of the request. */
const trialsOf = (upstream: Upstream, { account, deployment, updateGas }: Asker): Readonly<Record<string, Trial>> => {
  const send = (method: string, ...params: ReadonlyArray<unknown>) => upstream.send({ method, params })
  const trying = (mayBeEmpty: boolean) => (method: string, ...params: ReadonlyArray<unknown>): Trial =>
    Effect.map(send(method, ...params), (reply) => {
      if (reply._tag !== "Result") return reply._tag === "Failure" ? reply.reason : reply.error.reason
      return isEmpty(reply) && !mayBeEmpty ? "its answer is empty" : undefined
    })
  const [tries, looksUp] = [trying(false), trying(true)]
  const { block: deployedAt, registry } = deployment
  // A new rollup's contracts may be only in the newest block.
  const number = upstream.height - (upstream.height > deployedAt + keptStates ? toleratedLag : 0)
  const block = numberToHex(number)
  const getter = { to: registry, data: encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "generation" }) }
  const update = { from: account, data: needing(updateGas) }

  const logs: Trial = Effect.gen(function*() {
    let refusal: string | undefined
    for (const width of widths) {
      const range = { fromBlock: numberToHex(Math.max(number - width + 1, 0)), toBlock: numberToHex(number) }
      refusal = yield* tries("eth_getLogs", { address: [registry, deployment.vault], ...range })
      if (refusal === undefined) break
    }
    const omits = refusal === undefined && (yield* hasLogsOf(upstream, number)) === false
    return omits ? `it shows no logs of block ${number}, although its header has some` : refusal
  })
  /** A provider may answer for an unknown transaction, and fail for one that it has. */
  const ofTransaction = (method: string): Trial =>
    Effect.flatMap(send("eth_getBlockByNumber", block, false), (reply) => {
      const [hash] = (reply._tag === "Result" && (reply.value as RpcBlock | null)?.transactions) || []
      return hash === undefined ? looksUp(method, zeroHash) : tries(method, hash)
    })

  return {
    "eth_blockNumber": tries("eth_blockNumber"),
    "eth_getBlockByNumber for a number": tries("eth_getBlockByNumber", block, true),
    "eth_getBlockByNumber for `finalized`": tries("eth_getBlockByNumber", "finalized", false),
    ...Object.fromEntries(
      Object.entries({ "`latest`": "latest", "a numbered block": block }).flatMap(([name, at]) => [
        [`eth_getBalance at ${name}`, tries("eth_getBalance", account, at)],
        [`eth_getTransactionCount at ${name}`, tries("eth_getTransactionCount", account, at)],
        [`eth_getCode at ${name}`, tries("eth_getCode", registry, at)],
        [`eth_call at ${name}`, tries("eth_call", getter, at)],
        [`eth_call without a recipient at ${name}`, tries("eth_call", { data: needing(0n) }, at)],
        [`eth_estimateGas for ${updateGas} gas at ${name}`, tries("eth_estimateGas", update, at)]
      ])
    ),
    "eth_getTransactionCount at `pending`": tries("eth_getTransactionCount", account, "pending"),
    "eth_call at `pending`": tries("eth_call", getter, "pending"),
    "eth_estimateGas at `pending`": tries("eth_estimateGas", update, "pending"),
    "eth_getStorageAt": tries("eth_getStorageAt", registry, "0x0", block),
    "eth_getLogs": logs,
    // viem derives the priority fee from the gas price if it must.
    "eth_maxPriorityFeePerGas": Effect.flatMap(tries("eth_maxPriorityFeePerGas"), (refusal) => {
      return refusal === undefined ? Effect.undefined : Effect.map(tries("eth_gasPrice"), (also) => also && refusal)
    }),
    "eth_sendRawTransaction": tries("eth_sendRawTransaction", "0x"),
    "eth_getTransactionByHash": ofTransaction("eth_getTransactionByHash"),
    "eth_getTransactionReceipt": ofTransaction("eth_getTransactionReceipt")
  }
}

interface Refusal {
  readonly provider: string
  readonly request: string
  readonly reason: string
}

/** Undefined if the provider does not answer at all, which the check of L1 reports. */
const refusalsOf = Effect.fnUntraced(function*(
  provider: Provider,
  asker: Asker
): Effect.fn.Return<ReadonlyArray<Refusal> | undefined> {
  const { chainId, registry } = asker.deployment
  const upstream = new Upstream(takingNoBytes(provider), provider.name, { chainId, contract: registry })
  if ((yield* upstream.readHead(Effect.never)) !== undefined) return undefined
  const refusals: Array<Refusal> = []
  for (const [request, trial] of Object.entries(trialsOf(upstream, asker))) {
    const reason = yield* trial
    if (reason !== undefined) refusals.push({ provider: provider.name, request, reason })
  }
  return refusals
})

/** Names only the first refusal of each method. The others usually have the same cause. */
const describe = (refusals: ReadonlyArray<Refusal>): string =>
  [...Map.groupBy(refusals, ({ request }) => request.split(" ")[0]).values()]
    .map(([first]) => `${first!.request} (${first!.reason})`)
    .join(", ")

/** The node needs one provider for each request. It need not be the same one for all. */
const conditionOf = (byProvider: ReadonlyArray<ReadonlyArray<Refusal>>): Condition | undefined => {
  const first = byProvider.find(({ length }) => length > 0)
  if (first === undefined) return undefined
  const { provider } = first[0]!
  const unserved = first.filter(({ request }) => byProvider.every((all) => all.some((each) => each.request === request)))
  return unserved.length === 0
    ? { _tag: "ProviderFailing", provider, reason: `it does not serve ${describe(first)}` }
    : { _tag: "L1Unavailable", reason: `no L1 provider serves all that the node needs. ${provider} refuses ${describe(unserved)}` }
}

export const requestsCheck = (urls: ProviderUrls, asker: Asker): Check => ({
  subject: "the requests to L1",
  needs: "the contracts",
  look: Effect.gen(function*() {
    const providerOf = yield* ProviderOf
    const found = yield* Effect.forEach(urlsOf(urls), (url) => refusalsOf(providerOf(url), asker), { concurrency: "unbounded" })
    const answering = found.filter((refusals) => refusals !== undefined)
    return answering.length > 0 ? conditionOf(answering) : { _tag: "L1Unavailable", reason: "no L1 provider answers" }
  })
})
