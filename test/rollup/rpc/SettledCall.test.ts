/** The rewriting of single calls at `/settled`, where block 492 (0x1ec) is settled. */
import { expect, it } from "vitest"
import { SettledCall } from "../../../src/rollup/rpc/SettledCall.ts"
import { settledMethods } from "../../../src/rollup/rpc/SettledMethods.ts"

const head = "0x1ec"
/** The number that the node gets for block 500. */
const missing500 = "0x10000000001f4"
const hash = `0x${"ab".repeat(32)}`
const upperHash = `0x${"AB".repeat(32)}`
const missingHash = `0x${"f".repeat(64)}`

const confine = (method, ...params) => {
  const call = new SettledCall({ id: 1, method, params: structuredClone(params) })
  call.confineTo(492)
  return call
}

const paramsOf = (call) => call.forNode(1).params
const read = ({ field, value }) => ({ [field]: JSON.parse(value) })
const convert = (call, field, json) => read(call.convertReply({ field, value: Buffer.from(JSON.stringify(json)) }))
const reword = (call, message) => convert(call, "error", { code: 3, message }).error.message

const notFound = { error: { code: -32_000, message: "not found in the settled chain" } }

/** Checks that a call has failed, and that the node gets nothing of it. */
const expectFailure = (call, code, message) => {
  expect(read(call.failure)).toEqual({ error: { code, message } })
  expect(call.forNode(7)).toEqual({ jsonrpc: "2.0", id: 7, method: "eth_chainId", params: [] })
  expect([call.needsBlock, call.passesUnread]).toEqual([false, false])
}

it("each served method has its block where the execution API puts it", () => {
  const byUse = Object.groupBy(settledMethods.keys(), (method) => settledMethods.get(method))
  const words = (text) => text.trim().split(/\s+/)
  expect(byUse).toEqual({
    0: words(`eth_getBlockByNumber eth_getBlockByHash eth_getHeaderByNumber eth_getHeaderByHash eth_getBlockReceipts
      eth_getBlockAccessList eth_getBlockTransactionCountByNumber eth_getBlockTransactionCountByHash
      eth_getTransactionByBlockNumberAndIndex eth_getTransactionByBlockHashAndIndex eth_getUncleByBlockNumberAndIndex
      eth_getUncleByBlockHashAndIndex eth_getUncleCountByBlockNumber eth_getUncleCountByBlockHash debug_getRawHeader
      debug_getRawBlock debug_getRawReceipts debug_traceBlockByNumber debug_traceBlockByHash trace_block
      trace_replayBlockTransactions`),
    1: words(`eth_getBalance eth_getCode eth_getTransactionCount eth_getStorageValues eth_call eth_estimateGas
      eth_createAccessList eth_feeHistory debug_traceCall`),
    2: ["eth_getStorageAt", "eth_getProof"],
    head: ["eth_blockNumber"],
    syncing: ["eth_syncing"],
    filter: ["eth_getLogs"],
    result: ["eth_getTransactionByHash", "eth_getTransactionReceipt"],
    transaction: words(`eth_getRawTransactionByHash debug_getRawTransaction debug_traceTransaction trace_transaction
      trace_replayTransaction`),
    none: words(`eth_chainId eth_accounts eth_gasPrice eth_maxPriorityFeePerGas eth_blobBaseFee net_version
      net_listening net_peerCount web3_clientVersion web3_sha3`)
  })
})

it("an unknown method is refused with advice, and a long name is shortened", () => {
  const poll = "because it could tell of unsettled blocks. Poll eth_getLogs instead"
  const useRoot = "because it could tell of unsettled blocks. Use the path / for it"
  for (const [method, reason, shown = method] of [
    ["eth_sendRawTransaction", "which only reads. Send transactions to the path /"],
    ["eth_newFilter", poll],
    ["eth_subscribe", poll],
    ["eth_simulateV1", useRoot],
    ["m".repeat(65), useRoot, "m".repeat(64)]
  ]) {
    expectFailure(confine(method), -32_601, `the method ${shown} is not available at /settled, ${reason}`)
  }
})

it("an object without a method refuses the whole request", () => {
  const refusal = expect.objectContaining({ status: 400, code: -32_600, message: "a call has no `method`" })
  for (const method of [undefined, ["eth_chainId"]]) expect(() => new SettledCall({ id: 1, method })).toThrow(refusal)
})

it("parameters are a list, null or omitted, and the node gets no other field of the call", () => {
  for (const params of [undefined, null, []]) {
    const call = new SettledCall({ id: "own", method: "net_version", params, PARAMS: ["latest"] })
    expect([call.id, call.forNode(7)]).toEqual(["own", { jsonrpc: "2.0", id: 7, method: "net_version", params: [] }])
  }
  for (const params of [{ block: "latest" }, "latest", 0]) {
    expectFailure(new SettledCall({ method: "eth_call", params }), -32_602, "/settled takes parameters only as a list")
  }
})

