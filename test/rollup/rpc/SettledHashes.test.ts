/** The lookups of hashes, where block 6 is settled. The L2 node is a STAND-IN. */
import { expect, it } from "vitest"
import { missingReply } from "../../../src/rollup/rpc/Responses.ts"
import { SettledHashes } from "../../../src/rollup/rpc/SettledHashes.ts"

const replyWith = (json, field = "result") => ({ id: "0", field, value: Buffer.from(JSON.stringify(json)) })
const busy = replyWith({ code: -32_005, message: "busy" }, "error")

/** A hash is a fork's name and a height. The node follows the fork `true`, and writes its hashes in capital letters. */
const blockJson = (hash) => ({ number: `0x${hash.split(" ")[1]}`, hash: hash.toUpperCase() })
const receiptJson = (hash) => ({ blockNumber: blockJson(hash).number, blockHash: blockJson(hash).hash, hash: "0x1" })
const methods = {
  eth_getBlockByHash: blockJson,
  eth_getBlockByNumber: (number) => blockJson(`true ${Number(number)}`),
  eth_getTransactionReceipt: receiptJson
}

/** `replies` replaces the node's reply to a call with a given first parameter. */
const open = (replies = {}, ancestors = new Set()) => {
  const requests = []
  const ask = async (calls) => {
    if (calls.length > 0) requests.push(calls)
    return calls.map(([method, first]) => replies[first] ?? replyWith(methods[method](first)))
  }
  return { ancestors, hashes: new SettledHashes({ height: 6, ancestors }, ask), requests }
}

const block = (hash) => ({ kind: "block", hash })
const transaction = (hash) => ({ kind: "transaction", hash })

it.each([["block", block], ["transaction", transaction]])(
  "a %s is settled only up to the settled height, and only on the node's chain",
  async (_, name) => {
    const named = ["true 0", "true 6", "true 7", "dropped 6", "dropped 7"].map(name)
    expect(await open().hashes.checkHashes(named)).toEqual([true, true, false, false, false])
  }
)

it("two requests look up each hash and each settled height once", async () => {
  const { hashes, requests } = open()
  const named = [block("true 5"), transaction("true 5"), block("true 5"), block("dropped 5"), block("true 7")]
  expect(await hashes.checkHashes(named)).toEqual([true, true, true, false, false])
  expect(requests).toEqual([
    [
      ["eth_getBlockByHash", "true 5", false],
      ["eth_getTransactionReceipt", "true 5"],
      ["eth_getBlockByHash", "dropped 5", false],
      ["eth_getBlockByHash", "true 7", false]
    ],
    [["eth_getBlockByNumber", "0x5", false]]
  ])
})

it("an unknown or pending transaction is not settled, and a failed lookup gives its error", async () => {
  const ownError = { field: "error", value: `{"code":-32002}` }
  const { hashes, requests } = open()
  const receipt = receiptJson("true 5")
  const unsettled = [null, {}, { ...receipt, blockNumber: null }, { ...receipt, blockHash: null }, blockJson("true 5")]
  const unreadable = ["0x5", { ...receipt, blockNumber: 5 }]
  const replies = [...[...unsettled, ...unreadable].map((json) => replyWith(json)), busy, ownError]
  const expected = [...unsettled.map(() => false), missingReply, missingReply, busy, ownError]
  expect([await hashes.checkTransactions(replies), requests]).toEqual([expected, []])
})

it("a block is not settled if the node lacks its height, and gets the error of a failed comparison", async () => {
  const { ancestors, hashes } = open({ "0x4": replyWith(null), "0x5": busy })
  expect(await hashes.checkHashes(["true 4", "true 5", "true 6"].map(block))).toEqual([false, busy, true])
  hashes.remember()
  expect(ancestors).toEqual(new Set(["true 6"]))
})

it("a request compares a block with the node's chain only once", async () => {
  const { hashes, requests } = open()
  await hashes.checkHashes([block("true 5")])
  const replies = ["true 5", "dropped 7"].map((hash) => replyWith(receiptJson(hash)))
  expect([await hashes.checkTransactions(replies), requests.length]).toEqual([[true, false], 2])
})

it("the cache gets only the node's own blocks, and only when they are remembered", async () => {
  const { ancestors, hashes } = open()
  await hashes.checkHashes([block("dropped 5"), transaction("true 6"), block("true 7")])
  expect(ancestors.size).toBe(0)
  hashes.remember()
  expect(ancestors).toEqual(new Set(["true 5", "true 6"]))
})

it("a cached block needs no lookup, but a transaction with the same hash does", async () => {
  const { hashes, requests } = open({ "true 5": replyWith(null) }, new Set(["true 5", "true 6"]))
  const named = [block("true 5"), transaction("true 5"), transaction("true 6")]
  expect(await hashes.checkHashes(named)).toEqual([true, false, true])
  expect(requests).toEqual([[["eth_getTransactionReceipt", "true 5"], ["eth_getTransactionReceipt", "true 6"]]])
})

it.each([[16_383, 16_384], [16_384, 1]])("a cache of %i hashes has %i after a further one", async (before, after) => {
  const { ancestors, hashes } = open({}, new Set(Array(before).keys()))
  await hashes.checkHashes([block("true 5")])
  hashes.remember()
  expect([ancestors.size, ancestors.has("true 5")]).toEqual([after, true])
})
