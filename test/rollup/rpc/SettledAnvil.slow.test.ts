// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { createTestClient, http, publicActions, toHex } from "viem"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { compareSettled, startSettledAt } from "./compareSettled.ts"
import { post } from "./modelNode.ts"

/** For a missing block or transaction, anvil invents these two results, for which `/settled` gives an error. */
const isInvented = ({ method, params }, { result }, height) =>
  method === "eth_feeHistory" ? Number(params[1]) > height : result?.gas === 0

/** Unlike geth, anvil has no default for most methods' block. */
const lacksDefault = ({ error }) => error?.message.startsWith("invalid length")

const startAnvil = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: 901 })
  const anvil = createTestClient({ mode: "anvil", transport: http(url) }).extend(publicActions)
  const [from] = yield* Effect.promise(() => anvil.request({ method: "eth_accounts" }))
  const transact = (fields) => anvil.request({ method: "eth_sendTransactionSync", params: [{ from, ...fields }] })
  return { url, transact, mark: () => anvil.snapshot(), rewind: (id) => anvil.revert({ id }) }
})

it.live.each([1, 2])(
  "/settled answers as an anvil whose chain ends at the settled block, with seed %d",
  (seed) =>
    Effect.gen(function*() {
      yield* compareSettled(
        yield* startAnvil,
        seed,
        400,
        (call, reply, height) => !isInvented(call, reply, height) && !lacksDefault(reply)
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)

const topic = toHex(1, { size: 32 })

/** Deploys a contract that logs the value of each deposit. */
const vaultDeployment = "0x600a600a5f39600a5ff3345f52600160205fa100"

/**
 * STAND-INS for two indexers, with the calls that Ponder 0.18.9 and Subsquid's evm-processor 1.27.3 have made on a geth.
 * Each reads the blocks after a height, and returns the head's height and the new deposits.
 */
const indexers = {
  *ponder(ask, address, after) {
    assert.strictEqual(yield* ask("eth_chainId"), "0x385")
    const head = Number((yield* ask("eth_getBlockByNumber", ["latest", after > 0])).number)
    if (after === 0)
      return [head, yield* ask("eth_getLogs", [{ address, topics: [topic], fromBlock: "0x0", toBlock: toHex(head) }])]
    const logs = []
    for (let height = after + 1; height <= head; height++) {
      const { hash, number, transactions } = yield* ask("eth_getBlockByNumber", [toHex(height), true])
      logs.push(...yield* ask("eth_getLogs", [{ blockHash: hash, address: [address], topics: [[topic]] }]))
      assert.lengthOf(yield* ask("eth_getBlockReceipts", [hash]), transactions.length)
      assert.isAbove(Number(yield* ask("eth_getBalance", [address, number])), 0)
    }
    return [head, logs]
  },
  *subsquid(ask, _, after) {
    const head = Number(yield* ask("eth_blockNumber"))
    // It takes this refusal as the sign to use the standard method.
    assert.strictEqual((yield* ask("alchemy_getTransactionReceipts", [{ blockNumber: "0x1" }])).code, -32_601)
    assert.isArray(yield* ask("eth_getBlockReceipts", ["latest"]))
    const numbers = Array.from({ length: head - after }, (_, index) => toHex(after + 1 + index))
    const blocks = yield* ask("eth_getBlockByNumber", ...numbers.map((number) => [number, true]))
    const tracer = { tracer: "callTracer", tracerConfig: { onlyTopCall: false, withLog: false } }
    for (const traces of yield* ask("debug_traceBlockByHash", ...blocks.map(({ hash }) => [hash, tracer])))
      assert.lengthOf(traces, 1)
    const receipts = yield* ask("eth_getBlockReceipts", ...numbers.map((number) => [number]))
    return [head, receipts.flat().flatMap(({ logs }) => logs)]
  }
}

it.live.each(Object.keys(indexers))(
  "the calls of %s find exactly the settled deposits, across a rollback and a restart",
  (name) =>
    Effect.gen(function*() {
      const node = yield* startAnvil
      const { contractAddress: to } = yield* Effect.promise(() => node.transact({ data: vaultDeployment }))
      const deposit = (...values) =>
        Effect.forEach(values, (value) => Effect.promise(() => node.transact({ to, value: toHex(value) })))
      const deposits = []
      let height = 0
      const indexUpTo = Effect.fnUntraced(function*({ blockHash }) {
        const url = yield* startSettledAt(node.url, blockHash)
        /** Sends a method with several lists of parameters as a batch. */
        const ask = (method, ...lists) => {
          const calls = (lists.length === 0 ? [undefined] : lists).map((params, id) => ({
            method,
            params,
            jsonrpc: "2.0",
            id
          }))
          const valueOf = ({ error, result }) => error ?? result
          return Effect.map(
            post(url, lists.length > 1 ? calls : calls[0]),
            ({ json }) => lists.length > 1 ? json.map(valueOf) : valueOf(json)
          )
        }
        const [head, logs] = yield* indexers[name](ask, to, height)
        height = head
        deposits.push(...logs.map(({ data }) => Number(data)))
      }, Effect.scoped)

      const [, second] = yield* deposit(1, 2)
      const mark = yield* Effect.promise(node.mark)
      yield* deposit(8, 9)
      yield* indexUpTo(second)
      yield* Effect.promise(() => node.rewind(mark))
      const [, fourth] = yield* deposit(3, 4, 7)
      yield* indexUpTo(fourth)
      assert.deepStrictEqual(deposits, [1, 2, 3, 4])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
