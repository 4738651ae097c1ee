/**
 * What a program needs of an L1 provider, as one probe for each need. No probe sends a transaction.
 *
 * A provider can answer everything that a program asks at its start, and still refuse what it needs an hour later. The
 * requests pass the program's own `Upstream`, so a refusal for which it has a fallback is no fault here either.
 */
import { Effect } from "effect"
import { encodeFunctionData, numberToHex, zeroHash } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { checkpointRegistryAbi } from "../contracts/abi.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import type { EventKind } from "../logs/Events.ts"
import { type Emitters, emittersOf, filtersOfKinds, withRange } from "../logs/Filters.ts"
import { type AskEvents, readNewest } from "../logs/Pages.ts"
import { type ProviderUrls, urlsOf } from "../Providers.ts"
import { judgesBytes, tooMuch } from "./ErrorPatterns.ts"
import { ProviderOf } from "./HttpProvider.ts"
import { hasLogsOf } from "./LogReader.ts"
import type { Provider } from "./Provider.ts"
import { isEmpty, keptStates, neededStates, type RpcBlock, toleratedLag } from "./Replies.ts"
import { Upstream } from "./Upstream.ts"
import { foldedKinds } from "../RollupState.ts"

/** The program whose needs are probed: its rollup, and the account that it sends from. */
export interface Asker {
  readonly deployment: Emitters & Pick<Deployment, "block" | "chainId" | "stateUpdate">
  /** The account that sends the program's transactions. Undefined if it sends none. */
  readonly account?: Address | undefined
  /** The gas of the smallest update, for a node. */
  readonly updateGas?: bigint
}

/** The L1 blocks of 24 hours. */
const day = 7_200

/** The L1 blocks that a view reads at once while it follows the chain. */
const followed = 32

/** The number of L1 blocks that a flood of logs rarely outlasts. */
const floodBlocks = 200

/** Returns why the provider does not serve a kind of request, or undefined if it does. */
type Probe = Effect.Effect<string | undefined>

/**
 * Returns creation code that fails unless it has `gas` gas, and otherwise returns one word. It reveals a low gas cap.
 */
const codeThatNeedsGas = (gas: bigint): string => `0x63${gas.toString(16).padStart(8, "0")}5a11600b57fe5b60206000f3`

/**
 * Wraps a provider so that its rejection of an empty transaction counts as success. A client that rejects the bytes
 * would accept a real transaction.
 */
const takingNoBytes = (provider: Provider): Provider => ({
  ...provider,
  request: (request) =>
    request.method === "eth_sendRawTransaction"
      ? Effect.catchIf(provider.request(request), judgesBytes, () => Effect.succeed(zeroHash))
      : provider.request(request)
})

