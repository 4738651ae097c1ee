// @module-tag realtime
/** `doctor` passes a provider only if a node can settle behind it. `Clients.slow.test.ts` has the real profiles. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { ProviderOf } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { requestsCheck } from "../../../../src/prover/checks/RequestsCheck.ts"
import { withWholeRollup } from "./WholeRollup.ts"

const notFound = { code: -32_601, reason: "Method not found" }
const unclear = { code: -32_000, reason: "not on this plan" }
const refusing = (...requests) => ({ refuses: Object.fromEntries(requests.map((request) => [request, notFound])) })

/** All that a node can do without. */
const withoutHints = {
  states: { kept: 64, older: { any: { code: -32_042, reason: "not on this plan" } } },
  ...refusing(
    "eth_call pending",
    "eth_estimateGas pending",
    "eth_getTransactionCount pending",
    "eth_getBlockReceipts",
    "eth_maxPriorityFeePerGas"
  ),
  range: { most: 1, wider: unclear }
}

const methods = [
  "eth_blockNumber",
  "eth_call",
  "eth_estimateGas",
  "eth_getBalance",
  "eth_getCode",
  "eth_getLogs",
  "eth_getStorageAt",
  "eth_getTransactionByHash",
  "eth_getTransactionCount",
  "eth_getTransactionReceipt",
  "eth_sendRawTransaction"
]

const unfit = [
  ...methods.map((method) => [refusing(method), new RegExp(`refuses ${method}.*\\(Method not found\\)$`)]),
  [refusing("eth_getBlockByNumber finalized"), /eth_getBlockByNumber for `finalized`/],
  [refusing("eth_maxPriorityFeePerGas", "eth_gasPrice"), /eth_maxPriorityFeePerGas/],
  [{ refuses: { eth_sendRawTransaction: { status: 403, reason: "HTTP status 403: read only" } } }, /read only/],
  [{ refuses: { eth_sendRawTransaction: { code: -32_002, reason: "Transaction pool not enabled." } } }, /not enabled/],
  [
    { refuses: { eth_getTransactionReceipt: { code: -32_000, reason: "transaction indexing is in progress" } } },
    /indexing/
  ],
  [{ states: { kept: 0, older: { any: unclear } } }, /at a numbered block/],
  [{ states: { kept: 32, older: { any: unclear } } }, /eth_call with the state of the last 64 blocks/],
  [{ logs: { kept: 100, older: unclear } }, /eth_getLogs for the last 24 hours/],
  [{ gasCap: 500_000 }, /eth_estimateGas for 1000000 gas/]
]

it("it names each request that no provider serves, tries all that a node sends, and passes a provider without hints", () =>
  withWholeRollup(
    "doctor",
    withoutHints,
    function*({ asked, awaitEvent, deployment, makeProver, providerFor, sent, ...rollup }) {
      const { account: { address: account }, register, start } = yield* makeProver(0)
      const examine = (...profiles) => {
        const all = profiles.map((profile, i) => providerFor(`provider-${i}`, profile))
        const { look } = requestsCheck(all.map(({ url }) => url), { deployment, account, updateGas: 1_000_000n })
        return Effect.provideService(look, ProviderOf, (url) => all.find((each) => each.url === url).provider)
      }
      for (const [profile, says] of unfit) {
        const found = yield* examine(profile)
        assert.strictEqual(found?._tag, "L1Unavailable", String(says))
        assert.match(found.reason, says)
      }
      const complementary = yield* examine(refusing("eth_getLogs"), refusing("eth_estimateGas"))
      assert.include(complementary, { _tag: "ProviderFailing", provider: "provider-0" })
      assert.isUndefined(yield* examine(withoutHints))
      assert.deepStrictEqual([...new Set(sent)], ["0x"], "it has sent no transaction")

      const tried = new Set(asked)
      asked.clear()
      yield* Effect.all([register, rollup.startValidator(), rollup.startPoster(), start()])
      yield* awaitEvent("StateUpdated")
      assert.includeMembers([...tried], [...asked])
    }
  ))
