/** A provider's limit per second delays requests, and fails none. */
import { assert } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { connect } from "../../../../src/chains/l1/providers/Connection.ts"
import { httpProvider } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import { virtual } from "../../../laboratory/simulation/virtual.ts"
import { withRate } from "../clients/behind.ts"
import { plans } from "../clients/profiles.ts"

const withCredits = withRate(plans["Infura's free plan"].rate)

/** So many requests in any one second. Refused requests count, too, and get HTTP status 200. */
const withRequests = (most) => (sound) => {
  let times = []
  return (request) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      times = [...times.filter((time) => time > now - 1_000), now]
      const error = new ProviderError({ reason: `at most ${most} calls/second on this plan`, code: -32_007 })
      return times.length > most ? error : sound(request)
    })
}

const answers = { eth_getBlockByNumber: { number: "0x1", hash: toHex32(1n), timestamp: "0x0" }, eth_getLogs: [] }
const sound = ({ method }) => Effect.delay(Effect.succeed(answers[method] ?? "0x01"), 50)
const refusing = (reason) => () => Effect.fail(new ProviderError({ reason, code: -32_005, status: 429 }))

/** A test changes the providers in `asked`. */
const scene = (...asked) => {
  const counts = asked.map(() => 0)
  const providers = asked.map((_, i) => ({ name: `${i}`, request: (request) => (counts[i]++, asked[i](request)) }))
  const { any } = connect(providers, { chainId: 1 })
  return { asked, counts, ask: (method) => any({ method, params: [] }) }
}

const secondsOf = Effect.fnUntraced(function*(work) {
  const began = yield* Clock.currentTimeMillis
  yield* work
  return ((yield* Clock.currentTimeMillis) - began) / 1_000
})

/** Sixty requests for 10,725 credits. */
const step = ["eth_getBalance", "eth_estimateGas", "eth_getLogs", "eth_sendRawTransaction"]
const methods = Array.from({ length: 15 }, () => step).flat()

for (
  const [plan, limited, fewestSeconds] of [
    ["500 credits", withCredits, 21],
    ["15 requests", withRequests(15), 4],
    ["one request", withRequests(1), 60]
  ]
) {
  for (const concurrency of [1, 4, 60]) {
    virtual(`a limit of ${plan} a second fails no request, with ${concurrency} at once`, () =>
      Effect.gen(function*() {
        const { ask, counts } = scene(limited(sound))
        yield* ask("eth_getBalance")
        const seconds = yield* secondsOf(Effect.forEach(methods, ask, { concurrency }))
        assert.isAtMost(seconds, 3 * fewestSeconds)
        assert.isAtMost(counts[0], (concurrency === 60 ? 4 : 2) * methods.length)
      }))
  }
}

virtual("requests do not wait without a limit, nor long after one", () =>
  Effect.gen(function*() {
    const { ask, asked } = scene(sound)
    const burst = Effect.forEach(methods, ask, { concurrency: "unbounded" })
    yield* ask("eth_getBalance")
    assert.strictEqual(yield* secondsOf(burst), 0.05)
    asked[0] = withCredits(sound)
    yield* burst
    asked[0] = sound
    yield* Effect.repeat(burst, { times: 3 })
    assert.strictEqual(yield* secondsOf(burst), 0.05)
  }))

virtual(
  "a provider that refuses everything holds up requests once, and one with a spent plan never",
  () =>
    Effect.gen(function*() {
      for (const [reason, most] of [["HTTP status 429", 12], ["the daily rate limit is reached", 0]]) {
        const { ask, asked } = scene(sound)
        yield* ask("eth_getBalance")
        asked[0] = refusing(reason)
        const burst = Effect.forEach(methods, (method) => Effect.flip(ask(method)), { concurrency: "unbounded" })
        assert.isAtMost(yield* secondsOf(burst), most)
        assert.strictEqual(yield* secondsOf(burst), 0)
        asked[0] = withCredits(sound)
        yield* Effect.forEach(methods, ask)
      }
    })
)

virtual("a request that costs more than the limit fails, and others pass meanwhile", () =>
  Effect.gen(function*() {
    const { ask } = scene(withCredits(sound))
    yield* ask("eth_getBalance")
    const dear = secondsOf(Effect.flip(ask("eth_getBlockReceipts")))
    const cheap = secondsOf(Effect.delay(ask("eth_getBalance"), "3 seconds"))
    const seconds = yield* Effect.all([dear, cheap], { concurrency: 2 })
    assert.isAtMost(seconds[0], 12)
    assert.isAtMost(seconds[1], 4.5)
  }))

virtual("reads leave a provider that is at its limit to the next one", () =>
  Effect.gen(function*() {
    const { ask } = scene(withRequests(1)(sound), sound)
    assert.isAtMost(yield* secondsOf(Effect.forEach(methods, () => ask("eth_getBalance"))), 15)
  }))

virtual("all connections of a process to one URL have one pace", () =>
  Effect.sync(() => {
    const [first, second, other] = ["a", "a", "b"].map((key) => httpProvider(`http://127.0.0.1:9/${key}`).pacer)
    assert.deepStrictEqual([first === second, first === other], [true, false])
  }))
