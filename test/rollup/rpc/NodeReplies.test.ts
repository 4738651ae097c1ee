import { expect, it } from "vitest"
import {
  findFallbackReply,
  isJsonNull,
  isNodeReply,
  splitFields,
  splitJson,
  splitReplies
} from "../../../src/rollup/rpc/NodeReplies.ts"
import { heldAnswer } from "./modelClient.ts"

const take = (text) => splitReplies({ body: Buffer.from(text) }).map(({ field, id, value }) => [id, field, `${value}`])

it.each([0, 2])("splits a list as JSON.parse reads it, with an indentation of %i", (indentation) => {
  const texts = [`"`, `\\`, `\\"`, `\\\\`, `],{"id":`, "ä😀", ""]
  const list = [...texts, ...texts.map((text) => ({ [text]: [text, {}, []] })), null, -1.5, [], [[]]]
  const parts = splitJson(Buffer.from(JSON.stringify(list, null, indentation)))
  expect(Array.from(parts, (part) => JSON.parse(part))).toEqual(list)
})

it.each([
  [`{"result":{"id":5,"error":1},"id":"a"}\n`, [[`"a"`, "result", `{"id":5,"error":1}`]]],
  [` [ {"id":1,"error":null,"result":null} , 7, {"id":2,"error":{}} ]`, [
    ["1", "result", "null"],
    ["2", "error", "{}"]
  ]],
  [`[{"id":1,"result":1},{"id":2,"result":"broken o`, [["1", "result", "1"]]],
  ["<html>502</html>", []],
  ["", []]
])("takes the replies of %s", (text, expected) => expect(take(text)).toEqual(expected))

it.each([
  ["an empty list", "[ ]", []],
  ["keys and values in turn", `{ "a" : 1 ,\t"b":{"c":[2,3]}\r\n}`, [`"a"`, "1", `"b"`, `{"c":[2,3]}`]],
  ["nothing after the list's end", "[1],[2]", ["1"]],
  ["nothing of a string that has no end", `[1,"a,2]`, ["1"]],
  ["nothing of a text that is no list", `1,2:"3"`, []]
])("splitting yields %s", (_, text, parts) => expect(Array.from(splitJson(Buffer.from(text)), String)).toEqual(parts))

it("only an object has fields, and a key without a value is none", () => {
  const fieldsOf = (text) => Array.from(splitFields(Buffer.from(text)), ([name, value]) => [name, `${value}`])
  expect(fieldsOf(`{"ä":"1","":{"b":2},"c":}`)).toEqual([["ä", `"1"`], ["", `{"b":2}`]])
  expect(fieldsOf(`["result",1]`)).toEqual([])
})

it("only the text null is null", () => {
  const texts = ["null", "true", `"null"`, "nulls"]
  expect(texts.filter((text) => isJsonNull(Buffer.from(text)))).toEqual(["null"])
})

it("an error takes precedence over a result, and an object with neither is no reply", () => {
  expect(take(`[{"id":1,"result":2,"error":true},{"id":2},{"id":3,"error":null}]`)).toEqual([["1", "error", "true"]])
})

const refusedBy = (status, reason) => `the L2 node has refused the request with the status ${status}: ${reason}`
const missing = "the L2 node's answer has no readable reply to this call. Send the call alone"
const error = (id) => ({ id, error: { code: 3, message: `of ${id}` } })

it.each([
  ["an error without an id", 200, [error(0), error(null)], 3, "of null"],
  ["a lone error for a batch", 200, [error(0)], 2, "of 0"],
  ["another call's error for a single call", 200, error(7), 1, missing],
  ["the errors of other calls", 500, [error(0), error(1)], 3, missing],
  ["a lone result", 500, { id: null, result: "unchecked" }, 2, missing],
  ["a text with a successful status", 299, "unchecked", 1, missing],
  ["a text with another status", 300, " moved\n away", 1, refusedBy(300, "moved away")],
  ["an empty refusal", 503, "", 1, refusedBy(503, "no reason given")],
  ["a long refusal, of which 4 KiB count", 400, `${" ".repeat(4_095)}ab`, 1, refusedBy(400, "a")]
])("a call without its own reply gets an error if the node has answered with %s", (_, status, json, count, message) => {
  const answer = heldAnswer(typeof json === "string" ? json : JSON.stringify(json), status)
  const reply = findFallbackReply(answer, splitReplies(answer), count)
  const isOfNode = message.startsWith("of ")
  expect([reply.field, isNodeReply(reply)]).toEqual(["error", isOfNode])
  expect(JSON.parse(reply.value)).toEqual({ code: isOfNode ? 3 : -32_002, message })
})
