/** The steps of a request at `/`, where blocks 6 and 9 have the tags. The relay, tags and client are STAND-INS. */
import { Result } from "effect"
import { expect, it } from "vitest"
import { AnswerTooLarge, NoRoomForAnswer } from "../../../src/rollup/rpc/NodeAnswer.ts"
import { RpcProxy } from "../../../src/rollup/rpc/RpcProxy.ts"
import { heldAnswer, openExchange, receiveBody } from "./modelClient.ts"

const call = (id, method, ...params) => ({ jsonrpc: "2.0", id, method, params })
const replyTo = ({ id, params }) => ({ id, result: params })
const echo = (json) => heldAnswer(JSON.stringify(Array.isArray(json) ? json.map(replyTo) : replyTo(json)))

/** `onSend` runs when the node gets the request, and may throw or return the node's answer. */
const answer = async (json, { failsAt, method = "POST", onSend = () => {}, path = "/" } = {}) => {
  const exchange = openExchange({ method })
  const { response } = exchange
  const steps = []
  const step = (name, value) => {
    steps.push(response.headersSent ? "too late" : name)
    return name === failsAt ? Result.fail("a fork") : Result.succeed(value)
  }
  const resolve = async (tag) =>
    step(`resolve ${tag}`, { height: tag === "safe" ? 9 : 6, confirm: async () => step(`confirm ${tag}`) })
  const node = {
    stream: async (_, body) => (steps.push({ stream: `${body}` }), onSend(response)),
    fetch: async (_, body, mayCompress) => {
      steps.push({ fetch: JSON.parse(body), mayCompress })
      return onSend(response) ?? echo(JSON.parse(body))
    }
  }
  const answered = new RpcProxy(node, { resolve }).answer(exchange, path)
  receiveBody(exchange, typeof json === "string" ? json : JSON.stringify(json))
  const outcome = await answered
  const { destroyed, status, text } = response
  const replies = [JSON.parse(text || "[]")].flat().map(({ error, id, result }) => [id, error ?? result])
  return { destroyed, outcome, replies, status, steps, text }
}

const fork = { code: -32_002, message: "a fork" }

it.each([
  ["a body that cannot have a tag goes unparsed", "no JSON ", {}, "no JSON "],
  ["a body with a tag's name but no tag goes as it was parsed", `{"p":"safe", "p":"unsafe"}`, {}, `{"p":"unsafe"}`],
  ["a preflight goes without its body", call(1, "m"), { method: "OPTIONS" }, ""],
  ["a preflight at /settled goes without its body", call(1, "m"), { method: "OPTIONS", path: "/settled" }, ""]
])("%s, and the answer is streamed", async (_, json, options, stream) => {
  expect(await answer(json, options)).toMatchObject({ steps: [{ stream }], outcome: "passed", text: "" })
})

it("a call without a tag is confined at /settled", async () => {
  expect(await answer(call(1, "eth_getCode", "0x1", "latest"), { path: "/settled" })).toMatchObject({
    replies: [[1, ["0x1", "0x6"]]],
    outcome: "replaced"
  })
})

it("each tag is resolved before the node's answer and confirmed after it, and that answer passes unread", async () => {
  expect(await answer(call(1, "m", "safe", "finalized"))).toMatchObject({
    steps: [
      "resolve finalized",
      "resolve safe",
      { fetch: call(1, "m", "0x9", "0x6"), mayCompress: true },
      "confirm finalized",
      "confirm safe"
    ],
    text: `{"id":1,"result":["0x9","0x6"]}`,
    outcome: "replaced"
  })
})

it.each([
  ["resolve safe", call(1, "eth_chainId"), ["confirm finalized"]],
  ["confirm safe", call(1, "m", "0x9"), ["confirm finalized", "confirm safe"]]
])("a failure to %s fails only the calls with that tag", async (failsAt, sent, checks) => {
  const batch = [call(1, "m", "safe"), call(2, "m", "finalized"), call(3, "m", "latest")]
  const fetch = [sent, call(2, "m", "0x6"), batch[2]]
  expect(await answer(batch, { failsAt })).toMatchObject({
    steps: ["resolve finalized", "resolve safe", { fetch, mayCompress: false }, ...checks],
    replies: [[1, fork], [2, ["0x6"]], [3, ["latest"]]],
    outcome: "tag_unknown"
  })
  expect(await answer(batch[0], { failsAt })).toMatchObject({ replies: [[1, fork]], outcome: "tag_unknown" })
})

it("beside a stored tag, the other calls get their replies, or the node's refusal of the batch", async () => {
  const batch = [call(1, "eth_newFilter", { toBlock: "safe" }), call(2, "m", "safe")]
  const stored = [1, { code: -32_002 }]
  expect(await answer(batch)).toMatchObject({ replies: [stored, [2, ["0x9"]]], outcome: "tag_unknown" })
  const error = { code: -32_600, message: "batch too large" }
  const onSend = () => heldAnswer(JSON.stringify([{ id: 1, error }]), 413)
  expect(await answer(batch, { onSend })).toMatchObject({ replies: [stored, [2, error]], status: 413 })
})

it("a refusal has its own status, and does not reach the node", async () => {
  const refused = { steps: [], status: 400, outcome: "refused" }
  expect(await answer("safe")).toMatchObject({ ...refused, replies: [[null, { code: -32_700 }]] })
  expect(await answer({ id: 7 }, { path: "/settled" })).toMatchObject({ ...refused, replies: [[7, { code: -32_600 }]] })
})

const failWith = (error, before = () => {}) => (response) => {
  before(response)
  throw error
}

const tooLarge = "backend response too large: lignum holds at most 64 MiB of an answer for its check. " +
  "Ask for fewer blocks, or name the block's number at the path /"
const noRoom = "lignum has no memory for this answer, because other clients are still reading large ones. " +
  "Try again later"
const reset = "lignum's request to the L2 node has failed: reset. Check that node"

it.each([
  ["is too large", AnswerTooLarge, 200, "refused", { code: -32_005, message: tooLarge }],
  ["finds no room", NoRoomForAnswer, 429, "refused", { code: -32_005, message: noRoom }],
  ["breaks off", Error, 502, "node_failed", { code: -32_002, message: reset }]
])("a held answer that %s becomes an error, with the id of a single call", async (_, Kind, status, outcome, error) => {
  const onSend = failWith(new Kind("reset"))
  for (const [json, id] of [[call(7, "m", "safe"), 7], [[call(7, "m", "safe")], null]]) {
    expect(await answer(json, { onSend })).toMatchObject({ status, outcome, replies: [[id, error]] })
  }
})

it("a streamed answer that fails gets an error before its first byte, and cuts the connection after it", async () => {
  const [early, late] = [undefined, (response) => response.writeHead(200)].map((before) => ({
    onSend: failWith(new Error("reset"), before)
  }))
  expect(await answer("{}", early)).toMatchObject({ destroyed: false, status: 502, outcome: "node_failed" })
  expect(await answer("{}", late)).toMatchObject({ destroyed: true, text: "", outcome: "node_failed" })
})
