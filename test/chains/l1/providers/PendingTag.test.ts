import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Option } from "effect"
import { TestClock } from "effect/testing"
import { nextTurn } from "../../../../src/chains/l1/account/PendingBlock.ts"
import { Pool } from "../../../../src/chains/l1/providers/Pool.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { Upstream } from "../../../../src/chains/l1/providers/Upstream.ts"

const word = `0x${"1".repeat(64)}`
const results = { eth_call: word, eth_estimateGas: "0x5208", eth_getTransactionCount: "0x7" }
const error = (reason, code, more = {}) => Effect.fail(new ProviderError({ reason, code, ...more }))
const erigon = error("pending state is not supported", -32_000)
const revert = error("execution reverted", 3, { data: "0x12345678" })

/** Returns a function that asks about the pending block, and the tags that the provider has seen. */
const providerWith = (pending, latest?) => {
  const tags = []
  const request = ({ method, params: [, tag] }) => {
    tags.push(tag)
    return tag === "pending" ? pending(tags.length) : latest ?? Effect.succeed(results[method])
  }
  const upstream = new Upstream({ name: "a", request }, "a", { chainId: 1 })
  return { tags, ask: (method) => upstream.send({ method, params: [{ to: "0x01" }, "pending"] }) }
}

const refusals = {
  "Erigon's error": erigon,
  "other words": error("Invalid params", -32_602),
  "an HTTP status": error("HTTP status 400", undefined, { status: 400 }),
  "null": Effect.succeed(null),
  "0x": Effect.succeed("0x"),
  "silence": Effect.never
}

for (const [name, refusal] of Object.entries(refusals)) {
  it.effect(`the latest block answers if a provider refuses the pending one with ${name}`, () =>
    Effect.gen(function*() {
      for (const [method, value] of Object.entries(results)) {
        const asked = yield* Effect.forkChild(providerWith(() => refusal).ask(method))
        yield* TestClock.adjust("20 seconds")
        assert.deepStrictEqual(yield* Fiber.join(asked), { _tag: "Result", value, isSubstitute: true })
      }
    }))
}

it.effect("the fallback hides no revert, in either block", () =>
  Effect.gen(function*() {
    for (const { ask } of [providerWith(() => revert), providerWith(() => erigon, revert)]) {
      assert.strictEqual((yield* ask("eth_estimateGas")).error.data, "0x12345678")
    }
  }))

for (const [name, refusal] of Object.entries({
  ...refusals,
  "a fault": error("HTTP status 502", undefined, { status: 502 })
})) {
  it.effect(`a provider that refuses the pending block with ${name} hides no other provider's answer`, () =>
    Effect.gen(function*() {
      const block = { number: "0x64", hash: word, timestamp: "0x0" }
      const atLatest = { ...results, eth_chainId: "0x1", eth_getBlockByNumber: block }
      const provider = (pending) => ({
        name: "a",
        request: ({ method, params = [] }) =>
          params.includes("pending") ? pending(method) : Effect.succeed(atLatest[method])
      })
      const sound = provider((method) => method === "eth_estimateGas" ? revert : Effect.succeed("0x8"))
      const answersOf = Effect.fnUntraced(function*(second) {
        const { readFromAny: any } = new Pool([provider(() => refusal), second], { chainId: 1 })
        const ask = (method) =>
          Effect.catch(any({ method, params: [{}, "pending"] }), ({ data }) => Effect.succeed(data))
        const methods = ["eth_getTransactionCount", "eth_estimateGas"]
        // The second round is during the first provider's back-off.
        const asked = yield* Effect.forkChild(Effect.forEach([...methods, ...methods], ask))
        yield* TestClock.adjust("3 minutes")
        return yield* Fiber.join(asked)
      })
      assert.deepStrictEqual(yield* answersOf(sound), ["0x8", "0x12345678", "0x8", "0x12345678"])
      assert.deepStrictEqual(yield* answersOf(provider(() => refusal)), ["0x7", "0x5208", "0x7", "0x5208"])
    }))
}

it.effect("a provider that refuses the pending block is asked about it ever less often", () =>
  Effect.gen(function*() {
    const { ask, tags } = providerWith(() => erigon)
    for (let slot = 0; slot < 100; slot++) yield* Effect.andThen(ask("eth_call"), TestClock.adjust("12 seconds"))
    assert.closeTo(tags.filter((tag) => tag === "pending").length, 10, 4)
  }))

it.effect("one failure does not hide a waiting transaction", () =>
  Effect.gen(function*() {
    const { ask } = providerWith((count) => count === 1 ? error("internal error", -32_603) : Effect.succeed("0x8"))
    assert.strictEqual((yield* ask("eth_getTransactionCount")).value, "0x8")
  }))

it.effect("the latest block tells the turn if the pending one does not", () =>
  Effect.gen(function*() {
    const latest = { inFallback: true, index: 3, endsAt: Option.some(0n) }
    const turnAt = (block) => block === "latest" ? Effect.succeed(latest) : Effect.fail("unavailable")
    assert.strictEqual(yield* nextTurn(turnAt, true), latest)
  }))
