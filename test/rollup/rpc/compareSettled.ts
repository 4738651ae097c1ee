/** Compares `/settled` with the same real node after its chain is cut back to the settled block. L1's reading is a STAND-IN. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { isDeepStrictEqual } from "node:util"
import { keccak256, toHex } from "viem"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { settledMethods } from "../../../src/rollup/rpc/SettledMethods.ts"
import { startRpc } from "../../../src/rollup/rpc/StartRpc.ts"
import { until } from "../../support/until.ts"
import { call, post } from "./modelNode.ts"

/** Starts `lignum rpc` with a settled block's hash, and returns the URL of `/settled`. */
export const startSettledAt = (nodeUrl, hash) => {
  const reading = { l1Block: { number: 1n }, header: { hash, transactionsRoot: hash } }
  const options = { nodeUrl: new URL(nodeUrl), listen: { host: "127.0.0.1", port: 0 }, hostNames: [] }
  return Effect.map(
    startRpc({ ...options, readOpenHeader: () => Effect.succeed(reading) }),
    ({ url }) => `${url}/settled`
  )
}

/** Deploys a contract that stores the block's number in slot 0, logs it, and returns it. */
const deployment = "0x600e600a5f39600e5ff3435f55435f5260205fa060205ff3"

const suggestions = new Set(["eth_gasPrice", "eth_maxPriorityFeePerGas", "eth_blobBaseFee", "eth_syncing"])

/** Returns the parameters of a call of a method, with random blocks of every form. */
const drawParams = (method, pick, { blocks, from, height, to, transactions }) => {
  const number = () =>
    pick([
      pick(["earliest", "latest", "safe", "finalized"]),
      ...Array(3).fill(toHex(pick([0, 1, 2, height - 1, height, height + 1, height + 2, 500])))
    ])
  const hash = () => pick(blocks)
  const block = () =>
    pick([
      number,
      number,
      hash,
      () => ({ blockNumber: number() }),
      () => ({ blockHash: hash(), requireCanonical: pick([true, false]) })
    ])()
  const optional = () => pick([[], [block()], [block()], [block()]])
  const named = /Hash/.test(method)
    ? hash()
    : /Receipts|Raw|AccessList/.test(method)
    ? pick([number, hash])()
    : number()
  const use = settledMethods.get(method)
  if (use === "result" || use === "transaction")
    return [pick(transactions), .../replay/.test(method) ? [["trace"]] : []]
  if (use === "filter") {
    return [
      pick([
        {},
        { blockHash: hash() },
        { fromBlock: number() },
        { toBlock: number() },
        ...Array(3).fill({ fromBlock: number(), toBlock: number() })
      ])
    ]
  }
  if (use === 0)
    return [
      named,
      .../getBlockBy/.test(method)
        ? [pick([true, false])]
        : /Index/.test(method)
        ? ["0x0"]
        : /replay/.test(method)
        ? [["trace"]]
        : []
    ]
  if (typeof use !== "number") return method === "web3_sha3" ? ["0x"] : []
  switch (method) {
    case "eth_feeHistory":
      return ["0x2", number(), [50]]
    case "eth_getStorageAt":
      return [to, "0x0", ...optional()]
    case "eth_getProof":
      return [to, [toHex(0, { size: 32 })], ...optional()]
    case "eth_getStorageValues":
      return [{ [to]: [toHex(0, { size: 32 })] }, ...optional()]
    default:
      return /eth_get/.test(method) ? [pick([from, to]), ...optional()] : [{ from, to }, block()]
  }
}

/**
 * Makes three settled and three later blocks, and asserts that each of `count` seeded calls gets the same answer from
 * `/settled` as from the node once `node.rewind` has dropped the later blocks.
 *
 * @param node has a `url`, `transact(fields)`, which resolves to the receipt, and `mark()`, whose result `rewind` takes
 * @param isComparable whether the node's own answer to a call is defined by its chain alone
 */
export const compareSettled = Effect.fnUntraced(function*(node, seed, count, isComparable = () => true) {
  const transact = (fields) => Effect.promise(() => node.transact(fields))
  const { contractAddress: to, from } = yield* transact({ data: deployment })
  const use = Effect.suspend(() => transact({ to, value: "0x1" }))
  const settled = yield* Effect.replicateEffect(use, 3)
  const mark = yield* Effect.promise(() => node.mark())
  const receipts = [...settled, ...yield* Effect.replicateEffect(use, 3)]
  const { blockHash, blockNumber } = settled.at(-1)
  const chain = {
    from,
    to,
    height: Number(blockNumber),
    blocks: [...receipts.map((each) => each.blockHash), keccak256("0x01")],
    transactions: [...receipts.map((each) => each.transactionHash), keccak256("0x02")]
  }

  // geth indexes transactions in the background, and meanwhile gives an error for each that it does not find.
  const isIndexed = until(
    "the node has indexed its transactions",
    post(node.url, call("eth_getTransactionByHash", chain.transactions.at(-1))),
    { holds: ({ json }) => json.result === null }
  )
  yield* isIndexed
  const url = yield* startSettledAt(node.url, blockHash)
  const random = seededRandom(seed)
  const pick = (list) => list[random.integer(list.length)]
  const methods = [...settledMethods.keys(), ...Array(10).fill("eth_getLogs")].filter((name) => !suggestions.has(name))
  const calls = Array.from({ length: count }, (_, id) => {
    const method = methods[id % methods.length]
    return { ...call(method, ...drawParams(method, pick, chain)), id }
  })

  const alone = yield* Effect.forEach(calls, (each) => Effect.map(post(url, each), ({ json }) => json), {
    concurrency: 8
  })
  const batched = (yield* post(url, calls)).json
  yield* Effect.promise(() => node.rewind(mark))
  yield* isIndexed
  // The node's own `safe` and `finalized` are other blocks than its head.
  const direct = (yield* post(node.url, JSON.stringify(calls).replace(/"(safe|finalized)"/g, `"latest"`))).json
  const expected = new Map(direct.map((reply) => [reply.id, reply]))
  const differing = calls.filter((each) => isComparable(each, expected.get(each.id), chain.height)).flatMap((each) =>
    [alone[each.id], batched[each.id]].filter((got) => !isDeepStrictEqual(got, expected.get(each.id)))
      .map((got) => [each, got, expected.get(each.id)].map((json) => JSON.stringify(json).slice(0, 300)).join("\n"))
  )
  assert.deepStrictEqual(differing, [])
  const kinds = Object.groupBy(direct, ({ error, result }) => error ? "error" : result === null ? "null" : "result")
  for (const kind of ["error", "null", "result"]) assert.isAbove(kinds[kind].length, count / 20, kind)
})