/** The probes of one provider, by the name of the request. */
const probesOf = (upstream: Upstream, asker: Asker): Readonly<Record<string, Probe>> => {
  const { deployment: { block: deployedAt, registry }, account = registry, updateGas = 100_000n } = asker
  const send = (method: string, ...params: ReadonlyArray<unknown>) => upstream.send({ method, params })
  const trying = (mayBeEmpty: boolean) => (method: string, ...params: ReadonlyArray<unknown>): Probe =>
    Effect.map(send(method, ...params), (reply) => {
      // An attacker can make one block too large for any provider.
      if (reply._tag === "Failure" && reply.cause === "size" && method !== "eth_getLogs") return undefined
      if (reply._tag !== "Result") return reply._tag === "Failure" ? reply.reason : reply.error.reason
      return isEmpty(reply) && !mayBeEmpty ? "its answer is empty" : undefined
    })
  const tries = trying(false)
  const looksUp = trying(true)
  // A new rollup's contracts may be only in the newest block.
  const number = upstream.height - (upstream.height > deployedAt + keptStates ? toleratedLag : 0)
  const block = numberToHex(number)
  /** The oldest of the last `blocks` blocks, without those that new ones may push out meanwhile. */
  const oldestOf = (blocks: number): number => Math.max(upstream.height + 1 - blocks + toleratedLag, 0)
  const getter = { to: registry, data: encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "generation" }) }
  const creation = { data: codeThatNeedsGas(0n) }
  const update = { from: account, data: codeThatNeedsGas(updateGas) }
  const atBoth = (probes: (at: string) => Record<string, Probe>): Record<string, Probe> => {
    const places = Object.entries({ "`latest`": "latest", "a numbered block": block })
    const named = places.flatMap(([name, at]) => {
      return Object.entries(probes(at)).map(([request, probe]) => [`${request} at ${name}`, probe])
    })
    return Object.fromEntries(named)
  }

  const contracts = [...emittersOf(asker.deployment), asker.deployment.stateUpdate]
  const logsOf = (kinds?: ReadonlyArray<EventKind>): AskEvents<never, string> => (from, to) => {
    const probe = tries("eth_getLogs", withRange(filtersOfKinds(contracts, kinds)[0]!, { from, to }))
    return Effect.flatMap(probe, (refusal) => refusal === undefined ? Effect.succeed([]) : Effect.fail(refusal))
  }
  const logsUpTo = Effect.fnUntraced(function*(last: number, blocks: number, kinds?: ReadonlyArray<EventKind>) {
    const search = { from: Math.max(last - blocks + 1, 0), to: last, mostRequests: 1 }
    const { failure } = yield* readNewest(logsOf(kinds), search)
    if (failure !== undefined) {
      // An attacker can flood blocks, which the programs then skip. A provider that refuses the filter does so
      // anywhere.
      const elsewhere = last + floodBlocks < number ? last + floodBlocks : Math.max(last - floodBlocks, 0)
      const isCrowd = tooMuch.test(failure) && (yield* Effect.isSuccess(logsOf(kinds)(elsewhere, elsewhere)))
      return isCrowd ? undefined : failure
    }
    const omits = (yield* hasLogsOf(upstream, last)) === false
    return omits ? `it shows no logs of block ${last}, although its header has some` : undefined
  })
  /**
   * Probes a method with a real transaction, because a provider may answer for an unknown one and fail for one that it
   * has.
   */
  const ofTransaction = (method: string): Probe =>
    Effect.flatMap(send("eth_getBlockByNumber", block, false), (reply) => {
      const [hash] = (reply._tag === "Result" && (reply.value as RpcBlock | null)?.transactions) || []
      return hash === undefined ? looksUp(method, zeroHash) : tries(method, hash)
    })

  const reading = {
    // It comes first, because its block leaves the provider's states with the next few blocks.
    [`eth_call with the state of the last ${neededStates} blocks`]: tries(
      "eth_call",
      creation,
      numberToHex(oldestOf(neededStates))
    ),
    "eth_blockNumber": tries("eth_blockNumber"),
    "eth_getBlockByNumber for `finalized`": tries("eth_getBlockByNumber", "finalized", false),
    "eth_getBlockByNumber for the last 24 hours": tries("eth_getBlockByNumber", numberToHex(oldestOf(day)), false),
    ...atBoth((at) => ({
      "eth_getBalance": tries("eth_getBalance", account, at),
      "eth_getCode": tries("eth_getCode", registry, at),
      "eth_call": tries("eth_call", getter, at),
      "eth_call without a recipient": tries("eth_call", creation, at)
    })),
    "eth_getStorageAt": tries("eth_getStorageAt", registry, "0x0", block),
    "eth_getLogs": logsUpTo(number, followed, foldedKinds),
    "eth_getLogs for the last 24 hours": logsUpTo(oldestOf(day), 1),
    "eth_getTransactionReceipt": ofTransaction("eth_getTransactionReceipt")
  }
  if (asker.account === undefined) return reading
  return {
    ...reading,
    "eth_getBlockByNumber with transactions": tries("eth_getBlockByNumber", block, true),
    ...atBoth((at) => ({
      "eth_getTransactionCount": tries("eth_getTransactionCount", account, at),
      [`eth_estimateGas for ${updateGas} gas`]: tries("eth_estimateGas", update, at)
    })),
    "eth_getTransactionCount at `pending`": tries("eth_getTransactionCount", account, "pending"),
    "eth_call at `pending`": tries("eth_call", getter, "pending"),
    "eth_estimateGas at `pending`": tries("eth_estimateGas", update, "pending"),
    // viem derives the priority fee from the gas price if it must.
    "eth_maxPriorityFeePerGas": Effect.flatMap(tries("eth_maxPriorityFeePerGas"), (refusal) => {
      return refusal === undefined ? Effect.undefined : Effect.map(tries("eth_gasPrice"), (also) => also && refusal)
    }),
    "eth_sendRawTransaction": tries("eth_sendRawTransaction", "0x"),
    "eth_getTransactionByHash": ofTransaction("eth_getTransactionByHash")
  }
}

