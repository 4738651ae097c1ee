import { expect, it } from "vitest"
import { repliesWithFailures } from "../../../src/rollup/rpc/FailedCalls.ts"
import { parseRequest } from "../../../src/rollup/rpc/RequestBody.ts"
import { bodyWithHeights, findTags, mayHaveTag } from "../../../src/rollup/rpc/TaggedRequest.ts"

const parse = (text) => findTags(parseRequest(Buffer.from(text), { reserveRequestBytes: () => true }))
const heights = { finalized: 10, safe: 11 }
const rewritten = (text) => bodyWithHeights(parse(text), (tag) => heights[tag])

it.each([
  [`{"method":"eth_getBalance","params":["0x1","finalized"]}`, `"0x1","0xa"]`],
  [`{"method":"eth_call","params":[{},{"blockNumber":"safe"}]}`, `{"blockNumber":"0xb"}`],
  [`{"method":"eth_getLogs","params":[{"fromBlock":"finalized","toBlock":"safe"}]}`, `"0xa","toBlock":"0xb"`],
  [`{"method":"eth_getLogs","params":{"filter":{"toBlock":"FINALIZED"}}}`, `"toBlock":"0xa"`],
  [`{"method":"a_newMethod","PARAMS":[[{"at":"safe"}]]}`, `[[{"at":"0xb"}]]`],
  [`{"method":"web3_sha3","METHOD":"eth_getBalance","params":["0x1","safe"]}`, `"0x1","0xb"]`],
  [String.raw`{"method":"eth_getCode","params":["\u0073afe"]}`, `["0xb"]`],
  [`{"id":"safe","method":"m","params":["safe"]}`, `{"id":"safe","method":"m","params":["0xb"]}`],
  [
    `{"id":18446744073709551615,"method":"m","params":[1.50,"safe"]}`,
    `18446744073709551615,"method":"m","params":[1.50,`
  ]
])("replaces the tags of %s", (text, expected) => {
  expect(mayHaveTag(Buffer.from(text))).toBe(true)
  expect(rewritten(text)).toContain(expected)
})

it.each([
  `{"method":"eth_blockNumber"}`,
  `{"id":"finalized","method":"eth_getBalance","params":["0x1","latest"]}`,
  `{"method":"personal_unlockAccount","params":["0x1","safe"]}`,
  `{"method":"eth_signTypedData_v4","params":["0x1",{"message":{"status":"finalized"}}]}`,
  `{"method":"m","params":["unsafe"]}`
])("leaves %s alone", (text) => expect(parse(text).tags).toEqual([]))

it.each([
  Buffer.from(`{"method":"m","params":['finalized'],}`),
  Buffer.from(`{"method":"m","params":["safe"]}`, "utf16le")
])("refuses a body that only a lenient node could read: %#", (body) => {
  expect(mayHaveTag(body)).toBe(true)
  expect(() => parse(body)).toThrow(expect.objectContaining({ status: 400 }))
})

it.each([
  ["a call without a method", `{"params":["safe"]}`, `{"params":["0xb"]}`],
  [
    "a method that only contains a text method's name",
    `{"method":"my_admin_x","p":"safe"}`,
    `{"method":"my_admin_x","p":"0xb"}`
  ],
  ["a method that is no text", `{"method":["admin_x"],"p":"safe"}`, `{"method":["admin_x"],"p":"0xb"}`],
  ["tags at any depth", `{"p":[[[[[[["safe",["safe"]]]]]]]]}`, `{"p":[[[[[[["0xb",["0xb"]]]]]]]]}`],
  ["the first unsafe integer", `{"id": -9007199254740993,"p":"safe"}`, `{"id":-9007199254740993,"p":"0xb"}`],
  ["a number with an exponent", `{"p":[12E400,"safe"]}`, `{"p":[12E400,"0xb"]}`]
])("rewrites %s", (_, text, expected) => expect(rewritten(text)).toBe(expected))

