// @module-tag realtime
/** The port to L1 through a provider that counts requests, and answers with few logs at once. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { createPublicClient, createWalletClient, http } from "viem"
import { fullBlocks } from "../../../../bench/Blocks.ts"
import { type Question, requestsOf } from "../../../../bench/growth/LongL1.ts"
import { freshWorld } from "../../../../bench/L1World.ts"
import { l1Accounts, operatorAccount } from "../../../../src/devnet/Chain.ts"
import { l1ChainId } from "../../../../src/devnet/DevnetConfig.ts"
import { rewardVaultAbi } from "../../../../src/chains/l1/contracts/abi.ts"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import * as ViemL1 from "../../../../src/chains/l1/ViemL1.ts"

const mostLogs = 10

/** Passes requests on to L1 and counts them, and refuses answers with too many logs as providers do. */
const provider = Effect.fnUntraced(function*(l1: string) {
  const seen = { requests: 0 }
  const server = createServer(async (request, response) => {
    seen.requests++
    const chunks: Array<Buffer> = []
    for await (const chunk of request) chunks.push(chunk as Buffer)
    const body = Buffer.concat(chunks).toString()
    const { id, method } = JSON.parse(body) as { readonly id: number; readonly method: string }
    const answer = await (await fetch(l1, { method: "POST", body, headers: { "content-type": "application/json" } }))
      .json() as { readonly result: unknown }
    const tooMany = method === "eth_getLogs" && (answer.result as ReadonlyArray<unknown>).length > mostLogs
    const error = { code: -32_005, message: `query returned more than ${mostLogs} results` }
    response.setHeader("content-type", "application/json")
    response.end(JSON.stringify(tooMany ? { jsonrpc: "2.0", id, error } : answer))
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.callback<void>((resume) => {
      server.closeAllConnections()
      server.close(() => resume(Effect.void))
    })
  )
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, seen }
})

const scene = Effect.gen(function*() {
  const world = yield* freshWorld("provider", fullBlocks("provider", 1).genesis, 1)
  const { seen, url } = yield* provider(world.url)
  const { block, ...contracts } = world.deployment
  const options = { ...contracts, url, chainId: l1ChainId, signer: operatorAccount(0).account, deployedAt: block }
  const l1 = Context.get(
    yield* Layer.build(Layer.provide(ViemL1.layer, Layer.succeed(ViemL1.ViemL1Options, options))),
    L1
  )
  return { world, seen, l1 }
})

describe("L1 through a provider", () => {
  it.live("passes a block whose logs no answer has room for: a stranger paid the vault again and again", () =>
    Effect.gen(function*() {
      const { l1, world } = yield* scene
      const many = 3 * mostLogs
      yield* Effect.promise(async () => {
        const client = createPublicClient({ transport: http(world.url), cacheTime: 0 })
        const stranger = createWalletClient({ transport: http(world.url), account: l1Accounts.sequencer })
        const ask = (method: string, ...params: ReadonlyArray<unknown>) => client.request({ method, params } as never)
        await ask("evm_setAutomine", false)
        const first = await client.getTransactionCount({ address: l1Accounts.sequencer.address })
        for (let i = 0; i < many; i++) {
          await stranger.writeContract({
            address: world.deployment.vault,
            abi: rewardVaultAbi,
            functionName: "fund",
            value: 1n,
            gas: 100_000n,
            nonce: first + i,
            chain: null
          })
        }
        await ask("evm_mine")
      })
      const { number } = yield* l1.latest
      const events = yield* l1.events(number, number)
      assert.deepStrictEqual(events.map(({ _tag, at }) => [_tag, at.block]), [["LogsSkipped", number]])
      assert.lengthOf(yield* world.l1.events(number, number), many)
      assert.isEmpty(yield* l1.events(number - 1, number, ["Credited", "StateUpdated"]))
      assert.strictEqual(
        (yield* Effect.flip(l1.events(number - 1, number)))._tag,
        "L1Unavailable",
        "a range has to be narrower"
      )
    }).pipe(Effect.provide(NodeServices.layer)))

  it.live("makes as many requests as the bench of growth counts", () =>
    Effect.gen(function*() {
      const { l1, seen } = yield* scene
      const latest = yield* l1.latest
      const questions: Record<Question, Effect.Effect<unknown, unknown>> = {
        latest: l1.latest,
        block: l1.block(latest.number),
        events: l1.events(latest.number, latest.number),
        factsAt: l1.factsAt(latest, { head: undefined, withEther: true, withValidatorKeys: false, provers: undefined }),
        turn: l1.turn,
        nextNonce: l1.nextNonce,
        pendingNonce: l1.pendingNonce,
        balance: l1.balance,
        payee: l1.payee,
        gasMarket: l1.gasMarket
      }
      // The first question also asks for the state update in office.
      yield* l1.turn
      const counted: Record<string, number> = {}
      for (const [question, ask] of Object.entries(questions)) {
        seen.requests = 0
        yield* ask
        counted[question] = seen.requests
      }
      assert.deepStrictEqual(counted, { ...requestsOf })
    }).pipe(Effect.provide(NodeServices.layer)))
})