/** A kind of request that a provider does not serve, with its reason. */
export interface Refusal {
  readonly provider: string
  readonly request: string
  readonly reason: string
}

/**
 * Runs the probes against a provider, and returns those that it fails. Returns undefined if it does not answer at all,
 * which other checks report.
 *
 * @param only the probes to repeat. Default: all
 */
export const probeProvider = Effect.fnUntraced(function*(
  provider: Provider,
  asker: Asker,
  only?: ReadonlyArray<Refusal>
): Effect.fn.Return<ReadonlyArray<Refusal> | undefined> {
  const { chainId, registry } = asker.deployment
  const upstream = new Upstream(takingNoBytes(provider), provider.name, { chainId, contract: registry })
  if ((yield* upstream.readHead(Effect.never)) !== undefined) return undefined
  const refusals: Array<Refusal> = []
  for (const [request, probe] of Object.entries(probesOf(upstream, asker))) {
    if (only?.every((each) => each.request !== request)) continue
    const reason = yield* probe
    if (reason !== undefined) refusals.push({ provider: provider.name, request, reason })
  }
  return refusals
})

/** Formats the first refusal of each method. The others usually have the same cause. */
export const describe = (refusals: ReadonlyArray<Refusal>): string =>
  [...Map.groupBy(refusals, ({ request }) => request.split(" ")[0]).values()]
    .map(([first]) => `${first!.request} (${first!.reason})`)
    .join(", ")

/** Probes a provider until it meets every need. Raises `ProviderUnfit` for a probe that fails twice in a row. */
const watchProvider = Effect.fnUntraced(function*(
  provider: Provider,
  asker: Asker
): Effect.fn.Return<void, never, Alarms> {
  const alarms = yield* Alarms
  let unmet: ReadonlyArray<Refusal> | undefined
  while (unmet?.length !== 0) {
    const found: typeof unmet = yield* probeProvider(provider, asker, unmet)
    if (found !== undefined && unmet !== undefined) {
      const unfit = { _tag: "ProviderUnfit", provider: provider.name, needs: describe(found) } as const
      yield* alarms.observe(`the needs at ${provider.name}`, found.length === 0 ? undefined : unfit)
    }
    if (found?.length !== 0) yield* Effect.sleep(unmet === undefined ? "10 seconds" : "1 minute")
    unmet = found ?? unmet
  }
})

/** Probes each provider while a program starts, after the program's own first requests. It never fails. */
export const watchNeeds = (urls: ProviderUrls, asker: Asker): Effect.Effect<void, never, Alarms> =>
  ProviderOf.use((providerOf) => {
    const watching = urlsOf(urls).map((url) => watchProvider(providerOf(url), asker))
    return Effect.delay(Effect.all(watching, { concurrency: "unbounded", discard: true }), "5 seconds")
  })
