import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Exit, Fiber, Ref } from "effect"
import { TestClock } from "effect/testing"
import { createPublicClient } from "viem"
import { reasonOf as reasonOfStep } from "../../src/chains/l1/contracts/DeploymentFailed.ts"
import { answerIn, makeProviders, ProvidersWatch, reasonOf } from "../../src/chains/l1/Providers.ts"
import { type HostileProvider, RpcRefusal, startHostileProvider } from "../attacks/hostileProvider.ts"

const account = "0x0000000000000000000000000000000000000001"

/** The newest block of a provider, with the second in which it was made. */
const head = (number: string, second: number) => () => ({ number, timestamp: `0x${second.toString(16)}` })
const begin = 3_600

/** Two providers without a chain, and what is told of them. */
const two = Effect.gen(function*() {
  yield* TestClock.setTime(1_000 * begin)
  const [first, second] = [yield* startHostileProvider("nowhere"), yield* startHostileProvider("nowhere")]
  for (const { lie } of [first, second]) {
    lie("eth_getBlockByNumber", head("0x10", begin))
    lie("eth_chainId", () => "0x1")
    lie("eth_getBalance", () => "0x5")
  }
  const told = yield* Ref.make<ReadonlyArray<string>>([])
  const tell = (what: string) => Ref.update(told, (all) => [...all, what])
  const watch: ProvidersWatch = {
    fails: (provider, reason) => tell(`${provider} fails: ${reason}`),
    answers: (provider) => tell(`${provider} answers`),
    disagree: ({ message }) => tell(message),
    agree: (question) => tell(`agreed on ${question}`)
  }
  const { all, any } = yield* Effect.provideService(makeProviders([`${first.url}/secret-key`, second.url]), ProvidersWatch, watch)
  const clientOf = (transport: typeof any) => createPublicClient({ transport, cacheTime: 0 })
  return { first, second, told: Ref.get(told), any: clientOf(any), all: clientOf(all), nameOf: ({ url }: { readonly url: string }) => new URL(url).host }
})

const asked = (provider: { readonly asked: ReadonlyMap<string, number> }, method: string) => provider.asked.get(method) ?? 0
const chainId = (client: Effect.Success<typeof two>["any"]) => Effect.promise(() => client.getChainId())

