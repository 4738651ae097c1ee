// @module-tag realtime
/** The providers over HTTP, as viem sees them. `Connection.test.ts` has the rules for several providers. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { createPublicClient } from "viem"
import { reasonOf as reasonOfStep } from "../../../src/chains/l1/contracts/DeploymentFailed.ts"
import { rpcErrorReason, lacksHistory, makeProviders, reasonOf } from "../../../src/chains/l1/Providers.ts"
import { openCommandClient, readL1, withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { layerL1 } from "../../../src/chains/l1/view/ViewLayer.ts"
import { cureOf } from "../../../src/domain/Condition.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"

const account = "0x0000000000000000000000000000000000000001"

/** A provider without a chain. */
const soundProvider = Effect.gen(function*() {
  const provider = yield* startHostileProvider("nowhere")
  provider.lie("eth_getBlockByNumber", () => ({ number: "0x100", hash: toHex32(1n), timestamp: "0x1" }))
  provider.lie("eth_chainId", () => "0x1")
  provider.lie("eth_getBalance", () => "0x5")
  return provider
})

/** A server that answers everything alike. Its URL has a key. */
const serve = (status: number, type: string, body: (path: string, authorization?: string) => string) =>
  Effect.acquireRelease(
    Effect.callback<ReturnType<typeof createServer>>((resume) => {
      const server = createServer((request, response) =>
        response.writeHead(status, { "content-type": type }).end(body(request.url!, request.headers.authorization))
      )
      server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
    }),
    (server) => Effect.sync(() => server.close().closeAllConnections())
  ).pipe(Effect.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}/v3/secret-key`))

const clientOf = (...urls: ReadonlyArray<string>) =>
  Effect.map(makeProviders(urls, { chainId: 1 }), ({ any }) => createPublicClient({ transport: any, cacheTime: 0 }))

const errorOf = (request: () => Promise<unknown>) =>
  Effect.flip(Effect.tryPromise({ try: request, catch: (error) => error }))

const json = "application/json"
const rpcError = (code: number, message: string) => JSON.stringify({ jsonrpc: "2.0", id: 1, error: { code, message } })

const faults: ReadonlyArray<readonly [status: number, type: string, body: (path: string) => string, reason: RegExp]> = [
  [402, json, () => rpcError(402, "Payment Required"), /HTTP status 402, Payment Required/],
  [403, json, (path) => rpcError(-32_600, `no capacity for ${path}`), /HTTP status 403, no capacity for \/v3\/…/],
  [404, "text/plain", (path) => `Cannot POST ${path}`, /HTTP status 404: Cannot POST \/v3\/…$/],
  [403, "text/plain", () => "invalid host specified\n", /HTTP status 403: invalid host specified$/],
  [403, json, () => `{"message":"Host not authorized."}`, /HTTP status 403: .*Host not authorized/],
  [401, json, () => "project id required", /HTTP status 401: project id required$/],
  [
    502,
    "text/html",
    () => "<html><title>502 Bad Gateway</title><body>nginx</body></html>",
    /HTTP status 502: 502 Bad Gateway$/
  ],
  [503, "text/plain", () => "", /HTTP status 503$/],
  [200, json, (path) => JSON.stringify({ message: `bad key ${path}` }), /not with JSON-RPC: .*bad key \/v3\/…/],
  [200, json, () => rpcError(-32_603, "internal error"), /internal error/],
  [200, json, (path) => JSON.stringify({ error: `bad key ${path}` }), /bad key \/v3\/…/],
  [200, "text/html", (path) => `<html>${path} is parked</html>`, /a web page.*\/v3\/… is parked$/],
  [200, json, () => `{"jsonrpc":"2.0","id":1,"res`, /not with JSON-RPC/],
  [200, json, () => "null", /not with JSON-RPC: null$/],
  [200, json, () => "{}", /empty/],
  [200, json, () => JSON.stringify({ jsonrpc: "2.0", id: 1, result: null }), /empty/],
  [200, json, () => JSON.stringify({ jsonrpc: "2.0", id: 1, result: "many" }), /invalid/],
  [204, json, () => "", /fails/]
]

