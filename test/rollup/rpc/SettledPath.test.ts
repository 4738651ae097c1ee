// @module-tag realtime
/** The path `/settled`, where block 6 is settled. The L2 node and the readings of L1 are STAND-INS. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { call, forkOf, post, trueChain } from "./modelNode.ts"
import { start, test } from "./modelRpc.ts"

const startSettled = Effect.gen(function*() {
  const rpc = yield* start()
  const url = `${rpc.url}/settled`
  /** The call's result, or its error's message. */
  const ask = (...words) => Effect.map(post(url, call(...words)), ({ json }) => json.error?.message ?? json.result)
  return { ...rpc, ask, url }
})

test("every name of the head is the block of finalized, which advances with L1", function*() {
  const { advance, ask, get } = yield* startSettled
  for (const block of [["latest"], ["pending"], ["safe"], ["FINALIZED"], ["Latest"], [null], [], ["0x6"], [6]]) {
    assert.strictEqual(yield* ask("eth_getBalance", "0x1", ...block), trueChain[6].hash, `${block}`)
  }
  assert.deepStrictEqual(yield* ask("eth_getLogs", { toBlock: null }), [{ fromBlock: "0x6", toBlock: "0x6" }])
  assert.deepStrictEqual(yield* ask("eth_call", {}, { blockNumber: "safe" }), [{}, { blockNumber: "0x6" }])
  assert.deepStrictEqual([yield* ask("eth_blockNumber"), yield* ask("eth_syncing")], ["0x6", false])
  yield* advance({ finalized: 3 })
  assert.strictEqual(yield* ask("eth_blockNumber"), "0x9")
  assert.match(yield* get("/settled"), /^200 /)
})

test("a hash is found only on the settled chain, and not in a later block or a dropped fork", function*() {
  const { advance, ask, node } = yield* startSettled
  const dropped = forkOf("a dropped fork", trueChain, 3, 10)
  for (const chain of [dropped, trueChain]) node.follow(chain)
  const find = Effect.fnUntraced(function*({ hash, transaction }) {
    const answers = [
      yield* ask("eth_getBlockByHash", hash, false),
      yield* ask("eth_getTransactionReceipt", transaction),
      yield* ask("eth_call", {}, { blockHash: hash }),
      yield* ask("eth_getLogs", { blockHash: hash }),
      yield* ask("debug_traceTransaction", transaction)
    ]
    return answers.map((answer) => new RegExp(`${hash}|${transaction}`).test(JSON.stringify(answer)))
  })
  for (const _ of ["looked up", "cached"]) {
    assert.notInclude(yield* find(trueChain[5]), false)
    for (const block of [dropped[5], trueChain[7]]) {
      assert.notInclude(yield* find(block), true)
      assert.isNull(yield* ask("eth_getBlockByHash", block.hash, false))
    }
  }
  yield* advance({ finalized: 3 })
  assert.notInclude(yield* find(trueChain[7]), false)
})

test("a failed lookup is an error, and never says that a settled deposit is missing", function*() {
  const { ask, node } = yield* startSettled
  node.intercept = (_, response, body) =>
    body.includes(`["0x5",`) && response.end(`{"id":0,"error":{"code":-32005,"message":"busy"}}`)
  assert.strictEqual(yield* ask("eth_getTransactionReceipt", trueChain[5].transaction), "busy")
  assert.strictEqual(yield* ask("eth_getBlockByHash", trueChain[5].hash, false), "busy")
})

test("a lookup on another fork is not remembered", function*() {
  const { ask, node } = yield* startSettled
  const other = forkOf("a rollback", trueChain, 3, 10)
  // The check of this call also serves as the first check of the next one.
  yield* ask("eth_blockNumber")
  node.follow(other)
  assert.include(yield* ask("eth_getBlockByHash", other[5].hash, false), "another fork")
  node.follow(trueChain)
  assert.isNull(yield* ask("eth_getBlockByHash", other[5].hash, false))
})