describe("several L1 providers", () => {
  it.effect("the first one is asked, and the next one while it limits requests: it rests, longer each time", () =>
    Effect.gen(function*() {
      const { any, first, nameOf, second, told } = yield* two
      yield* chainId(any)
      assert.deepStrictEqual([asked(first, "eth_chainId"), asked(second, "eth_chainId")], [1, 0])
      first.answerWith = 429
      for (let i = 0; i < 20; i++) yield* chainId(any)
      assert.deepStrictEqual([asked(first, "eth_chainId"), asked(second, "eth_chainId")], [2, 20])
      for (let second = 0; second < 600; second++) yield* Effect.andThen(TestClock.adjust("1 second"), chainId(any))
      assert.isAtMost(asked(first, "eth_chainId"), 12, "in ten minutes")
      const failing = (yield* told).find((line) => line.includes("fails"))!
      assert.match(failing, new RegExp(`^${nameOf(first)} fails`))
      first.answerWith = 200
      yield* TestClock.adjust("5 minutes")
      yield* chainId(any)
      assert.include(yield* told, `${nameOf(first)} answers`)
    }))

  it.effect("what L1 refuses is an answer: no other provider is asked, and none rests", () =>
    Effect.gen(function*() {
      const { any, first, second } = yield* two
      first.lie("eth_chainId", () => {
        throw new RpcRefusal("execution reverted", 3)
      })
      for (let i = 0; i < 3; i++) yield* Effect.flip(Effect.tryPromise(() => any.getChainId()))
      assert.deepStrictEqual([asked(first, "eth_chainId"), asked(second, "eth_chainId")], [3, 0])
    }))

  it.effect("money is asked of all, as of a block that all have", () =>
    Effect.gen(function*() {
      const { all, first, second, told } = yield* two
      second.lie("eth_getBlockByNumber", head("0xf", begin - 12))
      const blocks: Array<unknown> = []
      for (const { lie } of [first, second])
        lie("eth_getBalance", ([, block]) => {
          blocks.push(block)
          return "0x5"
        })
      assert.strictEqual(yield* Effect.promise(() => all.getBalance({ address: account })), 5n)
      assert.deepStrictEqual(blocks, ["0xf", "0xf"])
      assert.deepStrictEqual(yield* told, ["agreed on eth_getBalance"])
    }))

  it.effect("where they disagree, there is no answer, and the operator hears of it until they agree", () =>
    Effect.gen(function*() {
      const { all, nameOf, first, second, told } = yield* two
      second.lie("eth_getBalance", () => "0x6")
      const asking = yield* Effect.forkChild(Effect.flip(Effect.tryPromise({ try: () => all.getBalance({ address: account }), catch: (error) => error })))
      while ((yield* told).length === 0)
        yield* Effect.andThen(TestClock.adjust("1 second"), Effect.promise(() => new Promise((resolve) => setImmediate(resolve))))
      const message = `the L1 providers ${nameOf(first)} and ${nameOf(second)} answer eth_getBalance differently`
      assert.strictEqual(reasonOf(yield* Fiber.join(asking)), message)
      assert.deepStrictEqual(yield* told, [message])
      second.lie("eth_getBalance", () => "0x5")
      assert.strictEqual(yield* Effect.promise(() => all.getBalance({ address: account })), 5n)
      assert.deepStrictEqual((yield* told).slice(1), ["agreed on eth_getBalance"])
    }))

  it.effect("a transaction is given to all, and taken if one takes it", () =>
    Effect.gen(function*() {
      const { any, first, second } = yield* two
      first.lie("eth_sendRawTransaction", () => {
        throw new RpcRefusal("it is not welcome")
      })
      second.lie("eth_sendRawTransaction", () => "0x07")
      assert.strictEqual(yield* Effect.promise(() => any.sendRawTransaction({ serializedTransaction: "0x02" })), "0x07")
      assert.deepStrictEqual([asked(first, "eth_sendRawTransaction"), asked(second, "eth_sendRawTransaction")], [1, 1])
    }))

  it.effect("one is believed alone about money only after the other has failed, or been far behind, for two minutes", () =>
    Effect.gen(function*() {
      for (const breaks of [
        (first: HostileProvider) => void (first.answerWith = 503),
        (first: HostileProvider) => first.lie("eth_getBlockByNumber", head("0x1", 0))
      ]) {
        const { all, any, first, nameOf, second } = yield* two
        first.lie("eth_getBalance", () => "0x0")
        breaks(first)
        const balance = Effect.tryPromise({ try: () => all.getBalance({ address: account }), catch: reasonOf })
        assert.match(yield* Effect.flip(balance), new RegExp(`${nameOf(first)} does not answer, and it is too early to trust another one alone`))
        assert.strictEqual(asked(second, "eth_getBalance"), 0)
        for (let second = 0; second < 120; second += 10) yield* Effect.all([TestClock.adjust("10 seconds"), chainId(any), Effect.ignore(balance)])
        assert.strictEqual(yield* balance, 5n)
      }
    }))

  it.effect("one that claims a block of the future is not believed alone", () =>
    Effect.gen(function*() {
      const { all, first, second, told } = yield* two
      const clock = yield* Clock.Clock
      first.lie("eth_getBlockByNumber", head("0xffff", 2 * begin))
      second.lie("eth_getBlockByNumber", () => head("0x10", Math.floor(clock.currentTimeMillisUnsafe() / 1_000))())
      first.lie("eth_getBalance", () => "0x0")
      const balance = Effect.tryPromise({ try: () => all.getBalance({ address: account }), catch: reasonOf })
      for (let minute = 0; minute < 5; minute++) {
        const asking = yield* Effect.forkChild(Effect.exit(balance))
        while (asking.pollUnsafe() === undefined)
          yield* Effect.andThen(TestClock.adjust("1 second"), Effect.promise(() => new Promise((resolve) => setTimeout(resolve, 5))))
        assert.isTrue(Exit.isFailure(yield* Fiber.join(asking)))
        yield* TestClock.adjust("1 minute")
      }
      assert.match((yield* told).join(), /differently/)
    }))

  it.effect("no error tells a key", () =>
    Effect.gen(function*() {
      const { any, first, second } = yield* two
      for (const status of [401, 500]) {
        Object.assign(first, { answerWith: status })
        Object.assign(second, { answerWith: status })
        const error = yield* Effect.flip(Effect.tryPromise({ try: () => any.getChainId(), catch: (error) => error }))
        assert.notInclude(reasonOf(error), "secret-key")
      }
    }))

  it.effect("no error forges a line of the log, or commands the operator's terminal", () =>
    Effect.gen(function*() {
      const { any, first } = yield* two
      first.lie("eth_chainId", () => {
        throw new RpcRefusal("no\u001b[2J\u009b2J\n12:00:00 NodeRunning: all is well", 3)
      })
      const error = yield* Effect.flip(Effect.tryPromise({ try: () => any.getChainId(), catch: (error) => error }))
      const readable = "no [2J 2J 12:00:00 NodeRunning: all is well"
      assert.deepStrictEqual([reasonOf(error), reasonOfStep(error), answerIn(error)], [readable, readable, readable])
    }))
})
