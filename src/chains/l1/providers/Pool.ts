/**
 * Sends requests to a list of providers: a read to the first one that answers it, and a
 * transaction to all.
 */
import { Effect } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import { type Expectations, latestBlock, Upstream } from "./Upstream.ts"
import {
  type RpcRequestFn,
  HistoryMissing,
  type L1Refuses,
  type Provider,
  ProvidersFail,
  type RpcRequest
} from "./Provider.ts"
import {
  type Answer,
  failure,
  type FailureCause,
  isEmpty,
  isOutage,
  isPassing,
  paramsOf,
  type Reply,
  type RpcPlace,
  type RpcBlock
} from "./Replies.ts"
import { Survey } from "./ProviderSurvey.ts"

/** A provider and its reply. */
export interface UpstreamReply<R extends Reply = Reply> {
  readonly upstream: Upstream
  readonly reply: R
}

/** Whether a provider replied with a result, a revert or a rejection, and did not fail. */
export const isAnswer = (response: UpstreamReply): response is UpstreamReply<Answer> =>
  response.reply._tag !== "Failure"

/** Whether an answer is neither empty nor a substitute, so that no other provider can have a better one. */
const isFinal = ({ reply }: UpstreamReply<Answer>): boolean => !isEmpty(reply) && reply.isSubstitute !== true

/** Returns an answer's result, or fails with `L1Refuses` for a revert or a rejected transaction. */
export const resultOf = (answer: Answer): Effect.Effect<unknown, L1Refuses> =>
  answer._tag === "Result" ? Effect.succeed(answer.value) : Effect.fail(answer.error)

/** A provider that has failed for this long is not waited for, in milliseconds. */
export const outageGrace = 2 * 60_000

/**
 * Fetches a provider's own block, and returns whether it contains a transaction. Returns undefined if it lacks the
 * block.
 */
export const includes = (upstream: Upstream, place: RpcPlace): Effect.Effect<boolean | undefined> =>
  Effect.map(upstream.send({ method: "eth_getBlockByNumber", params: [place.blockNumber, false] }), (reply) => {
    const block = reply._tag === "Result" ? reply.value as RpcBlock | null : null
    return block?.transactions?.some((hash) => String(hash).toLowerCase() === place.transactionHash.toLowerCase())
  })

/** The block of a receipt. Undefined for any other answer. */
const blockOf = (answer: Answer): number | undefined => {
  const { blockNumber }: Partial<RpcPlace> = Object(answer._tag === "Result" && answer.value)
  return blockNumber === undefined ? undefined : Number(blockNumber)
}

/** Returns a unique name for each provider, by numbering those with the same host. */
const namesOf = (providers: ReadonlyArray<Provider>): ReadonlyArray<string> =>
  providers.map(({ name }, i) => {
    const before = providers.slice(0, i).filter((other) => other.name === name).length
    return before === 0 ? name : `${name} (${before + 1})`
  })

export class Pool {
  /** In order of preference. */
  readonly upstreams: ReadonlyArray<Upstream>
  readonly survey: Survey

  constructor(providers: ReadonlyArray<Provider>, expected: Expectations) {
    // A single provider cannot be passed over. Its missing contracts are found where they are read.
    const each = providers.length > 1 ? expected : { ...expected, contract: undefined }
    this.upstreams = namesOf(providers).map((name, i) => new Upstream(providers[i]!, name, each))
    this.survey = new Survey(this.upstreams)
  }

  /** The providers that are up, and do not back off from this kind of request. Those at their limit come last. */
  readonly available = (request: RpcRequest): Effect.Effect<ReadonlyArray<Upstream>> =>
    Effect.gen({ self: this }, function*() {
      const began = yield* uptime
      yield* this.survey.refresh()
      if (!this.upstreams.some(({ isUp }) => isUp)) yield* this.survey.lastResort(began)
      const now = yield* uptime
      return this.upstreams
        .filter((upstream) => upstream.isUp && !upstream.health.backsOff(upstream.kindOf(request), now))
        .toSorted((a, b) => Number(a.pacer.isSlow) - Number(b.pacer.isSlow))
    })

  /** Asks these providers at once, and leaves their health as it is. */
  readonly askEach = (
    upstreams: ReadonlyArray<Upstream>,
    request: RpcRequest
  ): Effect.Effect<ReadonlyArray<UpstreamReply>> =>
    Effect.forEach(
      upstreams,
      (upstream) => Effect.map(upstream.send(request), (reply) => ({ upstream, reply })),
      { concurrency: "unbounded" }
    )