test("neither an error nor a lenient node's result for a later block tells of that block", function*() {
  const { ask, node } = yield* startSettled
  const answerWith = (make) =>
    node.intercept = (_, response, body) => {
      const { id, method, params } = JSON.parse(body)
      return !method.startsWith("eth_getBlockBy") && response.end(JSON.stringify({ id, ...make(params) }))
    }
  answerWith(([, block]) => ({
    error: { code: 1, message: `${Number(block)} (${block}) is beyond 999 (0x3e7)`, data: 999 }
  }))
  assert.strictEqual(yield* ask("eth_feeHistory", "0x1", "0x10"), "16 (0x10) is beyond 6 (0x6)")
  answerWith(() => ({ result: [5, 7, 6, 8].map((height) => ({ blockNumber: `0x${height}` })) }))
  const logs = yield* ask("eth_getLogs", { fromBlock: "0x0", toBlock: "0x9" })
  assert.deepStrictEqual(logs, [{ blockNumber: "0x5" }, { blockNumber: "0x6" }])
  assert.include(yield* ask("eth_getBlockReceipts", "0x7"), "not found")
  answerWith(() => ({ result: "the balance at the node's head" }))
  assert.include(yield* ask("eth_getBalance", "0x1", "0xfffffffffffffffe"), "not found")
})

