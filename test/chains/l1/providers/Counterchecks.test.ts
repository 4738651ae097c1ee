/** Facts decide why a provider has refused a request about blocks, whatever its words are. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { toHex } from "viem"
import { makeEarningsSources } from "../../../../src/chains/l1/providers/EarningsSources.ts"
import { ProviderOf } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { blocksOf } from "../../../../src/chains/l1/providers/Replies.ts"
import { Upstream } from "../../../../src/chains/l1/providers/Upstream.ts"
import { toHex32, zeroAddress } from "../../../../src/domain/Hash.ts"
import { behind } from "../clients/behind.ts"
import { clients, plans } from "../clients/profiles.ts"

const head = 200_000
const logs = (from, to) => ({
  method: "eth_getLogs",
  params: [{ fromBlock: toHex(head + from), toBlock: toHex(head + to) }]
})
const call = (block) => ({ method: "eth_call", params: [{ to: zeroAddress }, toHex(head + block)] })

/** Each block has one credit of one wei. */
const sound = (request) => {
  const { from = head, to = head } = blocksOf(request) ?? {}
  const place = { blockNumber: toHex(from), blockHash: toHex32(1n), transactionHash: toHex32(1n) }
  return Effect.succeed(
    {
      eth_blockNumber: toHex(head),
      eth_call: toHex32(1n),
      eth_getBlockByNumber: { number: toHex(from), hash: toHex32(1n), timestamp: "0x1" },
      eth_getLogs: [{
        ...place,
        address: zeroAddress,
        topics: [],
        data: toHex32(0n) + toHex32(BigInt(to - from + 1)).slice(2)
      }]
    }[request.method]
  )
}

/** The client that answers has `lacks` fewer blocks than the one that has shown the head. */
const providerWith = (profile, lacks = 0) => ({
  name: "a",
  request: behind({ ...profile, rate: undefined }, sound, () => ({ number: head - lacks, since: 0 }))
})

const causeOf = Effect.fnUntraced(function*(provider, request) {
  const upstream = new Upstream(provider, "a", { chainId: 1 })
  yield* upstream.send({ method: "eth_blockNumber" })
  return (yield* upstream.send(request)).cause
})

for (const [name, profile] of Object.entries({ ...clients, ...plans })) {
  it.effect(`each limit of ${name} is understood`, () =>
    Effect.gen(function*() {
      const { newerLogs, range, states } = profile
      const cases = [
        range && ["size", logs(-range.most, 0)],
        profile.logs && ["history", logs(-profile.logs.kept, 1 - profile.logs.kept)],
        states && ["history", call(-states.kept)],
        ...[logs(-3, 0), logs(0, 0), logs(-3, 1)].map((request) => newerLogs && ["lag", request, 1]),
        ...[call(0), call(1)].map((request) => states && ["lag", request, 1])
      ]
      for (const [cause, request, lacks] of cases.filter(Boolean)) {
        assert.strictEqual(yield* causeOf(providerWith(profile, lacks), request), cause, JSON.stringify(request))
      }
    }))
}

const unclear = [
  { code: -32_603, reason: "something went wrong" },
  { code: -32_000, reason: "this needs a paid subscription" },
  { status: 403, reason: "HTTP status 403: upgrade your plan" }
]

for (const error of unclear) {
  it.effect(`"${error.reason}" means what other requests show`, () =>
    Effect.gen(function*() {
      const cases = [
        ["size", { range: { most: 5, wider: error } }, logs(-31, 0)],
        ["history", { logs: { kept: 1_000, older: error } }, logs(-2_000, -1_990)],
        ["history", { states: { kept: 1_000, older: { any: error } } }, call(-2_000)],
        ["lag", { newerLogs: error }, logs(-31, 0), 1],
        ["lag", { states: { newer: { any: error } } }, call(0), 1],
        ["fault", { refuses: { eth_getLogs: error } }, logs(-31, 0)],
        ["fault", { refuses: { eth_getLogs: error } }, logs(-31, 1)],
        ["fault", { refuses: { eth_getLogs: error } }, logs(-2_000, -1_990)],
        ["fault", { refuses: { eth_call: error } }, call(0)],
        ["fault", { refuses: { eth_getBlockReceipts: error } }, { method: "eth_getBlockReceipts", params: ["0x1"] }]
      ]
      for (const [cause, profile, request, lacks] of cases) {
        assert.strictEqual(
          yield* causeOf(providerWith(profile, lacks), request),
          cause,
          JSON.stringify([profile, request])
        )
      }
    }))

  it.effect(`earnings are read in narrower ranges after "${error.reason}"`, () =>
    Effect.gen(function*() {
      const provider = providerWith({ range: { most: 3, wider: error } })
      const sources = makeEarningsSources("http://a", { chainId: 1, vault: zeroAddress, account: zeroAddress })
      const [{ earned }] = yield* Effect.provideService(sources, ProviderOf, () => provider)
      assert.strictEqual((yield* earned({ from: 1, to: 100 })).amount, 100n)
    }))
}

it.effect("a revert in an old state is an answer, and a provider that is down gets no further request", () =>
  Effect.gen(function*() {
    const revert = { code: 3, reason: "execution reverted", data: "0x" }
    assert.isUndefined(yield* causeOf(providerWith({ states: { kept: 1, older: { any: revert } } }), call(-2_000)))
    let requests = 0
    const down = (request) =>
      requests++ === 0 ? sound(request) : Effect.fail(new ProviderError({ reason: "HTTP status 502", status: 502 }))
    assert.deepStrictEqual([yield* causeOf({ name: "a", request: down }, logs(-31, 0)), requests], ["fault", 2])
  }))
