/** The steps of a request at `/settled`, where block 6 is settled. The relay, the tags and the client are STAND-INS. */
import { Result } from "effect"
import { expect, it } from "vitest"
import { answerSettled } from "../../../src/rollup/rpc/SettledPath.ts"
import { heldAnswer, openExchange } from "./modelClient.ts"

/** The hash of the block of a height, and of that block's transaction. */
const hashAt = (height) => `0x${`${height}`.repeat(64)}`
const missingHash = hashAt("f")
const call = (id, method, ...params) => ({ jsonrpc: "2.0", id, method, params })
const receiptAt = (height) => ({ blockNumber: `0x${height}`, blockHash: hashAt(height) })
const blockAt = (height) => ({ number: `0x${height}`, hash: hashAt(height) })
const busy = { code: -32_005, message: "busy" }
const unavailable = (message) => ({ code: -32_002, message })

/** Returns the node's reply. The node is busy for block 4, and echoes the parameters of an unknown method. */
const replyTo = ({ id, method, params }) => {
  const height = params[0]?.at?.(-1)
  if (height === "4") return { id, error: busy }
  if (height === "f") return { id, result: null }
  if (method.startsWith("eth_getBlockBy")) return { id, result: blockAt(height) }
  return { id, result: method === "eth_getTransactionReceipt" ? receiptAt(height) : params }
}

const answer = async (json, { failsAt, textFor = JSON.stringify } = {}) => {
  const steps = []
  const ancestors = new Set()
  const step = (name, value) => (steps.push(name), name === failsAt ? Result.fail("a fork") : Result.succeed(value))
  const confirm = async () => step("confirm", steps.push(...exchange.response.chunks))
  const tags = { resolve: async (tag) => step(`resolve ${tag}`, { height: 6, ancestors, confirm }) }
  const relay = (name) => async (_, body, mayCompress) => {
    const sent = JSON.parse(body)
    steps.push({ [mayCompress ? `${name} unread` : name]: sent })
    return heldAnswer(textFor(Array.isArray(sent) ? sent.map(replyTo).reverse() : replyTo(sent)))
  }
  const exchange = openExchange()
  const request = { isBatch: Array.isArray(json), calls: structuredClone([json].flat()) }
  const outcome = await answerSettled({ fetch: relay("fetch"), lookUp: relay("lookUp") }, tags, exchange, request)
  const { isEnded, text } = exchange.response
  expect(isEnded).toBe(true)
  const replies = [JSON.parse(text || "[]")].flat().map(({ error, id, result }) => [id, error ?? result])
  return { ancestors: [...ancestors], outcome, replies, steps, text }
}

it("the block is resolved before the node's answer and confirmed after it, and that answer passes unread", async () => {
  expect(await answer(call("a", "eth_getBalance", "0x1", "latest"))).toMatchObject({
    steps: ["resolve finalized", { "fetch unread": call("a", "eth_getBalance", "0x1", "0x6") }, "confirm"],
    text: `{"id":"a","result":["0x1","0x6"]}`,
    outcome: "replaced"
  })
})

it("calls that depend on no block need no tag", async () => {
  const batch = [call("a", "eth_chainId"), call("b", "web3_sha3", "latest")]
  expect(await answer(batch, { failsAt: "resolve finalized" })).toMatchObject({
    steps: [{ "fetch unread": batch }],
    replies: [["b", ["latest"]], ["a", []]],
    outcome: "replaced"
  })
})

it("notifications do not reach the node, and get no reply", async () => {
  const notification = call(undefined, "eth_blockNumber")
  for (const json of [notification, [notification, notification]]) {
    expect(await answer(json)).toMatchObject({ steps: [], text: "", outcome: "replaced" })
  }
  expect(await answer([notification, call(null, "eth_blockNumber")])).toMatchObject({
    steps: ["resolve finalized", { fetch: [call(0, "eth_blockNumber")] }, "confirm"],
    text: `[{"jsonrpc":"2.0","id":null,"result":"0x6"}]`
  })
})