  /**
   * Asks one provider after the other, until one has an answer that is neither empty nor a substitute.
   * Those that back off are asked only if no other one answers.
   */
  readonly firstAnswer = (
    request: RpcRequest,
    preferred: ReadonlyArray<Upstream>,
    failed: ReadonlyArray<UpstreamReply> = []
  ): Effect.Effect<UpstreamReply<Answer>, ProvidersFail | HistoryMissing> =>
    Effect.gen({ self: this }, function*() {
      const heard = [...failed]
      for (const upstream of new Set([...preferred, ...this.upstreams])) {
        const isSpare = !preferred.includes(upstream)
        if (!upstream.isUp || heard.some((each) => each.upstream === upstream || (isSpare && isAnswer(each)))) continue
        const response = { upstream, reply: yield* upstream.send(request) }
        heard.push(response)
        if (isAnswer(response) && isFinal(response)) break
      }
      const answers = heard.filter(isAnswer)
      const best = answers.find(isFinal) ?? answers.find(({ reply }) => !isEmpty(reply)) ?? answers[0]
      for (const { upstream, reply } of heard.slice(failed.length)) {
        const isRefuted = isEmpty(reply) && !isEmpty(best!.reply) && request.method !== "eth_getTransactionByHash"
        yield* upstream.record(request, isRefuted ? yield* upstream.explainEmpty(request, blockOf(best!.reply)) : reply)
      }
      return best ?? (yield* this.#unanswered(heard))
    })

  /** Reads from the first provider that answers. */
  readonly readFromAny: RpcRequestFn = (request) =>
    Effect.gen({ self: this }, function*() {
      const [block, withTransactions] = paramsOf(request)
      const isForHead = request.method === latestBlock.method && block === "latest" && withTransactions !== true
      if (isForHead) return yield* this.latest
      const available = yield* this.available(request)
      const { otherChain } = this.upstreams[0]!
      // The caller wants to find out which chain this is, and tells the user itself.
      if (request.method === "eth_chainId" && available.length === 0 && otherChain !== undefined) {
        return `0x${otherChain.toString(16)}`
      }
      return yield* resultOf((yield* this.firstAnswer(request, available)).reply)
    })

  /** Reads from the given provider, and from no other. Its health stays as it is. */
  readonly readFrom = (upstream: Upstream): RpcRequestFn => (request) =>
    Effect.flatMap(upstream.send(request), (reply): ReturnType<RpcRequestFn> => {
      if (reply._tag !== "Failure") return resultOf(reply)
      const failures = [{ provider: upstream.name, reason: reply.reason }]
      if (reply.cause === "history") return Effect.fail(new HistoryMissing({ failures }))
      const causes = { tooLarge: reply.cause === "size", mayPass: isPassing(reply), isTransient: isOutage(reply) }
      return Effect.fail(new ProvidersFail({ failures, ...causes }))
    })

  /**
   * Sends a transaction to all available providers, so that none can withhold it. Succeeds if one accepts it. The
   * others are tried only if none of those answers.
   */
  readonly broadcast: RpcRequestFn = (request) =>
    Effect.gen({ self: this }, function*() {
      const heard = yield* this.askEach(yield* this.available(request), request)
      for (const { upstream, reply } of heard) yield* upstream.record(request, reply)
      const answers = heard.filter(isAnswer)
      const best = answers.find(({ reply }) => reply._tag === "Result") ?? answers[0]
      return yield* resultOf((best ?? (yield* this.firstAnswer(request, [], heard))).reply)
    })

  /** The newest block of the first provider that follows the chain. Asking for it checks the provider. */
  readonly latest: Effect.Effect<RpcBlock, ProvidersFail | HistoryMissing> = Effect.gen({ self: this }, function*() {
    const began = yield* uptime
    const first = () => this.upstreams.find(({ isUp }) => isUp)
    const asked = new Map(this.upstreams.map((upstream) => [upstream, upstream.checks]))
    yield* this.survey.refresh(first())
    for (
      let upstream = first();
      upstream !== undefined && upstream.checks === asked.get(upstream);
      upstream = first()
    ) {
      yield* this.survey.check([upstream])
    }
    if (first() === undefined) yield* this.survey.lastResort(began)
    return first()?.head?.block ?? (yield* this.#unanswered([]))
  })

  /** Fails with the error that sums up why no provider has answered. */
  #unanswered(heard: ReadonlyArray<UpstreamReply>): Effect.Effect<never, ProvidersFail | HistoryMissing> {
    return Effect.flatMap(uptime, (now): Effect.Effect<never, ProvidersFail | HistoryMissing> => {
      const all = this.upstreams.map((upstream) => {
        const reply = heard.find((each) => each.upstream === upstream)?.reply
        const failed = (reply?._tag === "Failure" ? reply : upstream.outage) ?? failure("no answer")
        return { ...failed, provider: upstream.name, isGone: upstream.health.failingFor(now) >= outageGrace }
      })
      const failures = all.map(({ provider, reason }) => ({ provider, reason }))
      // A provider that has only just failed may still have what the others lack.
      const working = all.filter(({ cause, isGone }) => !isGone || cause !== "fault")
      const allSay = (what: FailureCause): boolean => working.length > 0 && working.every(({ cause }) => cause === what)
      if (allSay("history")) return Effect.fail(new HistoryMissing({ failures }))
      const mayPass = working.some(isPassing) && working.every(({ cause }) => cause !== "size")
      return Effect.fail(
        new ProvidersFail({ failures, tooLarge: allSay("size"), mayPass, isTransient: all.some(isOutage) })
      )
    })
  }
}
