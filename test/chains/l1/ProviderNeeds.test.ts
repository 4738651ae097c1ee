/** A starting program tries its providers. They are STAND-INS: a profile over made-up answers. */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { toHex, zeroAddress, zeroHash } from "viem"
import { probeProvider, watchNeeds } from "../../../src/chains/l1/providers/ProviderNeeds.ts"
import { ProviderOf } from "../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"
import { activeAlarms, Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { behind } from "./clients/behind.ts"
import { clients, strictest } from "./clients/profiles.ts"
import { contracts } from "./logs/standInL1.ts"

const head = 100_000
const unclear = { code: -32_042, reason: "not on this plan" }
const deployment = { ...contracts, block: 5, chainId: 1 }

const sound = ({ method, params: [tag] = [] }) => {
  const block = { number: String(tag).startsWith("0x") ? tag : toHex(head), hash: zeroHash, timestamp: "0x0" }
  const answers = { eth_getBlockByNumber: block, eth_blockNumber: toHex(head), eth_chainId: "0x1", eth_getLogs: [] }
  if (/Receipt|ByHash/.test(method)) return Effect.succeed(null)
  return Effect.succeed(answers[method] ?? (/Count/.test(method) ? "0x1" : toHex(1, { size: 32 })))
}

/** Starts the probes behind a profile that the test can change. */
const start = Effect.fnUntraced(function*(profile, account?) {
  const asked = []
  const request = (each) => {
    asked.push(each.method)
    return behind(profile, sound, () => ({ number: head, since: -Infinity }))(each)
  }
  const watching = Effect.provideService(watchNeeds("http://a", { deployment, account }), ProviderOf, () => ({
    name: "a",
    request
  }))
  const fiber = yield* Effect.forkChild(watching)
  yield* TestClock.adjust("30 seconds")
  return { asked, fiber }
})

const messages = Effect.map(activeAlarms, (all) => all.map(({ cause, message }) => `${cause._tag}: ${message}`))

it.effect.each([
  ["the state of the last 64 blocks", { states: { kept: 60, older: { any: unclear } } }],
  ["eth_getLogs for the last 24 hours", { logs: { kept: 7_000, older: unclear } }],
  ["`finalized`", { refuses: { "eth_getBlockByNumber finalized": unclear } }],
  ["eth_getStorageAt", { refuses: { eth_getStorageAt: unclear } }]
])("an alarm names %s, and ends when the provider serves it", ([need, lacks]) =>
  Effect.gen(function*() {
    const profile = { ...lacks }
    const { asked, fiber } = yield* start(profile)
    const [message] = yield* messages
    assert.match(message, /^ProviderUnfit: the L1 provider a does not serve .* \(not on this plan\)$/)
    assert.include(message, need)
    for (const key of Object.keys(profile)) delete profile[key]
    asked.length = 0
    yield* TestClock.adjust("1 minute")
    yield* Fiber.join(fiber)
    assert.deepStrictEqual([yield* messages, asked.length < 6], [[], true])
  }).pipe(Effect.provide(Alarms.layer)))

it.effect.each(Object.entries({ ...clients, strictest }))(
  "%s meets every need",
  ([, profile]) =>
    Effect.gen(function*() {
      const { asked, fiber } = yield* start(profile, zeroAddress)
      yield* Fiber.join(fiber)
      assert.deepStrictEqual([yield* messages, asked.length < 40], [[], true])
    }).pipe(Effect.provide(Alarms.layer))
)

it.effect("only a program that sends needs a provider that takes transactions", () =>
  Effect.gen(function*() {
    const readOnly = { refuses: { eth_sendRawTransaction: { code: -32_601, reason: "Method not found" } } }
    yield* start(readOnly)
    assert.deepStrictEqual(yield* messages, [])
    yield* start(readOnly, zeroAddress)
    assert.include((yield* messages)[0], "eth_sendRawTransaction")
  }).pipe(Effect.provide(Alarms.layer)))

it.effect.each([
  ["addresses", ({ address }) => address.length > 4],
  ["topics", ({ topics }) => topics[0].length > 22]
])("the probes find a limit of %s that the programs' own requests exceed", ([what, exceeds]) =>
  Effect.gen(function*() {
    const refusal = new ProviderError({ code: -32_602, reason: `too many ${what}` })
    const request = (each) =>
      each.method === "eth_getLogs" && each.params[0].address && exceeds(each.params[0])
        ? Effect.fail(refusal)
        : sound(each)
    assert.include((yield* probeProvider({ name: "a", request }, { deployment })).at(-1).request, "eth_getLogs")
  }))
