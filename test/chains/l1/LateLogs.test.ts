/** The follower behind a load balancer whose clients are some blocks apart, and the times at which it asks. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Logger, Option, Random } from "effect"
import { followL1, L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { L1, L1Unavailable } from "../../../src/chains/l1/L1.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"

const hashOf = (number: number) => toHex32(BigInt(number + 1))
const upTo = (last: number) => Array.from({ length: last }, (_, i) => i + 1)

interface Behaviour {
  /** The newest block that the client has which answers a request. */
  readonly head?: Effect.Effect<number>
  readonly logsUpTo?: (to: number) => number
  readonly widest?: number
  /** Seconds from one block's timestamp to the next. */
  readonly spacing?: number
  readonly onEvent?: () => void
}

const everySlot = Effect.map(Clock.currentTimeMillis, (now) => Math.floor(now / 12_000))

/** Follows a chain with one event in each block. */
const follow = Effect.fnUntraced(
  function*({ head = everySlot, logsUpTo = (to) => to, onEvent, spacing = 12, widest = Infinity }: Behaviour) {
    const seen = {
      events: [] as ReadonlyArray<number>,
      blocks: [] as Array<{ number: number; at: number }>,
      polls: 0,
      requests: 0,
      log: [] as Array<string>,
      folded: 0
    }
    const blockOf = (number: number) => ({
      number,
      hash: hashOf(number),
      parentHash: hashOf(number - 1),
      timestamp: BigInt(spacing * number)
    })
    const counted = <A, E>(answer: Effect.Effect<A, E>) => Effect.suspend(() => (seen.requests++, answer))
    const l1 = {
      deployedAt: 1,
      latest: counted(Effect.map(head, (number) => (seen.polls++, blockOf(number)))),
      block: (number: number) =>
        counted(Effect.map(head, (newest) => number > newest ? Option.none() : Option.some(blockOf(number)))),
      events: (from: number, to: number) =>
        counted(
          to - from >= widest
            ? Effect.fail(new L1Unavailable({ operation: "eth_getLogs", reason: "the range is too wide" }))
            : Effect.sync(() =>
              upTo(logsUpTo(to)).slice(from - 1).map((block) => ({ at: { block, blockHash: hashOf(block) } }))
            )
        )
    }
    yield* followL1<ReadonlyArray<number>>({
      initial: [],
      step: (all, { at }) => (onEvent?.(), [...all, at.block]),
      publish: (events, { number }) =>
        Effect.map(Clock.currentTimeMillis, (at) => void (seen.events = events, seen.blocks.push({ number, at })))
    }).pipe(
      Effect.provideService(L1, l1 as never),
      Effect.provide(Logger.layer([Logger.make(({ message }) => void seen.log.push(String(message)))])),
      Effect.forkScoped
    )
    return seen
  }
)

describe("logs that an answer lacks", () => {
  for (const widest of [Infinity, 10]) {
    virtual(
      `are found with the next block, in order and once, with ranges of at most ${widest} blocks`,
      () =>
        Effect.gen(function*() {
          const seen = yield* follow({ widest, logsUpTo: (to) => to % 3 === 0 ? to - 2 : to })
          yield* pass(6)
          for (let block = 1; block <= 200; block++) {
            yield* pass(12)
            if (block % 3 === 1) assert.deepStrictEqual(seen.events, upTo(block))
          }
        })
    )
  }

  virtual("are found if no further block comes", () =>
    Effect.gen(function*() {
      let answers = 0
      const seen = yield* follow({ head: Effect.succeed(5), logsUpTo: (to) => answers++ === 0 ? 3 : to })
      yield* pass(30)
      assert.deepStrictEqual(seen.events, upTo(5))
    }))

  virtual("stay known if an earlier answer had them", () =>
    Effect.gen(function*() {
      let isEmpty = false
      const seen = yield* follow({ logsUpTo: (to) => isEmpty ? 0 : to })
      yield* pass(12 * 20 + 6)
      isEmpty = true
      yield* pass(12 * 200)
      assert.deepStrictEqual(seen.events, upTo(20))
    }))
})

it("other fibers run while the follower folds a long history", async () => {
  let folded = 0
  let most = 0
  const step = (work: () => void) => {
    folded = 0
    work()
    most = Math.max(most, folded)
  }
  const reading = Effect.tap(follow({ head: Effect.succeed(5_000), onEvent: () => folded++ }), () => pass(1))
  const seen = await Effect.runPromise(await runVirtual(Effect.scoped(reading), { seed: "history", start: 0, step }))
  assert.deepStrictEqual(seen.events, upTo(5_000))
  assert.isAtMost(most, 256)
})

virtual("a lower head is no reorganisation", () =>
  Effect.gen(function*() {
    const head = Effect.zipWith(
      everySlot,
      Random.nextBoolean,
      (number, lags) => Math.max(1, lags ? number - 2 : number)
    )
    const seen = yield* Effect.provideService(follow({ head }), L1PollInterval, "2 seconds")
    yield* pass("30 minutes")
    const numbers = seen.blocks.map(({ number }) => number)
    assert.deepStrictEqual(numbers, [...new Set(numbers)].sort((a, b) => a - b))
    assert.isAbove(numbers.length, 130)
    assert.deepStrictEqual(seen.log, [])
  }))

describe("requests for the newest block", () => {
  /** The milliseconds after its slot at which a block arrives. */
  const delayOf = (number: number) => 1_000 + (number * 7_919) % 3_000

  for (const clockError of [0, -50_000, 3_600_000]) {
    virtual(
      `follow the slots, and find a block within two seconds on average, with a clock that is ${clockError} ms off`,
      () =>
        Effect.gen(function*() {
          yield* pass("2 hours")
          const arrival = (number: number) => 12_000 * number + delayOf(number) + clockError
          const head = Effect.map(Clock.currentTimeMillis, (now) => {
            const number = Math.floor((now - clockError) / 12_000)
            return arrival(number) <= now ? number : number - 1
          })
          const seen = yield* follow({ head })
          yield* pass("1 hour")
          const delays = seen.blocks.slice(1).map(({ at, number }) => at - arrival(number))
          assert.isAtLeast(delays.length, 299)
          assert.isAtMost(delays.reduce((sum, delay) => sum + delay) / delays.length, 2_000)
          assert.isAtMost(seen.polls / delays.length, 1.4)
          assert.isAtMost(seen.requests / delays.length, 2.5, "a block takes one request for its events, and no other")
        })
    )
  }

  virtual("stay frequent on a fast chain, also if its timestamps are 12 seconds apart", () =>
    Effect.gen(function*() {
      for (const spacing of [1, 12]) {
        const seen = yield* follow({
          spacing,
          head: Effect.map(Clock.currentTimeMillis, (now) => Math.floor(now / 1_000))
        })
        yield* pass(60)
        assert.isAtLeast(seen.polls, 30)
      }
    }))

  virtual("keep a configured interval", () =>
    Effect.gen(function*() {
      const seen = yield* Effect.provideService(follow({}), L1PollInterval, "500 millis")
      yield* pass(120)
      assert.strictEqual(seen.polls, 241)
    }))
})