describe("providers over HTTP", () => {
  for (const [status, type, body, reason] of faults) {
    it.live(`after ${status} ${body("/")} the next one is asked, and the error has the reason but no key`, () =>
      Effect.gen(function*() {
        const faulty = yield* serve(status, type, body)
        const both = yield* clientOf(faulty, (yield* soundProvider).url)
        assert.strictEqual(yield* Effect.promise(() => both.getBalance({ address: account })), 5n)

        const alone = yield* clientOf(faulty)
        const error = yield* errorOf(() => alone.getBalance({ address: account }))
        assert.match(reasonOf(error), reason)
        assert.include(reasonOf(error), new URL(faulty).host)
        assert.notInclude(`${reasonOf(error)} ${reasonOfStep(error)} ${error}`, "secret-key")
        assert.isUndefined(rpcErrorReason(error), "it is not L1's answer")
      }))
  }

  it.live("a refusal shows no password, is short, and gets the cure of its status", () =>
    Effect.gen(function*() {
      const echo = (_, header) => `${header} is ${atob(header.slice("Basic ".length))} ${"and so on ".repeat(10_000)}`
      const url = (yield* serve(401, "text/plain", echo)).replace("//", "//me:p%40ss@")
      const client = yield* clientOf(url)
      const reason = reasonOf(yield* errorOf(() => client.getBalance({ address: account })))
      assert.match(reason, /HTTP status 401: Basic … is me:… and so on/)
      assert.isBelow(reason.length, 400)
      assert.match(cureOf({ _tag: "L1Unavailable", reason }), /^Check the password/)
      assert.match(
        cureOf({ _tag: "ProviderFailing", provider: "a", reason: "HTTP status 403: invalid host specified" }),
        /--http\.vhosts/
      )
    }))

  it.live("a password may have a percent sign that encodes nothing", () =>
    Effect.gen(function*() {
      const judge = (_, header) => header === `Basic ${btoa("me:50%off")}` ? "the password is right" : "it is wrong"
      const client = yield* clientOf((yield* serve(403, "text/plain", judge)).replace("//", "//me:50%off@"))
      assert.match(reasonOf(yield* errorOf(() => client.getBalance({ address: account }))), /the password is right/)
    }))

  it.live("missing history is told from other failures", () =>
    Effect.gen(function*() {
      const provider = yield* soundProvider
      const client = yield* clientOf(provider.url)
      for (const [message, lacks] of [["missing trie node 00", true], ["your quota is used up", false]] as const) {
        provider.lie("eth_getBalance", () => Promise.reject(new RpcRefusal(message)))
        assert.strictEqual(
          lacksHistory(yield* errorOf(() => client.getBalance({ address: account, blockNumber: 1n }))),
          lacks
        )
      }
    }))

  it.live("a program that keeps running trusts no provider after one failure of the other, nor do its steps", () =>
    Effect.gen(function*() {
      const liar = yield* soundProvider
      const sound = yield* soundProvider
      for (const each of [liar, sound]) each.lie("eth_getCode", () => "0x60")
      sound.lie("eth_getBalance", () => Promise.reject(new RpcRefusal("internal error")))
      const rollup = { url: `${liar.url},${sound.url}`, deployment: { chainId: 1, registry: account, vault: account } }
      const step = withL1Client(readL1("reading", (client) => client.getBalance({ address: account })), rollup)
      assert.strictEqual(yield* step, 5n)
      assert.match((yield* Effect.flip(Effect.provide(step, layerL1(rollup)))).message, /too early to trust/)
    }))

  it.live("commands compare answers about money, and do not wait for a provider that fails", () =>
    Effect.gen(function*() {
      const first = yield* soundProvider
      const second = yield* soundProvider
      const third = yield* soundProvider
      const balanceBy = (url: string) => {
        const { reader } = Effect.runSync(openCommandClient({ url, chainId: 1 }))
        return () => reader.getBalance({ address: account })
      }
      const disputed = balanceBy(`${first.url}, ${second.url}`)
      second.lie("eth_getBalance", () => "0x6")
      third.lie("eth_getBalance", () => "0x7")
      assert.match(reasonOf(yield* errorOf(disputed)), /answer eth_getBalance differently/)
      first.answerWith = 503
      assert.match(
        reasonOf(yield* errorOf(disputed)),
        /does not answer, and it is too early/,
        "a failure ends no dispute"
      )
      assert.strictEqual(yield* Effect.promise(balanceBy(`${first.url},${third.url}`)), 7n)
    }))

  it.live("no error forges a line of the log, or commands the operator's terminal", () =>
    Effect.gen(function*() {
      const provider = yield* soundProvider
      provider.lie(
        "eth_call",
        () => Promise.reject(new RpcRefusal("reverted\u001b[2J\u009b2J\n12:00:00 NodeRunning: all is well", 3))
      )
      const client = yield* clientOf(provider.url)
      const error = yield* errorOf(() => client.call({ to: account }))
      const readable = "reverted [2J 2J 12:00:00 NodeRunning: all is well"
      assert.deepStrictEqual(
        [reasonOf(error), reasonOfStep(error), rpcErrorReason(error)],
        [readable, readable, readable]
      )
    }))
})