it("replaces a call with an unknown or a stored tag by a harmless call of the same id", () => {
  const call = (id, method, ...params) => ({ jsonrpc: "2.0", id, method, params })
  const request = parse(JSON.stringify([
    call(1, "eth_getLogs", { fromBlock: "finalized", toBlock: "safe" }),
    call(2, "eth_newFilter", { fromBlock: "finalized" }),
    call(3, "eth_newFilter", { fromBlock: "latest" }),
    call(4, "eth_getCode", "finalized")
  ]))
  expect(request.tags).toEqual(["finalized", "safe"])
  expect(JSON.parse(bodyWithHeights(request, (tag) => ({ finalized: 0 })[tag]))).toEqual([
    call(1, "eth_chainId"),
    call(2, "eth_chainId"),
    call(3, "eth_newFilter", { fromBlock: "latest" }),
    call(4, "eth_getCode", "0x0")
  ])
})

it("passes on only the replies that are certainly of good calls", () => {
  const calls = [
    [1, "finalized"],
    [2, "safe"],
    [3, "latest"],
    [3, "finalized"],
    [undefined, "finalized"],
    [4, "latest"]
  ]
  const request = parse(JSON.stringify(calls.map(([id, tag]) => ({ id, method: "m", params: [tag] }))))
  const nodeReplies = ["1", 3, 3, 2, 1].map((id) => ({ id: JSON.stringify(id), value: "of the node" }))
  const replies = repliesWithFailures(request, new Map([["finalized", { value: "a fork" }]]), nodeReplies)
  expect(replies.map(([id, { value }]) => [id, value])).toEqual([
    [1, "a fork"],
    [2, "of the node"],
    [3, "a fork"],
    [3, "a fork"],
    [4, expect.stringContaining("no readable reply")]
  ])
})

it("a body without a tag, an escape or a zero byte needs no parsing", () => {
  expect(mayHaveTag(Buffer.from(String.raw`{"method":"eth_call","params":["latest","u0\n"]}`))).toBe(false)
})

it("no tag is replaced in a method that takes text", () => {
  for (const method of ["personal_sign", "account_new", "wallet_x", "admin_x", "web3_sha3", "eth_sign"]) {
    const text = `{"method":"${method}","params":["safe"]}`
    expect(rewritten(text)).toBe(text)
  }
})

it("a request has only the tags that its calls have, each once", () => {
  const { calls, tags } = parse(`[{"params":["safe","SAFE"]},{"params":["Safe",null,1]},{"params":["save"]}]`)
  expect([tags, calls.map((call) => call.tags)]).toEqual([["safe"], [["safe"], ["safe"], []]])
})

const repliesTo = (json, nodeReplies, fallback) =>
  repliesWithFailures(parse(JSON.stringify(json)), new Map([["safe", { value: "a fork" }]]), nodeReplies, fallback)
    .map(([id, { value }]) => [id, value])

it("calls that share an id get the node's replies in order, and then the fallback", () => {
  const nodeReplies = [["1", "first"], ["{", "unreadable"], [" 1", "second"]].map(([id, value]) => ({ id, value }))
  const replies = repliesTo(Array(3).fill({ id: 1 }), nodeReplies, { value: "refused" })
  expect(replies).toEqual([[1, "first"], [1, "second"], [1, "refused"]])
})

it("a call fails if any of its tags is unknown, and a failed notification gets a reply only outside a batch", () => {
  const notification = { params: ["finalized", "safe"] }
  expect([repliesTo(notification, []), repliesTo([notification], [])]).toEqual([[[null, "a fork"]], []])
})

it("a filter that would store a tag gets the reason in place of the node's reply", () => {
  const filter = { id: 1, method: "eth_newFilter", params: [{ toBlock: "finalized" }] }
  const message = "eth_newFilter takes no `finalized` or `safe`, because a stored filter cannot follow them. " +
    "Poll eth_getLogs instead"
  expect(repliesTo(filter, [{ id: "1", value: "0x385" }])).toEqual([[1, JSON.stringify({ code: -32_002, message })]])
})

it("a good call does not let a reply pass for an earlier failed call with the same id", () => {
  const batch = [{ id: 1, params: ["safe"] }, { id: 1, params: ["latest"] }]
  const nodeReplies = ["unsettled", "of the head"].map((value) => ({ id: "1", value }))
  expect(repliesTo(batch, nodeReplies)).toEqual([[1, "a fork"], [1, "a fork"]])
})