it.each([
  ["eth_gasPrice", [], false, true],
  ["eth_blockNumber", [], true, false],
  ["eth_syncing", [], true, false],
  ["eth_getTransactionReceipt", [hash], true, false],
  ["eth_getBlockByNumber", [head], true, true],
  ["eth_getBlockByNumber", ["0x1ed"], true, false]
])("%s with %j needs the settled block: %s, and its reply passes unread: %s", (method, params, ...expected) => {
  const { named, needsBlock, passesUnread } = confine(method, ...params)
  expect([needsBlock, passesUnread, named]).toEqual([...expected, undefined])
})

it("a tag becomes the settled block, an earlier block stays, and a later one becomes a block that no node has", () => {
  for (const [given, sent, isSettled = true] of [
    ...["latest", "pending", "safe", "finalized", "Latest", null, undefined, 492, head].map((block) => [block, head]),
    ["EARLIEST", "earliest"],
    [0, "0x0"],
    ["0x1EB", "0x1EB"],
    [493, "0x10000000001ed", false],
    ["0x1f4", missing500, false],
    ["0xffffffffffff", "0x1ffffffffffff", false],
    ["0x1000000000000", "0x1000000000000", false],
    ["0xffffffffffffffff", "0xffffffffffffffff", false]
  ]) {
    const plain = confine("eth_getProof", "0x1", ["safe"], given)
    expect([paramsOf(plain), plain.passesUnread], `${given}`).toEqual([["0x1", ["safe"], sent], isSettled])
    const wrapped = confine("eth_call", {}, { blockNumber: given ?? "latest", blockHash: null })
    expect([paramsOf(wrapped), wrapped.passesUnread], `${given}`).toEqual([[{}, { blockNumber: sent }], isSettled])
  }
})

it("a block of an unknown form fails the call", () => {
  const message = "the block is neither a tag, a hexadecimal number, a hash nor an object of EIP-1898"
  const texts = ["", "7", "0x", " 0x7", "0x7 ", "0xg", `0x${"0".repeat(17)}`, ` ${hash}`, `${hash}0`, hash.slice(0, -1)]
  const objects = [{}, { blockNumber: null }, { blockNumber: head, blockHash: hash }, { blockNumber: head, at: "0x9" }]
  for (const block of [...texts, ...objects, -1, true, [head], [hash], { blockNumber: hash }]) {
    expectFailure(confine("eth_getBalance", "0x1", block), -32_602, message)
  }
})

it("a hash of an unknown form fails the call", () => {
  const message = "the hash is not 0x and 64 hexadecimal digits"
  for (const given of ["latest", `${hash}0`, [hash], 7]) {
    expectFailure(confine("trace_transaction", given), -32_602, message)
    expectFailure(confine("eth_call", {}, { blockHash: given }), -32_602, message)
    expectFailure(confine("eth_getLogs", { blockHash: given }), -32_602, message)
  }
})

it.each([
  ["eth_getBlockByHash", "block", (given) => [given, false]],
  ["eth_getBalance", "block", (given) => ["0x1", given]],
  ["eth_call", "block", (given) => [{}, { blockHash: given, requireCanonical: true }]],
  ["eth_getLogs", "block", (given) => [{ blockHash: given, address: "0x1", topics: [hash] }]],
  ["debug_traceTransaction", "transaction", (given) => [given, {}]]
])("%s names the hash of a %s, which can be hidden from the node", (method, kind, paramsWith) => {
  const call = confine(method, ...paramsWith(upperHash))
  expect([call.named, paramsOf(call), call.passesUnread]).toEqual([{ kind, hash }, paramsWith(upperHash), true])
  call.hideHash()
  expect([paramsOf(call), call.passesUnread]).toEqual([paramsWith(missingHash), false])
})

it("both ends of a filter's range are rewritten, and its null fields are dropped", () => {
  for (const [given, sent] of [
    [{}, { fromBlock: head, toBlock: head }],
    [{ fromBlock: 1, blockHash: null, limit: null }, { fromBlock: "0x1", toBlock: head }],
    [{ fromBlock: "earliest", toBlock: 500 }, { fromBlock: "earliest", toBlock: missing500 }],
    [{ fromBlock: 500, toBlock: "safe", topics: [null] }, { fromBlock: missing500, toBlock: head, topics: [null] }]
  ]) {
    expect(paramsOf(confine("eth_getLogs", given))).toEqual([sent])
  }
})

