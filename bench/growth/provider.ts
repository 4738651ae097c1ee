/**
 * Requests that it takes to read a long history through a provider with limits, over the fewest that could do it.
 */
import { Cause, Clock, Deferred, Effect, Exit, Logger, Option } from "effect"
import { Wei } from "../../src/domain/Amount.ts"
import { toAddress, toHex32, TransactionHash } from "../../src/domain/Hash.ts"
import { Funded, L1Position } from "../../src/chains/l1/logs/Events.ts"
import { followL1 } from "../../src/chains/l1/view/Follower.ts"
import { L1, L1Unavailable } from "../../src/chains/l1/L1.ts"
import { AdaptiveRateLimiter } from "../../src/chains/l1/providers/AdaptiveRateLimiter.ts"
import { seededRandom } from "../../src/devnet/ledger/SeededRandom.ts"
import { runVirtual } from "../../src/laboratory/VirtualTime.ts"
import { l1Block } from "./History.ts"

/** What a provider answers. */
export interface Provider {
  /** Logs of one answer at most, and L1 blocks of one range at most. */
  readonly mostLogs: number
  readonly mostBlocks: number
  /** One of so many requests fails, by chance; none unless told. */
  readonly failing?: number
  /** Requests a second; it takes as many at once. It does not count them unless told. */
  readonly perSecond?: number
  /** The seconds between which it answers nothing. */
  readonly away?: readonly [from: number, to: number]
}

export interface LongRead {
  readonly provider: Provider
  /** The length of the history, and how many logs each of its L1 blocks has in the mean. */
  readonly l1Blocks: number
  readonly density: number
}

/** Milliseconds from a request to its answer. */
const latency = 80

const event = new Funded({
  at: new L1Position({
    block: 1,
    blockHash: l1Block(1).hash,
    timestamp: 12n,
    transaction: TransactionHash.make(toHex32(1n))
  }),
  by: toAddress(`0x${"f0".repeat(20)}`),
  amount: Wei.make(1n)
})

/** Reads a history up to the first view of it. */
export const readThrough = async ({ density, l1Blocks, provider }: LongRead, seed: number) => {
  const { away, failing, mostBlocks, mostLogs, perSecond } = provider
  const draws = seededRandom("growth/provider", seed)
  let requests = 0
  let next = 1
  const reading = Effect.gen(function*() {
    let allowance = perSecond ?? 0
    let since = yield* Clock.currentTimeMillis
    const refusal = (now: number) => {
      if (away !== undefined && now >= 1_000 * away[0] && now < 1_000 * away[1]) return "no connection"
      if (perSecond !== undefined) {
        allowance = Math.min(perSecond, allowance + ((now - since) * perSecond) / 1_000)
        since = now
        if (allowance < 1) return "too many requests"
        allowance--
      }
      return failing !== undefined && draws.integer(failing) === 0 ? "internal error" : undefined
    }
    const attempt = Effect.gen(function*() {
      requests++
      yield* Effect.sleep(latency)
      return refusal(yield* Clock.currentTimeMillis)
    })
    const paced = new AdaptiveRateLimiter().run(attempt, {
      isTooSoon: (reason) => reason === "too many requests",
      patience: 10_000
    })
    const request = Effect.fnUntraced(function*<A>(operation: string, answer: () => A, refused?: string) {
      const reason = (yield* paced) ?? refused
      return reason === undefined ? answer() : yield* new L1Unavailable({ operation, reason })
    })
    const l1 = {
      deployedAt: 1,
      latest: request("latest", () => l1Block(l1Blocks)),
      block: (number: number) => request("block", () => Option.some(l1Block(number))),
      events: (from: number, to: number) => {
        const logs = Math.floor(to * density) - Math.floor((from - 1) * density)
        return request("events", () => {
          if (from !== next) throw new Error(`L1 block ${next} comes next, not ${from}`)
          next = to + 1
          return Array.from({ length: logs }, () => event)
        }, to - from >= mostBlocks ? "the range is too wide" : logs > mostLogs ? "too many results" : undefined)
      }
    } as never as typeof L1.Service
    const done = yield* Deferred.make<number>()
    const follow = followL1({
      initial: 0,
      step: (count) => count + 1,
      publish: (count) => Deferred.succeed(done, count)
    })
    const events = yield* Effect.raceFirst(Deferred.await(done), Effect.provideService(follow, L1, l1))
    return { events, seconds: Math.round((yield* Clock.currentTimeMillis) / 1_000) }
  }).pipe(Effect.provide(Logger.layer([])))
  const exit = await runVirtual(reading, { seed: `growth/${seed}` })
  if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
  const fewest = Math.ceil(l1Blocks / Math.min(2_000, mostBlocks, Math.floor(mostLogs / density)))
  return { ...exit.value, requests, fewest, ratio: requests / fewest }
}
