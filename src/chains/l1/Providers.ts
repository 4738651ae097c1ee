/**
 * Combines several JSON-RPC providers of L1 into viem transports.
 *
 * Most requests go to the first provider that works. If a provider does not answer or limits requests, the node backs off from it, longer
 * each time, and asks the next one. Requests about money go to all working providers, for the same block. Their answers count only if they
 * agree, because a single provider could lie.
 */
import { Clock, Context, Duration, Effect, Result, Schema } from "effect"
import { BaseError, createTransport, http, HttpRequestError, LimitExceededRpcError, RpcRequestError, TimeoutError, type Transport } from "viem"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { withoutKeysOf } from "../../platform/errors/MaskedUrl.ts"

/** Providers answered a request differently, so none of the answers is used. */
export class ProvidersDisagree extends Schema.TaggedError<ProvidersDisagree>()("ProvidersDisagree", {
  question: Schema.String,
  providers: Schema.Array(Schema.String)
}) {
  override get message() {
    return `the L1 providers ${this.providers.join(" and ")} answer ${this.question} differently`
  }
}

/** A provider has just stopped answering. Another one is trusted alone about money only after the first has been gone for a while. */
export class SecondProviderMissing extends Schema.TaggedError<SecondProviderMissing>()("SecondProviderMissing", { provider: Schema.String }) {
  override get message() {
    return `the L1 provider ${this.provider} does not answer, and it is too early to trust another one alone`
  }
}

/** Receives changes in the state of providers, for the operator's alarms. */
export interface ProvidersWatch {
  /** A provider has failed for minutes. */
  readonly fails: (provider: string, reason: string) => Effect.Effect<void>
  readonly answers: (provider: string) => Effect.Effect<void>
  readonly disagree: (disagreement: ProvidersDisagree) => Effect.Effect<void>
  readonly agree: (question: string) => Effect.Effect<void>
}

/** By default, the changes are ignored. */
export const ProvidersWatch = Context.Reference<ProvidersWatch>("lignum/ProvidersWatch", {
  defaultValue: () => ({ fails: () => Effect.void, answers: () => Effect.void, disagree: () => Effect.void, agree: () => Effect.void })
})

type Ask = (request: { readonly method: string; readonly params?: unknown }) => Promise<unknown>

interface Provider {
  /** The host name of its URL. The rest may contain a key and must not be logged. */
  readonly name: string
  readonly ask: Ask
  failures: number
  failingSince: number
  restsUntil: number
  /** Whether it was far behind the others at the last comparison. Then it answers, but its answers are outdated. */
  isBehind: boolean
}

const [firstRest, longestRest] = [1_000, 5 * 60_000]

/** Whether the provider failed to answer. False if it answered that L1 refuses the request. */
const isUnavailable = (error: unknown, method: string): boolean => {
  for (let each = error; each instanceof Error; each = each.cause) {
    if (each instanceof HttpRequestError || each instanceof TimeoutError) return true
    // The error code for too many requests is also used for too wide a range of logs. The HTTP status distinguishes them.
    if (each instanceof RpcRequestError) {
      const status = each.status ?? 200
      return status === 401 || status === 429 || status >= 500 || (each.code === LimitExceededRpcError.code && method !== "eth_getLogs")
    }
  }
  return false
}

const textOf = ({ details, url }: RpcRequestError): string => excerpt(withoutKeysOf(url, String(details)))

/** The error that L1 returned. Undefined if L1 did not answer. */
export const answerIn = (error: unknown): string | undefined => {
  const answer = error instanceof BaseError ? error.walk((each) => each instanceof RpcRequestError) : null
  return answer instanceof RpcRequestError ? textOf(answer) : undefined
}

/** A short reason for a failed request, without the URL. */
export const reasonOf = (error: unknown): string => {
  let reason = "no answer"
  for (let each = error; each instanceof Error; each = each.cause) {
    if (each instanceof ProvidersDisagree || each instanceof SecondProviderMissing) return each.message
    if (each instanceof RpcRequestError) return textOf(each)
    if (each instanceof TimeoutError) return "the request timed out"
    if (each instanceof HttpRequestError) reason = each.status === undefined ? "it cannot be reached" : `HTTP status ${each.status}`
    else if ("code" in each && typeof each.code === "string") return `${reason} (${each.code})`
  }
  return reason
}

