/**
 * Reads logs from a pool. A provider may leave out logs without an error: it has pruned them, has
 * not indexed them yet, or its index is broken.
 *
 * Logs of old blocks are read once, so all providers are asked for them. The follower reads recent
 * blocks many times, so all providers are asked for those only now and then.
 */
import { Effect } from "effect"
import type { Upstream } from "./Upstream.ts"
import { includes, type Pool, resultOf, type UpstreamReply } from "./Pool.ts"
import { type Ask, ProvidersFail, type RpcRequest } from "./Provider.ts"
import { blocksOf, failure, type RpcBlock, type RpcPlace } from "./Replies.ts"

/** One in so many requests for recent logs goes to all providers. */
const comparedEvery = 5

/** A provider may lack the logs of so many of the newest blocks without being faulty. */
const toleratedLag = 2

const omission = failure("it leaves out logs that another provider has")

interface Logs {
  readonly upstream: Upstream
  readonly logs: ReadonlyArray<RpcPlace>
}

const logsIn = ({ upstream, reply }: UpstreamReply): ReadonlyArray<Logs> => {
  return reply._tag === "Result" ? [{ upstream, logs: reply.value as ReadonlyArray<RpcPlace> }] : []
}

const omits = (upstream: Upstream, request: RpcRequest): boolean => {
  return upstream.health.faultOf(upstream.kindOf(request))?.reason === omission.reason
}

/** A log of a transaction that has more logs in `full` than in `part`. */
const firstMissing = (part: Logs, full: Logs): RpcPlace | undefined => {
  if (part.logs.length >= full.logs.length) return undefined
  const byTransaction = ({ logs }: Logs) => Map.groupBy(logs, (log) => log.transactionHash.toLowerCase())
  const has = byTransaction(part)
  return [...byTransaction(full)].find(([hash, { length }]) => length > (has.get(hash)?.length ?? 0))?.[1][0]
}

/** The answer with the most logs. More logs count only if the provider that lacks them does not refute them. */
const fullest = Effect.fnUntraced(function*(first: Logs, others: ReadonlyArray<Logs>) {
  let best = first
  for (const other of others) {
    const missing = firstMissing(best, other)
    if (missing !== undefined && (yield* includes(best.upstream, missing)) !== false) best = other
  }
  return best
})

/** Whether a provider has the logs of a block. The block's header shows if it has any. Undefined if it has none. */
const hasLogsOf = Effect.fnUntraced(function*(upstream: Upstream, number: number) {
  const block = `0x${number.toString(16)}`
  const header = yield* upstream.send({ method: "eth_getBlockByNumber", params: [block, false] })
  const bloom = header._tag === "Result" ? (header.value as RpcBlock | null)?.logsBloom : undefined
  if (bloom === undefined || /^0x0*$/.test(bloom)) return undefined
  const all = yield* upstream.send({ method: "eth_getLogs", params: [{ fromBlock: block, toBlock: block }] })
  return all._tag === "Result" ? (all.value as ReadonlyArray<unknown>).length > 0 : undefined
})

/** Notes in a provider's health whether its logs were complete. */
const judge = (request: RpcRequest, given: Logs, best: Logs): Effect.Effect<void> => {
  const { logs, upstream } = given
  const missing = firstMissing(given, best)
  if (missing !== undefined) {
    const isLate = Number(missing.blockNumber) < (blocksOf(request)?.to ?? Infinity) - toleratedLag
    return isLate ? upstream.record(request, omission) : Effect.void
  }
  // A range without logs does not show that the provider has stopped leaving them out.
  if (logs.length === 0 && omits(upstream, request)) return Effect.void
  return upstream.record(request, { _tag: "Result", value: logs })
}

export class LogReader {
  readonly #pool: Pool
  /** For how many blocks behind its newest one each provider is known to keep logs. */
  readonly #depths = new Map<Upstream, number>()
  #requests = 0

  constructor(pool: Pool) {
    this.#pool = pool
  }

  readonly read: Ask = (request) =>
    Effect.gen({ self: this }, function*() {
      const pool = this.#pool
      const available = yield* pool.available(request)
      const up = pool.upstreams.filter(({ isUp }) => isUp)
      if (up.some((upstream) => upstream.isOld(request))) return yield* this.#readOld(request, up, available)
      if (this.#requests++ % comparedEvery === 0 && available.length > 1) {
        return yield* this.#choose(request, yield* pool.askEach(available, request))
      }
      const complete = available.filter((upstream) => !omits(upstream, request))
      return yield* resultOf((yield* pool.firstAnswer(request, complete)).reply)
    })

  #readOld(request: RpcRequest, up: ReadonlyArray<Upstream>, available: ReadonlyArray<Upstream>): ReturnType<Ask> {
    return Effect.gen({ self: this }, function*() {
      // A refusal of one range says nothing about the next one, so only a fault is a reason to back off.
      const isSound = (upstream: Upstream) => upstream.health.faultOf(upstream.kindOf(request))?.cause !== "fault"
      const asked = up.filter((upstream) => available.includes(upstream) || isSound(upstream))
      const replies = yield* this.#pool.askEach(asked.length > 0 ? asked : up, request)
      const heard = yield* Effect.forEach(replies, (response) => this.#withoutPruned(request, response))
      const given = heard.flatMap(logsIn)
      const wantsLess = heard.find(({ reply }) => reply._tag === "Failure" && reply.cause === "size")
      // The provider that refuses the range may be the only one with the logs. The reader then asks for less.
      const isUnsure = given.length > 0 && !given.some(({ upstream }) => this.#reaches(upstream, request))
      if (isUnsure && wantsLess?.reply._tag === "Failure") {
        return yield* new ProvidersFail({
          failures: [{ provider: wantsLess.upstream.name, reason: wantsLess.reply.reason }]
        })
      }
      return yield* this.#choose(request, heard)
    })
  }

  /** Whether a provider is known to keep logs as old as those of a request. */
  #reaches(upstream: Upstream, request: RpcRequest): boolean {
    return upstream.height - (blocksOf(request)?.from ?? 0) <= (this.#depths.get(upstream) ?? 0)
  }

  /** Turns an answer into a failure if the provider lacks the logs of its first block. */
  #withoutPruned(request: RpcRequest, response: UpstreamReply): Effect.Effect<UpstreamReply> {
    return Effect.gen({ self: this }, function*() {
      const [given] = logsIn(response)
      if (given === undefined || this.#reaches(given.upstream, request)) return response
      const { logs: [oldest], upstream } = given
      const from = blocksOf(request)?.from ?? 0
      const has = Number(oldest?.blockNumber) === from || (yield* hasLogsOf(upstream, from))
      if (has === false) return { upstream, reply: failure(`it has no logs of block ${from}`, "history") }
      const known = has ? from : Number(oldest?.blockNumber ?? upstream.height)
      this.#depths.set(upstream, Math.max(this.#depths.get(upstream) ?? 0, upstream.height - known))
      return response
    })
  }

  #choose(request: RpcRequest, heard: ReadonlyArray<UpstreamReply>): ReturnType<Ask> {
    return Effect.gen({ self: this }, function*() {
      for (const { upstream, reply } of heard) if (reply._tag === "Failure") yield* upstream.record(request, reply)
      const [first, ...others] = heard.flatMap(logsIn)
      if (first === undefined) return yield* resultOf((yield* this.#pool.firstAnswer(request, [], heard)).reply)
      const best = yield* fullest(first, others)
      for (const given of [first, ...others]) yield* judge(request, given, best)
      return best.logs
    })
  }
}