it("a filter with an unknown field, or with both a hash and a range, fails the call", () => {
  const message = "a filter has address, topics, and either blockHash or fromBlock and toBlock"
  const mixed = [{ blockHash: hash, fromBlock: "0x1" }, { blockHash: hash, toBlock: "0x1" }]
  for (const filter of [undefined, "latest", [], { ToBlock: "latest" }, ...mixed]) {
    expectFailure(confine("eth_getLogs", filter), -32_602, message)
  }
})

it("the head is the settled block, and the node is synced, unless the node has answered with an error", () => {
  const error = { code: 3, message: "busy at block 700", data: "0x01" }
  expect(convert(confine("eth_blockNumber"), "result", "0x2bc")).toEqual({ result: head })
  expect(convert(confine("eth_syncing"), "result", { currentBlock: "0x2bc" })).toEqual({ result: false })
  for (const method of ["eth_blockNumber", "eth_syncing"]) {
    expect(convert(confine(method), "error", error)).toEqual({ error })
  }
})

it("a result for a settled block passes, and for a later block only an empty result does", () => {
  const [settled, later] = [head, 500].map((block) => confine("eth_getBlockReceipts", block))
  for (const result of [null, [], "0x"]) expect(convert(later, "result", result)).toEqual({ result })
  for (const result of ["0x0", 0, true, {}, [{ blockNumber: "0x1" }]]) {
    expect([convert(settled, "result", result), convert(later, "result", result)]).toEqual([{ result }, notFound])
  }
})

it("of the logs of a range that leaves the settled chain, only the settled ones pass", () => {
  const call = confine("eth_getLogs", { fromBlock: 0, toBlock: 500 })
  const [early, last, later] = ["0x1", head, "0x1ed"].map((blockNumber) => ({ data: `"],`, blockNumber }))
  const unplaced = [{ blockNumber: null }, { inner: early }, 7]
  expect(convert(call, "result", [later, early, ...unplaced, last, later])).toEqual({ result: [early, last] })
  expect(convert(call, "result", [early, last])).toEqual({ result: [early, last] })
  expect(convert(call, "result", [later])).toEqual({ result: [] })
  expect(convert(call, "result", { logs: early })).toEqual(notFound)
})

it("an error for a later block has the client's number, the settled head, and no data", () => {
  const call = confine("eth_getBalance", "0x1", 500)
  const error = { code: 3, message: "requested 281474976711156, head 700", data: { head: 700 } }
  expect(convert(call, "error", error)).toEqual({ error: { code: 3, message: "requested 500, head 492" } })
  for (const [message, shown = message] of [
    [`block ${missing500} is after 0x2BC`, `block 0x1f4 is after ${head}`],
    ["491, 0x01ec, 493", "491, 0x01ec, 492"],
    [`${2 ** 48 - 1} ${2 ** 48} ${2 ** 49 - 1} ${2 ** 49}`, `492 0 ${2 ** 48 - 1} ${2 ** 49}`],
    ["EIP4844 and 700th are words"],
    [`the head is ${hash}`, `the head is ${missingHash}`]
  ]) {
    expect(reword(call, message)).toBe(shown)
  }
  for (const odd of ["at 700", { message: "at 700" }, { code: 3 }])
    expect(convert(call, "error", odd)).toEqual(notFound)
})

it("an error for a hidden hash has the client's hash, in the node's notation", () => {
  const call = confine("eth_getBlockByHash", upperHash)
  call.hideHash()
  const asBytes = (byte) => `[${Array(32).fill(byte).join(" ")}]`
  const message = `no ${missingHash}, no ${missingHash.slice(2)}, no ${asBytes(255)}, [700 1]`
  expect(reword(call, message)).toBe(`no ${hash}, no ${hash.slice(2)}, no ${asBytes(171)}, [492 1]`)
})

it("a node's limit on ranges is reported only if the client's own range exceeds it", () => {
  const beyond = { error: { code: -32_602, message: "block range extends beyond current head block" } }
  const logs = (fromBlock, toBlock) => confine("eth_getLogs", { fromBlock, toBlock })
  const wordings = ["max range", "Maximum block range of", "range is too large:", "range too wide,", "range limit is"]
  for (const message of wordings.map((words) => `${words} 1000`)) {
    for (const [from, to] of [["earliest", 1_000], [100, 1_100], ["latest", 1_492]]) {
      expect(convert(logs(from, to), "error", { code: 3, message }), message).toEqual(beyond)
      expect(reword(logs(from, to + 1), message)).toBe(message)
    }
    expect(reword(logs(493, 494), message)).toBe(message)
  }
  expect(reword(logs(0, 9_000), "range too large")).toBe(beyond.error.message)
  expect(reword(logs(0, 500), "no block 700")).toBe("no block 492")
  expect(reword(logs(0, 9_000), "max range 1000, head 700")).toBe("max range 1000, head 492")
  expect(reword(logs(500, 501), `range too late: ${2 ** 48}`)).toBe("range too late: 0")
})