/** The fields of a receipt that determine the result of a transaction. */
const receiptParts = ["blockHash", "status", "gasUsed", "effectiveGasPrice"]

/** Converts an answer to a form that can be compared. */
const comparable = (method: string, answer: Result.Result<unknown, unknown>): string =>
  Result.isFailure(answer)
    ? "refused"
    : JSON.stringify(answer.success, method === "eth_getTransactionReceipt" ? receiptParts : undefined)?.toLowerCase() ?? "nothing"

/** How long a provider may fail before the operator is told, and before another one is trusted alone, in milliseconds. */
const outageGrace = 2 * 60_000
/** A provider whose newest block is older than the others' by more than this is not used, in milliseconds. */
const mostBehind = 60_000
/**
 * Number of comparisons, and the milliseconds between them, before answers count as different. Providers receive a new block at different
 * times.
 */
const [looks, betweenLooks] = [4, 1_000]

/**
 * Connects to the providers.
 *
 * @param urls JSON-RPC over HTTP, in order of preference
 * @returns two viem transports. `any` asks one provider, but sends transactions to all. `all` compares the answers of all.
 */
export const makeProviders = Effect.fnUntraced(function*(urls: ReadonlyArray<string>) {
  const watch = yield* ProvidersWatch
  const run = Effect.runPromiseWith(yield* Effect.context<never>())
  const providers = urls.map((url): Provider => ({
    name: new URL(url).host,
    ask: http(url, { retryCount: 0 })({}).request as Ask,
    failures: 0,
    failingSince: 0,
    restsUntil: 0,
    isBehind: false
  }))

  const works = (provider: Provider) =>
    Effect.suspend(() => {
      if (provider.failures === 0 || provider.isBehind) return Effect.void
      Object.assign(provider, { failures: 0, restsUntil: 0 })
      return watch.answers(provider.name)
    })

  const rests = Effect.fnUntraced(function*(provider: Provider, reason: string) {
    const now = yield* Clock.currentTimeMillis
    if (provider.failures++ === 0) provider.failingSince = now
    provider.restsUntil = now + Math.min(firstRest * 2 ** (provider.failures - 1), longestRest)
    if (now - provider.failingSince >= outageGrace) yield* watch.fails(provider.name, reason)
  })

  const askOne = (provider: Provider, request: Parameters<Ask>[0]) =>
    Effect.tryPromise({ try: () => provider.ask(request), catch: (error) => error }).pipe(
      Effect.tap(() => works(provider)),
      Effect.tapError((error) => isUnavailable(error, request.method) ? rests(provider, reasonOf(error)) : works(provider))
    )

  /** The providers that are not in back-off. If all are, the one whose back-off ends first. */
  const awake = Effect.map(Clock.currentTimeMillis, (now) => {
    const ready = providers.filter(({ restsUntil }) => restsUntil <= now)
    return ready.length > 0 ? ready : providers.toSorted((a, b) => a.restsUntil - b.restsUntil).slice(0, 1)
  })

  const askAny = Effect.fnUntraced(function*(request: Parameters<Ask>[0]) {
    let failure: unknown
    for (const provider of (yield* awake).toSorted((a, b) => Number(a.isBehind) - Number(b.isBehind))) {
      const answer = yield* Effect.result(askOne(provider, request))
      if (Result.isSuccess(answer)) return answer.success
      failure = answer.failure
      if (!isUnavailable(failure, request.method)) break
    }
    return yield* Effect.fail(failure)
  })

  /** Sends a transaction to all providers, so that none can withhold it. Succeeds if one accepts it. */
  const broadcast = Effect.fnUntraced(function*(request: Parameters<Ask>[0]) {
    const answers = yield* Effect.forEach(yield* awake, (provider) => Effect.result(askOne(provider, request)), { concurrency: "unbounded" })
    return yield* Effect.fromResult(
      answers.find(Result.isSuccess) ?? answers.find((answer) => Result.isFailure(answer) && !isUnavailable(answer.failure, request.method)) ?? answers[0]!
    )
  })

  /** A provider's newest block, or none if it does not answer. `at` is in milliseconds since 1970. */
  const newestOf = (provider: Provider) =>
    Effect.map(Effect.result(askOne(provider, { method: "eth_getBlockByNumber", params: ["latest", false] })), (answer) => {
      const { number, timestamp } = (Result.isSuccess(answer) ? answer.success ?? {} : {}) as { readonly number?: unknown; readonly timestamp?: unknown }
      const [height, at] = [Number(number), 1_000 * Number(timestamp)]
      return Number.isSafeInteger(height) && Number.isSafeInteger(at) ? [{ provider, height, at }] : []
    })

  /** The newest block that all of these providers have, in hexadecimal, without those that are far behind. */
  const commonBlock = Effect.fnUntraced(function*(among: ReadonlyArray<Provider>) {
    const heads = (yield* Effect.forEach(among, newestOf, { concurrency: "unbounded" })).flat()
    // A liar may claim a block of the future. That must not make an honest provider look behind, so that only the liar is asked.
    const present = Math.min(yield* Clock.currentTimeMillis, Math.max(...heads.map(({ at }) => at)))
    for (const { at, provider } of heads) {
      provider.isBehind = at < present - mostBehind
      yield* provider.isBehind ? rests(provider, `it is ${Math.round((present - at) / 1_000)} s behind`) : works(provider)
    }
    const useful = heads.filter(({ provider }) => !provider.isBehind)
    return { useful: useful.map(({ provider }) => provider), block: `0x${Math.min(...useful.map(({ height }) => height)).toString(16)}` }
  })

  /** Asks a single provider about money, if all others have failed for minutes. */
  const askAlone = Effect.fnUntraced(function*(request: Parameters<Ask>[0]) {
    const now = yield* Clock.currentTimeMillis
    const missing = providers.find(({ failingSince, failures }) => failures > 0 && now - failingSince < outageGrace)
    if (missing !== undefined) return yield* new SecondProviderMissing({ provider: missing.name })
    // No other provider is left that could disagree.
    return yield* Effect.tap(askAny(request), watch.agree(request.method))
  })

  const askAll = Effect.fnUntraced(function*(request: Parameters<Ask>[0]) {
    const { method, params } = request
    const among = yield* awake
    if (among.length < 2) return yield* askAlone(request)
    for (let look = 1;; look++) {
      const { block, useful } = yield* commonBlock(among)
      if (useful.length < 2) return yield* askAlone(request)
      const pinned = { method, params: Array.isArray(params) ? params.map((each: unknown) => each === "latest" ? block : each) : params }
      const answers = yield* Effect.forEach(useful, (provider) => Effect.result(askOne(provider, pinned)), { concurrency: "unbounded" })
      const given = answers.filter((answer) => Result.isSuccess(answer) || !isUnavailable(answer.failure, method))
      const [first, second] = given
      if (first === undefined || second === undefined) return yield* askAlone(request)
      if (given.every((answer) => comparable(method, answer) === comparable(method, first))) {
        yield* watch.agree(method)
        return yield* Effect.fromResult(first)
      }
      if (look === looks) {
        const disagreement = new ProvidersDisagree({ question: method, providers: useful.map(({ name }) => name) })
        yield* watch.disagree(disagreement)
        return yield* disagreement
      }
      yield* Effect.sleep(Duration.millis(betweenLooks))
    }
  })

  const transport = (ask: (request: Parameters<Ask>[0]) => Effect.Effect<unknown, unknown>): Transport => () =>
    createTransport({
      key: "providers",
      name: "L1 providers",
      type: "providers",
      retryCount: 0,
      request: ((request: Parameters<Ask>[0]) => run(ask(request))) as never
    })

  const ask = (request: Parameters<Ask>[0]) => request.method === "eth_sendRawTransaction" ? broadcast(request) : askAny(request)
  return { any: transport(ask), all: urls.length > 1 ? transport(askAll) : transport(askAny) }
})