test("an unknown method or form gets the reason, and never reaches the node", function*() {
  const { ask, node, url } = yield* startSettled
  const before = node.requests.length
  assert.include(yield* ask("eth_sendRawTransaction", "0x02"), "Send transactions to the path /")
  assert.include(yield* ask("eth_newFilter", {}), "Poll eth_getLogs")
  for (const method of ["txpool_content", "optimism_syncStatus", "ETH_blockNumber", "constructor"]) {
    assert.include(yield* ask(method), "could tell of unsettled blocks")
  }
  const { hash } = trueChain[7]
  const blocks = [
    "7",
    " 0x7",
    "-0x1",
    -1,
    7.5,
    true,
    ["0x7"],
    {},
    { BlockNumber: "0x7" },
    { blockNumber: "0x1", blockHash: hash },
    { blockNumber: hash },
    `0x${"7".padStart(40, "0")}`
  ]
  const filters = [
    { ToBlock: "latest" },
    { toBlock: hash },
    { blockHash: hash, toBlock: "0x1" },
    { blockHash: 7 },
    [],
    "latest"
  ]
  const odd = [
    ...blocks.map((block) => call("eth_getBalance", "0x1", block)),
    ...filters.map((filter) => call("eth_getLogs", filter)),
    { ...call("eth_getBalance"), params: { block: "latest" } }
  ]
  for (const { error } of (yield* post(url, odd)).json) assert.strictEqual(error?.code, -32_602)
  assert.strictEqual((yield* post(url, `{"id":1,"Method":"txpool_content"}`)).status, 400)
  assert.strictEqual((yield* post(url, `{"method":"eth_sendRawTransaction","params":["0x02"]}`)).text, "")
  yield* post(url, `{"id":1,"method":"txpool_content","method":"eth_chainId","METHOD":"txpool_content"}`)
  node.intercept = ({ method }, response) => method === "OPTIONS" && response.end()
  yield* Effect.promise(() => fetch(url, { method: "OPTIONS", body: JSON.stringify(call("txpool_content")) }))
  const methods = node.requests.slice(before).flatMap(({ body }) => body.match(/(?<="method":")\w+/gi) ?? [])
  assert.deepStrictEqual(
    new Set(methods.filter((method) => !method.startsWith("eth_getBlockBy"))),
    new Set(["eth_chainId"])
  )
})

test("a batch may share ids and have notifications, and the node may reply in any order", function*() {
  const { node, url } = yield* startSettled
  node.intercept = (_, response, body) => {
    if (!body.startsWith("[")) return false
    const resultOf = ({ params: [hash] }) => ({
      blockNumber: hash === "0xa" ? "0x7" : "0x5",
      blockHash: trueChain[5].hash
    })
    return response.end(
      JSON.stringify(JSON.parse(body).map((one) => ({ id: one.id, result: resultOf(one) })).reverse())
    )
  }
  const batch = [
    call("eth_getTransactionReceipt", "0xa"),
    { method: "eth_blockNumber" },
    call("eth_getTransactionReceipt", "0xb"),
    { ...call("eth_blockNumber"), id: "LONG" },
    { ...call("txpool_status"), id: null }
  ]
  const { json, text } = yield* post(url, JSON.stringify(batch).replace(`"LONG"`, "18446744073709551615"))
  const seen = json.map(({ error, result }) => error?.code ?? result?.blockNumber ?? result)
  assert.deepStrictEqual(seen, [null, "0x5", "0x6", -32_601])
  assert.deepStrictEqual(text.match(/(?<="id":)\w+/g), ["1", "1", "18446744073709551615", "null"])
})

test("without a settled block, only the calls that need none are answered", function*() {
  const { advance, url } = yield* startSettled
  yield* advance({ finalized: undefined })
  const batch = ["eth_blockNumber", "eth_syncing", "eth_getBalance", "eth_getTransactionReceipt", "eth_chainId"]
  const { json } = yield* post(url, batch.map((method) => call(method)))
  assert.deepStrictEqual(json.map(({ error, result }) => error?.code ?? result), [...Array(4).fill(-32_002), "0x385"])
})

test("the node's password guards the lookups and the proxy's own replies too", function*() {
  const { node, url } = yield* start("user:secret@")
  node.intercept = ({ headers }, response) => headers.authorization === undefined && response.writeHead(401).end("no")
  for (
    const json of [call("eth_blockNumber"), call("eth_syncing"), call("eth_getBlockByHash", trueChain[5].hash, false)]
  ) {
    const answer = yield* post(`${url}/settled/?key`, json)
    assert.deepStrictEqual([answer.status, answer.json.result], [401, undefined])
  }
})

test("a node's limit on ranges of logs applies to the client's own range, and keeps its number", function*() {
  const { ask, node } = yield* startSettled
  const tooLong = "exceed maximum block range 1000"
  const beyond = "block range extends beyond current head block"
  node.intercept = (_, response, body) => {
    const { id, method, params: [{ fromBlock, toBlock }] } = JSON.parse(body)
    const message = toBlock - (Number(fromBlock) || 0) > 1_000 ? tooLong : beyond
    return method === "eth_getLogs" && response.end(JSON.stringify({ id, error: { code: -32_602, message } }))
  }
  const ranges = [[0, 7], ["earliest", 1_000], ["latest", 1_006], [7, 9], [0, 1_001], [7, 1_008]]
  const messages = yield* Effect.forEach(ranges, ([fromBlock, toBlock]) => ask("eth_getLogs", { fromBlock, toBlock }))
  assert.deepStrictEqual(messages, [beyond, beyond, beyond, beyond, tooLong, tooLong])
})

test("each call gets the reason for which the node has refused the whole request", function*() {
  const { node, url } = yield* startSettled
  const { hash, transaction } = trueChain[5]
  const batch = [
    call("eth_blockNumber"),
    call("eth_getBalance", "0x1", "0x7"),
    call("eth_getBlockByHash", hash, false),
    call("eth_getTransactionReceipt", transaction)
  ]
  const atRoot = [call("eth_newFilter", { toBlock: "safe" }), { ...call("eth_chainId"), id: 2 }]
  const refusals = [
    [415, "invalid content type\n", "the L2 node has refused the request with the status 415: invalid content type"],
    [503, "", "the L2 node has refused the request with the status 503: no reason given"],
    [200, `[{"id":0,"error":{"code":-32600,"message":"batch too large"}}]`, "batch too large"],
    [200, "unchecked text", "the L2 node's answer has no readable reply to this call. Send the call alone"]
  ]
  for (const [status, body, expected] of refusals) {
    node.intercept = ({ headers }, response) => "origin" in headers && response.writeHead(status).end(body)
    const settled = yield* post(url, batch, { origin: "refused" })
    const root = yield* post(new URL("/", url), atRoot, { origin: "refused" })
    const messages = [...settled.json, root.json[1]].map(({ error }) => error.message)
    assert.deepStrictEqual([settled.status, messages], [status, Array(5).fill(expected)])
  }
})