it("the answer is read, with the proxy's own ids, if one reply must be converted", async () => {
  expect(await answer([call("a", "eth_getCode", "0x1"), call("a", "eth_getCode", "0x1", "0x7")])).toMatchObject({
    steps: [
      "resolve finalized",
      { fetch: [call(0, "eth_getCode", "0x1", "0x6"), call(1, "eth_getCode", "0x1", "0x1000000000007")] },
      "confirm"
    ],
    replies: [["a", ["0x1", "0x6"]], ["a", { code: -32_000, message: "not found in the settled chain" }]],
    outcome: "replaced"
  })
})

it.each(["resolve finalized", "confirm"])("a failure to %s fails only the calls that need the block", async (step) => {
  const fork = unavailable("a fork")
  const needing = [call(1, "eth_getCode", "0x1"), call(2, "eth_getBlockByHash", hashAt(5))]
  for (const [batch, replies] of [
    [needing, [[1, fork], [2, fork]]],
    [[...needing, call(3, "web3_sha3", "0x")], [[1, fork], [2, fork], [3, ["0x"]]]],
    [[call(1, "eth_getTransactionReceipt", hashAt(5)), call(2, "eth_blockNumber")], [[1, fork], [2, fork]]]
  ]) {
    expect(await answer(batch, { failsAt: step })).toMatchObject({ replies, outcome: "tag_unknown", ancestors: [] })
  }
})

it("without a settled block, the node gets a harmless call and no lookup", async () => {
  const { steps } = await answer(call("a", "eth_getBlockByHash", hashAt(5)), { failsAt: "resolve finalized" })
  expect(steps).toEqual(["resolve finalized", { fetch: call(0, "eth_chainId") }])
})

it("a settled hash reaches the node after its lookups, and is remembered", async () => {
  expect(await answer(call("a", "trace_transaction", hashAt(5)))).toMatchObject({
    steps: [
      "resolve finalized",
      { lookUp: call(0, "eth_getTransactionReceipt", hashAt(5)) },
      { lookUp: call(0, "eth_getBlockByNumber", "0x5", false) },
      { "fetch unread": call("a", "trace_transaction", hashAt(5)) },
      "confirm"
    ],
    ancestors: [hashAt(5)]
  })
})

it("a later hash is hidden, a failed lookup fails its call, and a failed call is not looked up", async () => {
  const byHash = (id, hash, ...more) => call(id, "eth_getBlockByHash", hash, ...more)
  const invalid = call("c", "eth_getLogs", { blockHash: hashAt(5), unknown: 1 })
  expect(await answer([byHash("a", hashAt(7)), byHash("b", hashAt(4)), invalid])).toMatchObject({
    steps: [
      "resolve finalized",
      { lookUp: [byHash(0, hashAt(7), false), byHash(1, hashAt(4), false)] },
      { fetch: [byHash(0, missingHash), call(1, "eth_chainId"), call(2, "eth_chainId")] },
      "confirm"
    ],
    replies: [["a", null], ["b", busy], ["c", { code: -32_602 }]]
  })
})

it("a receipt passes only if its block is settled, and a node's error is not turned into null", async () => {
  const receipts = [7, 6, 4].map((height) => call(height, "eth_getTransactionReceipt", hashAt(height)))
  const { ancestors, replies } = await answer([call(1, "eth_getCode", "0x1"), ...receipts])
  expect(replies).toEqual([[1, ["0x1", "0x6"]], [7, null], [6, receiptAt(6)], [4, busy]])
  expect(ancestors).toEqual([hashAt(6)])
})

it("a call whose reply is missing gets an error, and not another call's reply", async () => {
  const batch = [call("a", "eth_getCode", "0x1", "0x7"), call("b", "eth_syncing"), call("c", "eth_blockNumber")]
  const { replies } = await answer(batch, { textFor: ([last]) => JSON.stringify([last]) })
  const missing = unavailable("the L2 node's answer has no readable reply to this call. Send the call alone")
  expect(replies).toEqual([["a", missing], ["b", missing], ["c", "0x6"]])
})
