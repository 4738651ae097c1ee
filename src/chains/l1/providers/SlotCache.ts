/**
 * Answers repeated requests about the latest block from memory, while no other block can exist.
 *
 * Ethereum makes at most one block in 12 seconds, and the roles ask most of their questions right
 * after it. On a chain without that rhythm, nothing is cached.
 */
import { Effect } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { Connection } from "./Connection.ts"
import { latestBlock } from "./Upstream.ts"
import type { RpcRequestFn, RpcRequest } from "./Provider.ts"
import { paramsOf, type RpcBlock } from "./Replies.ts"

/** How long after a block was first seen the next one cannot have arrived, in milliseconds. */
const freshFor = 5_000

/** Blocks are in rhythm if they are this far apart: in seconds of L1's time, and in milliseconds of this machine's. */
const rhythm = { made: 11, seen: { least: 6_000, most: 18_000 }, blocks: 2 }

const cachedMethods = new Set(["eth_getBalance", "eth_getBlockByNumber", "eth_getTransactionCount"])

/** Whether a request can be cached for a slot: the suggested priority fee, or a balance, nonce or block at `latest`. */
const isAboutLatest = (request: RpcRequest): boolean =>
  request.method === "eth_maxPriorityFeePerGas" ||
  (cachedMethods.has(request.method) && paramsOf(request).includes("latest"))

/** Returns a request's cache key: its method and parameters as JSON. */
const keyOf = (request: RpcRequest): string => JSON.stringify([request.method, paramsOf(request)])

interface Slot {
  readonly block: RpcBlock
  readonly seenAt: number
  /** The number of blocks in a row that have come in rhythm. */
  readonly run: number
  readonly answers: Map<string, unknown>
}

class SlotCache {
  #slot: Slot | undefined

  /** Wraps the follower's requests. They are never cached, and a new latest block begins a slot. */
  readonly polling = (ask: RpcRequestFn): RpcRequestFn => (request) =>
    keyOf(request) === keyOf(latestBlock)
      ? Effect.tap(ask(request), (block) => Effect.map(uptime, (now) => this.#note(block as RpcBlock, now)))
      : ask(request)

  /** Wraps requests so that those about the latest block are cached for the start of its slot. */
  readonly cached = (ask: RpcRequestFn): RpcRequestFn => (request) =>
    Effect.flatMap(uptime, (now) => {
      const slot = this.#slot
      const isFresh = slot !== undefined && slot.run >= rhythm.blocks && now - slot.seenAt < freshFor
      if (!isFresh || !isAboutLatest(request)) return ask(request)
      const key = keyOf(request)
      if (slot.answers.has(key)) return Effect.succeed(slot.answers.get(key))
      return Effect.tap(ask(request), (answer) => Effect.sync(() => slot.answers.set(key, answer)))
    })

  /** Starts a new cache for a new latest block, and counts how many blocks in a row have come about one slot apart. */
  #note(block: RpcBlock, now: number): void {
    const last = this.#slot
    if (block.hash === last?.block.hash) return
    const inRhythm = last !== undefined &&
      block.parentHash === last.block.hash &&
      Number(block.timestamp) - Number(last.block.timestamp) >= rhythm.made &&
      now - last.seenAt >= rhythm.seen.least && now - last.seenAt <= rhythm.seen.most
    const answers = new Map([[keyOf(latestBlock), block]])
    this.#slot = { block, seenAt: now, run: inRhythm ? last.run + 1 : 0, answers }
  }
}

/** Puts a cache before a connection. `poll` is like `any`, but never answers from memory. */
export const withSlotCache = (
  { all, any, hasDisputes }: Connection
): Readonly<Record<"any" | "all" | "poll", RpcRequestFn>> => {
  const { cached, polling } = new SlotCache()
  return {
    any: cached(any),
    // A nonce from memory would let the node sign during a dispute.
    all: (request) => Effect.suspend(() => hasDisputes() ? all(request) : cached(all)(request)),
    poll: polling(any)
  }
}
