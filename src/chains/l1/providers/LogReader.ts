/**
 * Reads logs from a pool. A provider may leave out logs without an error: it has pruned them, has
 * not indexed them yet, or its index is broken.
 *
 * Logs of old blocks are read once, so all providers are asked for them. The follower reads recent
 * blocks many times, so all providers are asked for those only now and then.
 */
import { Effect } from "effect"
import type { Member } from "./Member.ts"
import { includes, type Pool, resultOf, type Statement } from "./Pool.ts"
import { type Ask, ProvidersFail, type RpcRequest } from "./Provider.ts"
import { blocksOf, failure, type RpcBlock, type RpcPlace } from "./Replies.ts"

/** One in so many requests for recent logs goes to all providers. */
const comparedEvery = 5

/** A provider may lack the logs of so many of the newest blocks without being faulty. */
const toleratedLag = 2

const omission = failure("it leaves out logs that another provider has")

interface Logs {
  readonly member: Member
  readonly logs: ReadonlyArray<RpcPlace>
}

const logsIn = ({ member, reply }: Statement): ReadonlyArray<Logs> => {
  return reply._tag === "Result" ? [{ member, logs: reply.value as ReadonlyArray<RpcPlace> }] : []
}

const omits = (member: Member, request: RpcRequest): boolean => {
  return member.health.faultOf(member.kindOf(request))?.reason === omission.reason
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
    if (missing !== undefined && (yield* includes(best.member, missing)) !== false) best = other
  }
  return best
})

/** Whether a provider has the logs of a block. The block's header shows if it has any. Undefined if it has none. */
const hasLogsOf = Effect.fnUntraced(function*(member: Member, number: number) {
  const block = `0x${number.toString(16)}`
  const header = yield* member.send({ method: "eth_getBlockByNumber", params: [block, false] })
  const bloom = header._tag === "Result" ? (header.value as RpcBlock | null)?.logsBloom : undefined
  if (bloom === undefined || /^0x0*$/.test(bloom)) return undefined
  const all = yield* member.send({ method: "eth_getLogs", params: [{ fromBlock: block, toBlock: block }] })
  return all._tag === "Result" ? (all.value as ReadonlyArray<unknown>).length > 0 : undefined
})

/** Notes in a provider's health whether its logs were complete. */
const judge = (request: RpcRequest, given: Logs, best: Logs): Effect.Effect<void> => {
  const { logs, member } = given
  const missing = firstMissing(given, best)
  if (missing !== undefined) {
    const isLate = Number(missing.blockNumber) < (blocksOf(request)?.to ?? Infinity) - toleratedLag
    return isLate ? member.record(request, omission) : Effect.void
  }
  // A range without logs does not show that the provider has stopped leaving them out.
  if (logs.length === 0 && omits(member, request)) return Effect.void
  return member.record(request, { _tag: "Result", value: logs })
}

export class LogReader {
  readonly #pool: Pool
  /** For how many blocks behind its newest one each provider is known to keep logs. */
  readonly #depths = new Map<Member, number>()
  #requests = 0

  constructor(pool: Pool) {
    this.#pool = pool
  }

  readonly read: Ask = (request) =>
    Effect.gen({ self: this }, function*() {
      const pool = this.#pool
      const available = yield* pool.available(request)
      const up = pool.members.filter(({ isUp }) => isUp)
      if (up.some((member) => member.isOld(request))) return yield* this.#readOld(request, up, available)
      if (this.#requests++ % comparedEvery === 0 && available.length > 1) {
        return yield* this.#choose(request, yield* pool.askEach(available, request))
      }
      const complete = available.filter((member) => !omits(member, request))
      return yield* resultOf((yield* pool.firstAnswer(request, complete)).reply)
    })

  #readOld(request: RpcRequest, up: ReadonlyArray<Member>, available: ReadonlyArray<Member>): ReturnType<Ask> {
    return Effect.gen({ self: this }, function*() {
      // A refusal of one range says nothing about the next one, so only a fault is a reason to back off.
      const isSound = (member: Member) => member.health.faultOf(member.kindOf(request))?.cause !== "fault"
      const asked = up.filter((member) => available.includes(member) || isSound(member))
      const replies = yield* this.#pool.askEach(asked.length > 0 ? asked : up, request)
      const heard = yield* Effect.forEach(replies, (statement) => this.#withoutPruned(request, statement))
      const given = heard.flatMap(logsIn)
      const wantsLess = heard.find(({ reply }) => reply._tag === "Failure" && reply.cause === "size")
      // The provider that refuses the range may be the only one with the logs. The reader then asks for less.
      const isUnsure = given.length > 0 && !given.some(({ member }) => this.#reaches(member, request))
      if (isUnsure && wantsLess?.reply._tag === "Failure") {
        return yield* new ProvidersFail({
          failures: [{ provider: wantsLess.member.name, reason: wantsLess.reply.reason }]
        })
      }
      return yield* this.#choose(request, heard)
    })
  }

  /** Whether a provider is known to keep logs as old as those of a request. */
  #reaches(member: Member, request: RpcRequest): boolean {
    return member.height - (blocksOf(request)?.from ?? 0) <= (this.#depths.get(member) ?? 0)
  }

  /** Turns an answer into a failure if the provider lacks the logs of its first block. */
  #withoutPruned(request: RpcRequest, statement: Statement): Effect.Effect<Statement> {
    return Effect.gen({ self: this }, function*() {
      const [given] = logsIn(statement)
      if (given === undefined || this.#reaches(given.member, request)) return statement
      const { logs: [oldest], member } = given
      const from = blocksOf(request)?.from ?? 0
      const has = Number(oldest?.blockNumber) === from || (yield* hasLogsOf(member, from))
      if (has === false) return { member, reply: failure(`it has no logs of block ${from}`, "history") }
      const known = has ? from : Number(oldest?.blockNumber ?? member.height)
      this.#depths.set(member, Math.max(this.#depths.get(member) ?? 0, member.height - known))
      return statement
    })
  }

  #choose(request: RpcRequest, heard: ReadonlyArray<Statement>): ReturnType<Ask> {
    return Effect.gen({ self: this }, function*() {
      for (const { member, reply } of heard) if (reply._tag === "Failure") yield* member.record(request, reply)
      const [first, ...others] = heard.flatMap(logsIn)
      if (first === undefined) return yield* resultOf((yield* this.#pool.firstAnswer(request, [], heard)).reply)
      const best = yield* fullest(first, others)
      for (const given of [first, ...others]) yield* judge(request, given, best)
      return best.logs
    })
  }
}
